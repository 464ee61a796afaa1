#include "base/adapters/http/refusal.h"

#include <fmt/format.h>

namespace adapters {

core::HttpResponse make_refusal(std::string_view headers, unsigned status,
                                std::string_view reason) {
  core::HttpResponse response;
  response.status = status;
  response.headers.add_lines(headers);
  response.headers.add("Content-Type", "text/plain; charset=utf-8");
  response.headers.add("Cache-Control", "no-store");
  if (status == 415) response.headers.add("Accept-Encoding", "identity");
  if (status == 503) response.headers.add("Retry-After", "1");
  response.body.emplace_back(std::string(reason) + "\n");
  response.close = true;
  return response;
}

std::string text_of(const core::HttpResponse& response) {
  std::string body;
  for (const core::Bytes& part : response.body) body += part.view();
  return fmt::format("HTTP/1.1 {} {}\r\n{}Content-Length: {}\r\nConnection: close\r\n\r\n{}",
                     response.status, core::http_reason(response.status), response.headers.text(),
                     body.size(), body);
}

}  // namespace adapters
