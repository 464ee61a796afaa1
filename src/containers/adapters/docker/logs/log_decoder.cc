#include "containers/adapters/docker/logs/log_decoder.h"

#include "base/core/encoding/fixed.h"

namespace adapters {

using container::LogChannel;
using container::LogRecord;

namespace {

// A frame starts with its stream's number, three zeros, and a big-endian length.
constexpr std::size_t kLogFrameHead = 8;
constexpr unsigned char kStderrFrame = 2;
constexpr unsigned char kDockerErrorFrame = 3;
constexpr std::size_t kTimestampSize = std::string_view("2026-01-01T00:00:00.000000000Z ").size();
// Docker splits longer lines into messages of this size, which share a timestamp.
constexpr std::size_t kDockerLineSplit = std::size_t{16} << 10;
// Well above the longest message, even if Docker replaces every byte as invalid UTF-8.
constexpr std::size_t kMaxLogMessage = std::size_t{256} << 10;

}  // namespace

core::Result<DockerLogDecoder::Records> DockerLogDecoder::feed(std::string_view bytes) {
  pending_ += bytes;
  if (format_ == Format::unknown && !pending_.empty()) {
    const bool is_frame = static_cast<unsigned char>(pending_.front()) <= kDockerErrorFrame;
    format_ = is_frame ? Format::frames : Format::tty;
  }
  Records records;
  std::string_view rest = pending_;
  while (!rest.empty()) {
    core::Result<std::size_t> taken = 0;
    if (format_ == Format::frames) {
      taken = take_frame(rest, records);
    } else {
      taken = take_tty_line(rest, records);
    }
    if (!taken) return std::unexpected(taken.error());
    if (*taken == 0) break;
    rest.remove_prefix(*taken);
  }
  pending_.erase(0, pending_.size() - rest.size());
  return records;
}

DockerLogDecoder::Records DockerLogDecoder::finish() {
  Records records;
  if (format_ == Format::tty && !pending_.empty()) {
    records.push_back(parse_message(pending_, LogChannel::out));
  }
  pending_.clear();
  return records;
}

core::Result<std::size_t> DockerLogDecoder::take_frame(std::string_view bytes, Records& records) {
  if (bytes.size() < kLogFrameHead) return 0;
  const auto stream = static_cast<unsigned char>(bytes.front());
  const std::size_t size = core::load_be<std::uint32_t>(&bytes[4]);
  if (stream > kDockerErrorFrame || size > kMaxLogMessage) {
    return core::fail(core::Errc::corrupt, "Docker sent a malformed log frame");
  }
  if (bytes.size() < kLogFrameHead + size) return 0;
  LogChannel channel = stream == kStderrFrame ? LogChannel::err : LogChannel::out;
  if (stream == kDockerErrorFrame) channel = LogChannel::notice;
  records.push_back(parse_message(bytes.substr(kLogFrameHead, size), channel));
  return kLogFrameHead + size;
}

std::size_t DockerLogDecoder::take_tty_line(std::string_view bytes, Records& records) {
  const std::size_t newline = bytes.substr(0, kMaxLogMessage).find('\n');
  std::size_t size = newline == std::string_view::npos ? kMaxLogMessage : newline + 1;
  // Only the repeated timestamp shows where the next piece of a long line starts.
  const std::size_t next_piece = bytes.substr(0, size).find(bytes.substr(0, kTimestampSize),
                                                            kTimestampSize + kDockerLineSplit);
  if (next_piece != std::string_view::npos &&
      container::parse_log_time(bytes.substr(0, kTimestampSize - 1))) {
    size = next_piece;
  }
  if (size > bytes.size()) return 0;
  LogRecord record = parse_message(bytes.substr(0, size), LogChannel::out);
  if (!keeps_line_breaks_ && !record.is_partial && record.text.ends_with('\r'))
    record.text.pop_back();
  records.push_back(std::move(record));
  return size;
}

LogRecord DockerLogDecoder::parse_message(std::string_view message, LogChannel channel) {
  const std::size_t space = message.find(' ');
  const auto time = container::parse_log_time(message.substr(0, space));
  if (time && space != std::string_view::npos) {
    last_ns_ = *time;
    message.remove_prefix(space + 1);
  }
  const bool has_newline = message.ends_with('\n');
  if (has_newline && !keeps_line_breaks_) message.remove_suffix(1);
  return {.time_ns = last_ns_,
          .channel = channel,
          .text = std::string(message),
          .is_partial = !has_newline && message.size() >= kDockerLineSplit};
}

}  // namespace adapters
