#include "base/adapters/http/parser.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <limits>

namespace adapters {
namespace {

namespace http = boost::beast::http;

constexpr std::size_t kMaxFields = 128;
constexpr std::size_t kFirstReserve = 64 * 1024;  // Trust no Content-Length for more than this.

/// Some clients send a line end too many after a body. The standard wants one to be ignored.
constexpr std::size_t kMaxBlankLines = 8;

core::HttpMethod method_of(http::verb verb) {
  switch (verb) {
    case http::verb::get: return core::HttpMethod::get;
    case http::verb::head: return core::HttpMethod::head;
    case http::verb::put: return core::HttpMethod::put;
    case http::verb::post: return core::HttpMethod::post;
    case http::verb::delete_: return core::HttpMethod::remove;
    case http::verb::options: return core::HttpMethod::options;
    default: return core::HttpMethod::other;
  }
}

/// At least so many bytes are still to come before a chunked body ends: `0`, two line ends. Beast
/// asserts that it is never asked to finish such a body with fewer in its hands.
constexpr std::size_t kLeastOfChunks = 5;

/// `put` wants the head in one piece, and says need_more while it is not.
template <class Parser>
std::size_t put_all(Parser& parser, std::string_view bytes, boost::beast::error_code& error) {
  std::size_t taken = 0;
  while (taken < bytes.size() && !parser.is_done()) {
    const auto rest = bytes.substr(taken);
    if (parser.is_header_done() && parser.chunked() && rest.size() < kLeastOfChunks) break;
    const std::size_t n = parser.put(boost::asio::buffer(rest.data(), rest.size()), error);
    taken += n;
    if (error || n == 0) break;
  }
  if (error == http::error::need_more) error = {};
  return taken;
}

}  // namespace

RequestParser::RequestParser(ParserLimits limits, core::HttpRequest& into)
    : into_(into), limits_(limits) {
  eager(true);
  header_limit(limits.head);
  body_limit(limits.body);
}

std::size_t RequestParser::take(std::string_view bytes) {
  const std::size_t blank = started_ ? 0 : take_blank_lines(bytes);
  if (!started_ || failure_ != 0) return blank;
  return blank + take_request(bytes.substr(blank));
}

std::size_t RequestParser::take_blank_lines(std::string_view bytes) {
  std::size_t at = 0;
  for (; at < bytes.size() && (bytes[at] == '\n' || (bytes[at] == '\r' && !after_return_)); ++at) {
    after_return_ = bytes[at] == '\r';
    blank_lines_ += after_return_ ? 0 : 1;
  }
  started_ = at < bytes.size() || blank_lines_ > kMaxBlankLines;
  if (started_ && (after_return_ || blank_lines_ > kMaxBlankLines)) {
    Code error;
    fail(400, "malformed HTTP request: invalid or too many empty lines before the request line",
         error);
  }
  return at;
}

std::size_t RequestParser::take_request(std::string_view bytes) {
  Code error;
  const std::size_t taken = put_all(*this, bytes, error);
  if (!error && head_done() && !done() && chunked()) {
    check_unfinished_chunk(bytes.substr(taken), error);
  }
  if (!error || failure_ != 0) return taken;
  if (error == http::error::header_limit) {
    fail(431,
         fmt::format("the request line and headers exceed the limit of {} bytes", limits_.head),
         error);
  } else if (error == http::error::body_limit) {
    fail(413, fmt::format("the request body exceeds the limit of {} bytes", limits_.body), error);
  } else if (error == http::error::bad_version) {
    fail(505, "unsupported HTTP version; use HTTP/1.1", error);
  } else {
    fail(400, fmt::format("malformed HTTP request: {}", error.message()), error);
  }
  return taken;
}

/// `rest` is a chunk's first line, or the last chunk's and the trailers, and not whole yet. All of
/// it stays in memory until it is.
void RequestParser::check_unfinished_chunk(std::string_view rest, Code& error) {
  if (rest.size() <= limits_.head) return;
  const std::size_t size_at = std::min(rest.find_first_not_of("\r\n"), rest.size());
  const std::size_t size_end = std::min(rest.find_first_not_of('0', size_at), rest.size());
  const bool is_last = size_end > size_at && (rest[size_end] == ';' || rest[size_end] == '\r');
  if (is_last) {
    fail(431, fmt::format("the request trailers exceed the limit of {} bytes", limits_.head),
         error);
  } else {
    fail(400, fmt::format("the extensions of a chunk exceed the limit of {} bytes", limits_.head),
         error);
  }
}

void RequestParser::fail(unsigned status, std::string reason, Code& error) {
  failure_ = status;
  reason_ = std::move(reason);
  error = http::error::bad_value;
}

void RequestParser::on_request_impl(http::verb verb, View, View target, int version, Code& error) {
  into_.method = method_of(verb);
  into_.target.assign(target.data(), target.size());
  into_.http_1_0 = version == 10;
  if (limits_.body_of != nullptr) {
    limits_.body = limits_.body_of(into_);
    body_limit(limits_.body);
  }
  if (version != 10 && version != 11) fail(505, "unsupported HTTP version; use HTTP/1.1", error);
}

/// Trailers come here too, after the head. Nothing may be done with them that a head's fields are
/// for, and nothing wants them, so they are counted and dropped.
void RequestParser::on_field_impl(http::field, View name, View value, Code& error) {
  if (head_done()) {
    trailer_bytes_ += name.size() + value.size();
    if (trailer_bytes_ <= limits_.head) return;
    return fail(431, fmt::format("the request trailers exceed the limit of {} bytes", limits_.head),
                error);
  }
  if (into_.fields.size() >= kMaxFields) {
    return fail(431, fmt::format("the request exceeds the limit of {} header fields", kMaxFields),
                error);
  }
  into_.fields.add(std::string_view(name.data(), name.size()),
                   std::string_view(value.data(), value.size()));
}

void RequestParser::on_header_impl(Code& error) {
  std::size_t hosts = 0;
  std::size_t codings = 0;
  for (std::size_t i = 0; i < into_.fields.size(); ++i) {
    const std::string_view name = into_.fields.name(i);
    const std::string_view value = into_.fields.value(i);
    hosts += core::equal_without_case(name, "Host") ? 1 : 0;
    if (core::equal_without_case(name, "Transfer-Encoding")) {
      codings += 1;
      if (!core::equal_without_case(value, "chunked")) {
        return fail(501, "unsupported Transfer-Encoding; only chunked is supported", error);
      }
    } else if (core::equal_without_case(name, "Content-Encoding")) {
      if (core::equal_without_case(value, "identity")) continue;
      return fail(415, "unsupported Content-Encoding; send the request body uncompressed", error);
    } else if (core::equal_without_case(name, "Expect") && !into_.http_1_0) {
      if (core::equal_without_case(value, "100-continue")) continue;
      return fail(417, "unsupported Expect header; only 100-continue is supported", error);
    }
  }
  if (hosts > 1 || (hosts == 0 && !into_.http_1_0)) {
    return fail(400, "a request must have exactly one Host header", error);
  }
  if (codings > 0 && into_.http_1_0) {
    fail(400, "HTTP/1.0 does not support Transfer-Encoding; send Content-Length instead", error);
  }
}

void RequestParser::on_body_init_impl(const boost::optional<std::uint64_t>& length, Code&) {
  if (length) into_.body.reserve(std::min<std::uint64_t>(*length, kFirstReserve));
}

std::size_t RequestParser::on_body_impl(View body, Code&) {
  into_.body.append(body.data(), body.size());
  return body.size();
}

void RequestParser::on_chunk_header_impl(std::uint64_t size, View extensions, Code& error) {
  if (size > limits_.body || into_.body.size() + size > limits_.body) {
    return fail(413, fmt::format("the request body exceeds the limit of {} bytes", limits_.body),
                error);
  }
  // Of all chunks together: no more than the body itself, and what one chunk may have.
  extension_bytes_ += extensions.size();
  if (extensions.size() <= limits_.head && extension_bytes_ <= limits_.head + into_.body.size()) {
    return;
  }
  fail(400,
       fmt::format("chunk extensions are limited to {} bytes per chunk, and their total must not "
                   "exceed the size of the body",
                   limits_.head),
       error);
}

std::size_t RequestParser::on_chunk_body_impl(std::uint64_t, View body, Code&) {
  into_.body.append(body.data(), body.size());
  return body.size();
}

ResponseParser::ResponseParser(bool to_head) {
  eager(true);
  skip(to_head);
  header_limit(64 * 1024);
  body_limit(std::numeric_limits<std::uint64_t>::max());
}

std::size_t ResponseParser::take(std::string_view bytes) {
  boost::beast::error_code error;
  const std::size_t taken = put_all(*this, bytes, error);
  if (error) reason_ = fmt::format("malformed HTTP response: {}", error.message());
  return taken;
}

bool ResponseParser::take_end() {
  if (is_done()) return true;
  if (!is_header_done()) return false;
  boost::beast::error_code error;
  put_eof(error);
  return !error && is_done();
}

void ResponseParser::on_field_impl(http::field, View name, View value, Code&) {
  fields.add(std::string_view(name.data(), name.size()),
             std::string_view(value.data(), value.size()));
}

std::size_t ResponseParser::on_body_impl(View piece, Code&) {
  body.append(piece.data(), piece.size());
  return piece.size();
}

std::size_t ResponseParser::on_chunk_body_impl(std::uint64_t, View piece, Code&) {
  body.append(piece.data(), piece.size());
  return piece.size();
}

}  // namespace adapters
