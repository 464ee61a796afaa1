#include "containers/service/runtime/exit_logs.h"

#include <algorithm>
#include <utility>

namespace drivers {
namespace {

void append_saved(SavedLog& log, container::LogRecord record) {
  log.lines.push(std::move(record));
  // A log that has exactly the requested number of lines probably had more.
  if (log.lines.records().size() >= ExitLogs::kMaxLines) log.is_truncated = true;
  while (log.lines.bytes() > ExitLogs::kMaxBytes) {
    log.lines.pop();
    log.is_truncated = true;
  }
}

}  // namespace

std::string SavedLog::text(std::uint32_t count) const {
  const auto& records = lines.records();
  std::string text;
  for (std::size_t index = records.size() - std::min<std::size_t>(count, records.size());
       index < records.size(); ++index) {
    text += records[index].text;
    if (!records[index].is_partial) text += '\n';
  }
  return text;
}

ports::Task<core::Result<SavedLog>> ExitLogs::read(container::Run run, std::string container_id) {
  SavedLog log{.run = std::move(run), .container_id = container_id};
  const ports::LogRange range{.tail = kMaxLines};
  CO_TRY(const auto open, co_await reader_.open_log(std::move(container_id), range));
  for (;;) {
    CO_TRY(auto records, co_await open->read());
    if (records.empty()) co_return log;
    for (container::LogRecord& record : records) append_saved(log, std::move(record));
  }
}

ports::Task<void> ExitLogs::save(container::Run run, std::string container_id) {
  if (Replaced& replaced = replaced_[run]; replaced.last_id != container_id) {
    replaced = {.count = replaced.count + 1, .last_id = container_id};
  }
  auto log = co_await read(run, container_id);
  if (log) co_return keep(std::move(*log));
  std::erase_if(logs_, [&](const SavedLog& older) {
    return older.run.instance == run.instance && older.container_id != container_id;
  });
}

void ExitLogs::keep(SavedLog log) {
  const container::InstanceKey instance = log.run.instance;
  std::erase_if(logs_,
                [&log](const SavedLog& one) { return one.container_id == log.container_id; });
  logs_.push_back(std::move(log));
  const auto is_of_instance = [&](const SavedLog& one) { return one.run.instance == instance; };
  if (std::cmp_greater(std::ranges::count_if(logs_, is_of_instance), kMaxPerInstance)) {
    logs_.erase(std::ranges::find_if(logs_, is_of_instance));
  }
  // Counts a kibibyte for each entry, which also bounds the number of empty logs.
  const auto size_of = [](const SavedLog& one) { return one.lines.bytes() + 1024; };
  std::size_t total = 0;
  for (const SavedLog& one : logs_) total += size_of(one);
  for (; total > kMaxTotalBytes; logs_.pop_front()) total -= size_of(logs_.front());
}

std::optional<std::string> ExitLogs::find(const container::Run& run, std::uint32_t lines) const {
  const auto newest = std::find_if(logs_.rbegin(), logs_.rend(),
                                   [&run](const SavedLog& log) { return log.run == run; });
  if (newest == logs_.rend()) return std::nullopt;
  return newest->text(lines);
}

std::uint64_t ExitLogs::replaced_containers(const container::Run& run,
                                            const std::string& except_id) const {
  const auto found = replaced_.find(run);
  if (found == replaced_.end()) return 0;
  return found->second.count - (found->second.last_id == except_id ? 1 : 0);
}

void ExitLogs::prune(const container::State& state, core::NodeId node) {
  std::erase_if(logs_, [&state](const SavedLog& log) {
    const auto stack = state.stacks.find(log.run.instance.stack);
    return stack == state.stacks.end() ||
           !stack->second.spec.services.contains(log.run.instance.service);
  });
  std::erase_if(replaced_, [&](const auto& entry) {
    const auto row = state.instances.find(entry.first.instance);
    return row == state.instances.end() || row->second.node != node ||
           row->second.epoch != entry.first.epoch;
  });
}

}  // namespace drivers
