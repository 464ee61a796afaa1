#include "containers/cli/run/run_output.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/encoding/base64.h"
#include "containers/cli/exec/exec_streams.h"

namespace app {

std::string RunJsonLines::take_line(bool is_stderr, const std::string& time) {
  const std::string text = std::exchange(pending_.at(is_stderr ? 1 : 0), std::string());
  if (text.empty()) return "";
  nlohmann::ordered_json json{
      {"time", time}, {"stream", is_stderr ? "stderr" : "stdout"}, {"text", text}};
  if (!is_valid_utf8(json)) json["base64"] = core::to_base64(text);
  return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

std::string RunJsonLines::add(bool is_stderr, std::string_view bytes, const std::string& time) {
  std::string& pending = pending_.at(is_stderr ? 1 : 0);
  std::string lines;
  while (!bytes.empty()) {
    const std::size_t line_size = std::min(bytes.find('\n'), bytes.size() - 1) + 1;
    const std::size_t size = std::min(line_size, kMaxLineBytes - pending.size());
    pending += bytes.substr(0, size);
    bytes.remove_prefix(size);
    if (pending.ends_with('\n') || pending.size() == kMaxLineBytes) {
      lines += take_line(is_stderr, time);
    }
  }
  return lines;
}

std::string RunJsonLines::finish(const std::string& time) {
  const std::string output = take_line(false, time);
  return output + take_line(true, time);
}

}  // namespace app
