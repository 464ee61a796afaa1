#include "streams/protocol/http/answer.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string>

namespace durable {
namespace {

constexpr std::string_view kEverywhere =
    "X-Content-Type-Options: nosniff\r\n"
    "Cross-Origin-Resource-Policy: cross-origin\r\n"
    "Access-Control-Allow-Origin: *\r\n"
    "Access-Control-Expose-Headers: Stream-Next-Offset, Stream-Cursor, Stream-Up-To-Date, "
    "Stream-Closed, Stream-TTL, Stream-Expires-At, Stream-Start-Offset, Stream-Outcome, "
    "Stream-Retention-Seconds, Stream-Retention-Bytes, Producer-Epoch, "
    "Producer-Seq, Producer-Expected-Seq, Producer-Received-Seq, stream-sse-data-encoding, etag, "
    "location, content-type, content-encoding, retry-after, vary\r\n";

constexpr std::string_view kMethods = "GET, POST, PUT, DELETE, HEAD, OPTIONS";

constexpr std::string_view kRequestHeaders =
    "content-type, authorization, if-none-match, Stream-Seq, Stream-TTL, Stream-Expires-At, "
    "Stream-Closed, Stream-Expected-Offset, Producer-Id, Producer-Epoch, "
    "Producer-Seq, Stream-Forked-From, Stream-Fork-Offset, Stream-Fork-Sub-Offset";

constexpr auto kStreamErrors = std::to_array<http::ErrorStatus>({
    {core::Errc::conflict, 503},  // Among nodes or stores; one with the client is no error.
    {core::Errc::invalid, 500},   // Stored data that this build cannot read.
    {core::Errc::corrupt, 500},
    {core::Errc::limit, 429},
    {core::Errc::elsewhere, 307},
});

constexpr std::size_t kMostWanted = 2048;

/// Header names with commas between them, and nothing that could be anything else.
bool is_list_of_names(std::string_view text) {
  constexpr std::string_view kOthers = "!#$%&'*+-.^_`|~, ";
  const bool is_plain = std::all_of(text.begin(), text.end(), [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           kOthers.find(c) != std::string_view::npos;
  });
  return is_plain && !text.empty() && text.size() <= kMostWanted;
}

}  // namespace

std::string_view common_headers() {
  return kEverywhere;
}

core::HttpResponse answer(unsigned status) {
  core::HttpResponse response;
  response.status = status;
  response.headers.add_lines(kEverywhere);
  return response;
}

core::HttpResponse answer_text(unsigned status, std::string_view text) {
  core::HttpResponse response = answer(status);
  response.headers.add("Content-Type", "text/plain; charset=utf-8");
  response.headers.add("Cache-Control", "no-store");
  response.body.emplace_back(std::string(text) + "\n");
  return response;
}

core::HttpResponse answer_json(unsigned status, const nlohmann::ordered_json& json) {
  core::HttpResponse response = answer(status);
  response.headers.add("Content-Type", "application/json");
  response.headers.add("Cache-Control", "no-store");
  response.body.emplace_back(
      json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n");
  return response;
}

http::ErrorOverrides error_statuses() {
  return kStreamErrors;
}

core::HttpResponse answer_refusal(const Refusal& refusal) {
  return answer_text(refusal.status, refusal.text);
}

core::HttpResponse answer_unavailable(std::string_view text) {
  core::HttpResponse response = answer_text(503, text);
  response.headers.add("Retry-After", "1");
  return response;
}

core::HttpResponse answer_unknown(std::string_view text) {
  core::HttpResponse response = answer_unavailable("outcome unknown: " + std::string(text));
  response.headers.add("Stream-Outcome", "unknown");
  return response;
}

core::HttpResponse answer_error(const core::Error& error, std::string_view target) {
  const unsigned status = http::status_of(error.code, kStreamErrors).status;
  if (error.code == core::Errc::unknown) return answer_unknown(error.context);
  if (status == 503) return answer_unavailable(error.context);
  if (error.code == core::Errc::elsewhere) return answer_elsewhere(error.address(), target);
  core::HttpResponse response = answer_text(status, error.context);
  if (status == 429 || status == 507) response.headers.add("Retry-After", "1");
  return response;
}

core::HttpResponse answer_elsewhere(std::string_view address, std::string_view target) {
  core::HttpResponse response = answer_text(307, "another node serves this stream");
  response.headers.add("Location", std::string(address) + std::string(target));
  return response;
}

core::HttpResponse answer_method(std::string_view allow) {
  core::HttpResponse response =
      answer_text(405, "the method is not allowed for this path; see the Allow header");
  response.headers.add("Allow", allow);
  return response;
}

core::HttpResponse answer_options(std::string_view wanted) {
  core::HttpResponse response = answer(204);
  response.headers.add("Access-Control-Allow-Methods", kMethods);
  std::string allowed(kRequestHeaders);
  if (is_list_of_names(wanted)) allowed.append(", ").append(wanted);
  response.headers.add("Access-Control-Allow-Headers", allowed);
  response.headers.add("Vary", "Access-Control-Request-Headers");
  response.headers.add("Access-Control-Max-Age", "86400");
  return response;
}

}  // namespace durable
