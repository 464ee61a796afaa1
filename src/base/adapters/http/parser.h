#pragma once

#include <boost/beast/http/basic_parser.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "base/http/http_message.h"

namespace adapters {

// Beast's parser, filling our own values. Included by few files: Beast is slow to compile.

struct ParserLimits {
  std::uint32_t head = 16 * 1024;  // Trailers may have as much, and so may one chunk's extensions.
  std::uint64_t body = 10 * 1024 * 1024;
  std::uint64_t (*body_of)(const core::HttpRequest&) = nullptr;  // See HttpLimits::max_body_of.
};

/// Parses one request. Give it all bytes that it has not consumed yet, each time there are more.
class RequestParser : public boost::beast::http::basic_parser<true> {
 public:
  RequestParser(ParserLimits limits, core::HttpRequest& into);

  /// Returns how many bytes it took. Stops at the end of the request, or at a failure.
  std::size_t take(std::string_view bytes);

  /// Something of the request has come: more than the empty lines that may be before it.
  bool started() const { return started_; }

  bool head_done() const { return is_header_done(); }
  bool done() const { return is_done(); }

  /// Once the head is done: how much of the body is to come; of a chunked one that is not known.
  std::uint64_t body_left() const { return content_length_remaining().value_or(0); }
  bool is_chunked() const { return chunked(); }

  /// 0, or the status to refuse the request with: 400, 413, 415, 417, 431, 501, 505.
  unsigned failure() const { return failure_; }
  const std::string& reason() const { return reason_; }

 private:
  using Code = boost::beast::error_code;
  using View = boost::beast::string_view;

  void on_request_impl(boost::beast::http::verb verb, View method, View target, int version,
                       Code& error) override;
  void on_response_impl(int, View, int, Code&) override {}
  void on_field_impl(boost::beast::http::field, View name, View value, Code& error) override;
  void on_header_impl(Code& error) override;
  void on_body_init_impl(const boost::optional<std::uint64_t>& length, Code& error) override;
  std::size_t on_body_impl(View body, Code& error) override;
  void on_chunk_header_impl(std::uint64_t size, View extensions, Code& error) override;
  std::size_t on_chunk_body_impl(std::uint64_t left, View body, Code& error) override;
  void on_finish_impl(Code&) override {}

  std::size_t take_blank_lines(std::string_view bytes);
  std::size_t take_request(std::string_view bytes);
  void check_unfinished_chunk(std::string_view rest, Code& error);
  void fail(unsigned status, std::string reason, Code& error);

  core::HttpRequest& into_;
  ParserLimits limits_;
  bool started_ = false;
  bool after_return_ = false;  // Before the request: half a line end.
  std::size_t blank_lines_ = 0;
  std::uint64_t extension_bytes_ = 0;
  std::uint64_t trailer_bytes_ = 0;
  unsigned failure_ = 0;
  std::string reason_;
};

/// Parses one response; the body's pieces gather in `body` until somebody takes them.
class ResponseParser : public boost::beast::http::basic_parser<false> {
 public:
  /// `to_head`: the answer to a HEAD request, which has no body whatever its head says.
  explicit ResponseParser(bool to_head);

  std::size_t take(std::string_view bytes);

  /// The peer closed the connection. False: in the middle of the response.
  bool take_end();

  bool head_done() const { return is_header_done(); }
  bool done() const { return is_done(); }
  bool failed() const { return !reason_.empty(); }
  const std::string& reason() const { return reason_; }

  unsigned status = 0;
  core::HttpFields fields;
  std::string body;

 private:
  using Code = boost::beast::error_code;
  using View = boost::beast::string_view;

  void on_request_impl(boost::beast::http::verb, View, View, int, Code&) override {}
  void on_response_impl(int code, View, int, Code&) override {
    status = static_cast<unsigned>(code);
  }
  void on_field_impl(boost::beast::http::field, View name, View value, Code&) override;
  void on_header_impl(Code&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Code&) override {}
  std::size_t on_body_impl(View piece, Code&) override;
  void on_chunk_header_impl(std::uint64_t, View, Code&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, View piece, Code&) override;
  void on_finish_impl(Code&) override {}

  std::string reason_;
};

}  // namespace adapters
