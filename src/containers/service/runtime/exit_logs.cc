#include "containers/service/runtime/exit_logs.h"

#include <algorithm>
#include <utility>

namespace drivers {

ports::Task<void> ExitLogs::save(container::Run run, std::string container_id) {
  const auto text = co_await engine_.logs(std::move(container_id), kMaxLines);
  if (text) {
    logs_[run] = text->substr(text->size() - std::min(text->size(), kMaxBytes));
  } else {
    logs_.erase(run);
  }
}

std::optional<std::string> ExitLogs::find(const container::Run& run, std::uint32_t lines) const {
  const auto found = logs_.find(run);
  if (found == logs_.end()) return std::nullopt;
  const std::string& text = found->second;
  std::size_t begin = text.size();
  for (std::uint32_t line = 0; line < lines && begin > 0; ++line) {
    const std::size_t newline = begin < 2 ? std::string::npos : text.rfind('\n', begin - 2);
    begin = newline == std::string::npos ? 0 : newline + 1;
  }
  return text.substr(begin);
}

void ExitLogs::prune(const container::State& state, core::NodeId node) {
  std::erase_if(logs_, [&](const auto& entry) {
    const auto row = state.instances.find(entry.first.instance);
    return row == state.instances.end() || row->second.node != node ||
           row->second.epoch != entry.first.epoch;
  });
}

}  // namespace drivers
