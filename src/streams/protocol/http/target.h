#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "streams/protocol/http/parsed.h"

namespace durable {

/// Streams live below this path: the stream `orders/eu` is `/v1/stream/orders/eu`.
inline constexpr std::string_view kStreamRoot = "/v1/stream/";
inline constexpr std::size_t kMaxStreamName = 1024;

/// The rule that the name of a new stream breaks, or null: valid UTF-8, no control characters, and
/// no segment that is `.` or `..`. docs/internals/http-server.md
const char* broken_name_rule(std::string_view name);

/// The paths below which streams are: kStreamRoot always, and others that an operator wants. Where
/// one is within another, the longer one counts.
class StreamRoots {
 public:
  StreamRoots() : StreamRoots(std::vector<std::string>{}) {}
  explicit StreamRoots(std::vector<std::string> others);

  /// The rule that a path to serve streams below breaks, or null.
  static const char* broken_rule(std::string_view root);

  /// Whether streams are listed here.
  bool is_root(std::string_view path) const;

  /// The name of the stream at `path`.
  /// 404: below none of them. 400: empty, too long, badly encoded, or it has a leading slash or a
  /// control character. An existing stream may have any other name; see
  /// streams/protocol/http/stored_name.h.
  Parsed<std::string> parse_stream_name(std::string_view path) const;

 private:
  std::vector<std::string> roots_;  // The longest first.
};

/// The same below kStreamRoot alone.
Parsed<std::string> parse_stream_name(std::string_view path);

/// The path of a stream; the inverse of parse_stream_name().
std::string stream_path(std::string_view name);

/// Names below `__ds` are reserved for the protocol's control APIs, which this server lacks, and
/// those below `__groups` are what Kafka's groups are kept in.
bool is_reserved(std::string_view name);

}  // namespace durable
