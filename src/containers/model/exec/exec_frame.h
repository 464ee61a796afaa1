#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "containers/model/exec/exec_options.h"

namespace container {

// The protocol of an upgraded exec connection; docs/reference/container-api.md specifies it.

constexpr std::string_view kExecProtocol = "clouduler-exec";
constexpr std::size_t kMaxExecPayload = std::size_t{64} << 10;

struct ExecFrame {
  enum class Kind : std::uint8_t {
    input = 0,
    output = 1,
    error_output = 2,
    result = 3,
    resize = 4,
    ping = 5,
    input_end = 6,
  };
  Kind kind = Kind::ping;
  std::string payload = {};
  bool operator==(const ExecFrame&) const = default;
};

/// One frame, or several if the payload is longer than kMaxExecPayload.
std::string exec_frame_bytes(ExecFrame::Kind kind, std::string_view payload = {});

std::string resize_payload(TerminalSize size);
/// invalid: the payload does not have four bytes.
core::Result<TerminalSize> parse_resize_payload(std::string_view payload);

/// Splits a byte stream into frames.
class ExecFrameReader {
 public:
  void add(std::string_view bytes);

  /// The next frame; none if it is incomplete. invalid: the stream is malformed.
  core::Result<std::optional<ExecFrame>> next();

 private:
  std::string buffer_;
  std::size_t taken_ = 0;
};

}  // namespace container
