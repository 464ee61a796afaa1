#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "containers/ports/container_logs.h"

namespace adapters {

/// Decodes the response to `GET /containers/ID/logs?timestamps=1`, piece by piece. The response
/// consists of frames, or of plain text if the container has a TTY.
class DockerLogDecoder {
 public:
  using Records = std::vector<container::LogRecord>;

  explicit DockerLogDecoder(bool keeps_line_breaks = false)
      : keeps_line_breaks_(keeps_line_breaks) {}

  /// Returns the records that `bytes` completes. corrupt: the response is malformed.
  core::Result<Records> feed(std::string_view bytes);

  /// Returns a TTY's last line if it has no line break. Call at the end of the response.
  Records finish();

 private:
  core::Result<std::size_t> take_frame(std::string_view bytes, Records& records);
  std::size_t take_tty_line(std::string_view bytes, Records& records);
  container::LogRecord parse_message(std::string_view message, container::LogChannel channel);

  enum class Format : std::uint8_t { unknown, frames, tty };
  bool keeps_line_breaks_;
  Format format_ = Format::unknown;
  std::string pending_;
  std::int64_t last_ns_ = 0;  // Used for a message without a timestamp.
};

}  // namespace adapters
