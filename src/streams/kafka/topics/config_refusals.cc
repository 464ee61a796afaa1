#include "streams/kafka/topics/config_refusals.h"

#include <fmt/format.h>

#include <chrono>
#include <string>

#include "streams/engine/local_node.h"

namespace drivers {
namespace {

/// Shortens a client's text and escapes all but printable ASCII, so that it cannot forge log lines.
std::string loggable(std::string_view text) {
  constexpr std::size_t kMaxLoggedBytes = 400;
  std::string safe;
  for (const char one : text.substr(0, kMaxLoggedBytes)) {
    if (one >= ' ' && one <= '~') {
      safe += one;
    } else {
      safe += fmt::format("\\x{:02x}", static_cast<unsigned char>(one));
    }
  }
  return text.size() > kMaxLoggedBytes ? safe + "..." : safe;
}

}  // namespace

void ConfigRefusals::log(std::string_view topic, const core::Error& error) {
  if (error.code != core::Errc::invalid && error.code != core::Errc::conflict) return;
  const core::Time now = local_.timers().now();
  if (lines_ == 0 || now - minute_start_ >= std::chrono::minutes(1)) {
    minute_start_ = now;
    lines_ = 0;
  }
  if (lines_ == kLinesPerMinute) {
    ++skipped_;
    return;
  }
  ++lines_;
  std::string line = fmt::format("refused the configuration of topic {}: {}", loggable(topic),
                                 loggable(error.context));
  if (skipped_ > 0) line += fmt::format(" ({} earlier refusals were not logged)", skipped_);
  skipped_ = 0;
  local_.log(line);
}

}  // namespace drivers
