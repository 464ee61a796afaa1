#include "containers/service/modules/logs/log_texts.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <utility>

#include "containers/service/api/names.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {
namespace {

constexpr core::Time kLogTextTimeout = std::chrono::seconds(10);
constexpr std::size_t kMaxLogTextBytes = std::size_t{64} << 20;

/// Returns a copy, because the list may change while the log is read.
std::optional<container::Found> newest_container(const ModuleContext& context,
                                                 const container::InstanceKey& instance,
                                                 bool must_have_ended) {
  std::optional<container::Found> newest;
  for (const container::Found& found : context.containers()) {
    if (found.run.instance != instance) continue;
    if (must_have_ended && found.state != container::Found::State::ended) continue;
    if (!newest || found.run.epoch > newest->run.epoch) newest = found;
  }
  return newest;
}

}  // namespace

ports::Task<core::Result<std::string>> read_log_text(ports::ContainerLogs& reader, std::string id,
                                                     std::uint32_t lines) {
  const ports::LogRange range{.tail = lines, .keeps_line_breaks = true};
  CO_TRY(const auto log, co_await reader.open_log(std::move(id), range));
  std::string text;
  while (text.size() <= kMaxLogTextBytes) {
    CO_TRY(const auto records, co_await log->read());
    if (records.empty()) co_return text;
    for (const container::LogRecord& record : records) text += record.text;
  }
  co_return core::fail(
      core::Errc::limit,
      fmt::format("the last {} lines are larger than {} bytes", lines, kMaxLogTextBytes),
      "request fewer lines");
}

LogTexts::LogTexts(ModuleContext context, ExitLogs& exit_logs)
    : context_(std::move(context)), exit_logs_(exit_logs) {
  context_.requests.handle(this, &LogTexts::local_current);
  context_.requests.handle(this, &LogTexts::local_previous);
}

LogTexts::Text LogTexts::current(container::InstanceKey instance, std::uint32_t lines,
                                 bool exited) {
  const core::NodeId node = context_.service.view()->instances.at(instance).node;
  if (node == core::NodeId{}) {
    co_return core::fail(core::Errc::not_found,
                         text_of(instance) + " has not been placed on a node yet");
  }
  const LogTextRequest request{std::move(instance), lines, exited};
  co_return co_await context_.requests.call(node, request, kLogTextTimeout);
}

LogTexts::Text LogTexts::local_current(LogTextRequest request) {
  const std::string id = text_of(request.instance);
  const auto newest = newest_container(context_, request.instance, false);
  if (newest && (!request.exited || newest->state == container::Found::State::ended)) {
    auto text = co_await read_log_text(exit_logs_.reader(), newest->id, request.lines);
    // A restart may have removed the container in the meantime.
    if (text || !request.exited) co_return text;
  }
  if (!request.exited) co_return core::fail(core::Errc::not_found, id + " has no container yet");
  const container::StatePtr view = context_.service.view();
  if (const auto row = view->instances.find(request.instance); row != view->instances.end()) {
    const container::Run run{.instance = request.instance, .epoch = row->second.epoch};
    if (auto saved = exit_logs_.find(run, request.lines)) co_return std::move(*saved);
  }
  co_return core::fail(core::Errc::not_found,
                       "no log of an exited container is available for " + id);
}

/// Requests the log from every node, because the instance may have moved since.
LogTexts::Text LogTexts::previous(container::InstanceKey instance, std::uint32_t lines) {
  const container::StatePtr view = context_.service.view();
  const PreviousLogRequest request{.instance = std::move(instance), .lines = lines};
  auto logs = co_await poll_nodes(context_, member_ids(*view), request, kLogTextTimeout);
  std::optional<PreviousLog> newest;
  std::string problems;
  for (auto& [node, log] : logs) {
    if (log && (!newest || log->epoch > newest->epoch)) newest = std::move(*log);
    if (log || log.error().code == core::Errc::not_found) continue;
    problems += fmt::format("; node {}: {}", node_name(*view, node), log.error().context);
  }
  if (newest) co_return std::move(newest->text);
  co_return core::fail(core::Errc::not_found,
                       fmt::format("no log of a previous container is available for {}{}",
                                   text_of(request.instance), problems));
}

ports::Task<core::Result<PreviousLog>> LogTexts::local_previous(PreviousLogRequest request) {
  const auto ended = newest_container(context_, request.instance, true);
  if (ended) {
    const auto log = co_await exit_logs_.read(ended->run, ended->id);
    if (log) co_return PreviousLog{.epoch = log->run.epoch, .text = log->text(request.lines)};
    if (log.error().code != core::Errc::not_found) co_return std::unexpected(log.error());
  }
  const SavedLog* last = nullptr;
  for (const SavedLog& log : exit_logs_.saved()) {
    if (log.run.instance == request.instance) last = &log;
  }
  if (last == nullptr) co_return core::fail(core::Errc::not_found, "no container has ended here");
  co_return PreviousLog{.epoch = last->run.epoch, .text = last->text(request.lines)};
}

}  // namespace drivers
