#include "containers/cli/logs/log_formatter.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/cli/client/admin_call.h"

namespace app {

std::string LogFormatter::format(const api::LogRecord& entry) {
  if (style_.is_json) {
    return core::json_of(entry).dump(-1, ' ', false, ApiJson::error_handler_t::replace) + "\n";
  }
  std::string text;
  std::pair source(entry.instance, entry.stream.text);
  if (open_line_ != source) {
    text = finish();
    if (style_.has_prefix) {
      const std::string prefix = entry.instance + "@" + entry.node;
      prefix_width_ = std::max(prefix_width_, prefix.size());
      text += fmt::format("{:<{}} | ", prefix, prefix_width_);
    }
    if (style_.has_timestamps) text += entry.time + " ";
  }
  open_line_ = std::move(source);
  text += entry.text;
  if (!entry.partial) text += finish();
  return text;
}

std::string LogFormatter::finish() {
  const bool is_open = open_line_.has_value();
  open_line_.reset();
  return is_open ? "\n" : "";
}

}  // namespace app
