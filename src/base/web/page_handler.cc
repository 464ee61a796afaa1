#include "base/web/page_handler.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "base/core/encoding/crc64.h"
#include "base/http/coding.h"
#include "base/http/target.h"

namespace app {
namespace {

/// Nothing is loaded from elsewhere, nothing is sent there, and nobody shows the page in their own
/// (rule Q20).
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

}  // namespace

core::HttpResponse page_answer(const PageFile& file, const core::HttpFields& fields) {
  const http::Coding coding = http::preferred_coding(fields);
  const std::string tag =
      fmt::format("\"{:016x}-{}\"", core::extend_crc64(0, file.content), http::name_of(coding));
  core::HttpResponse response;
  response.headers.add("ETag", tag);
  response.headers.add("Cache-Control", "no-cache");
  response.headers.add("Vary", "Accept-Encoding");
  response.headers.add("Content-Security-Policy", kPolicy);
  response.headers.add("Cross-Origin-Resource-Policy", "same-origin");
  response.headers.add("Referrer-Policy", "no-referrer");
  response.headers.add("X-Content-Type-Options", "nosniff");
  if (fields.has_token("If-None-Match", tag)) {
    response.status = 304;
    return response;
  }
  response.headers.add("Content-Type", file.type);
  response.body.emplace_back(std::string(file.content));
  if (coding != http::Coding::identity) {
    response.headers.add("Content-Encoding", http::name_of(coding));
    response.body = http::Encoder(coding, file.content.size()).next(response.body, true);
  }
  return response;
}

ports::Task<void> PageHandler::handle(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  const bool is_read =
      request.method == core::HttpMethod::get || request.method == core::HttpMethod::head;
  const PageFile* file =
      is_read ? find_page_file(http::split_target(request.target).path) : nullptr;
  if (file == nullptr) co_return co_await api_.handle(exchange);
  exchange.respond(page_answer(*file, request.fields));
}

}  // namespace app
