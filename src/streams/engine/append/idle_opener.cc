#include "streams/engine/append/idle_opener.h"

#include <string>
#include <utility>
#include <vector>

#include "base/drivers/slice.h"
#include "streams/model/leadership/leaders.h"
#include "streams/model/leadership/opening.h"

namespace drivers {
namespace {

// Other nodes apply one command within a slice.
constexpr std::size_t kOpeningsPerCommand = 512;
// These commands share one write to the command log, for which a heartbeat may have to wait.
constexpr std::size_t kOpenCommandsPerProposal = 8;

}  // namespace

ports::Task<core::Result<void>> IdleOpener::open_all() {
  const bool has_wal = context_.view()->nodes.find(context_.life) != nullptr;
  if (!is_due_ || !has_wal || !stream::opens_ahead(*context_.view())) {
    co_return core::Result<void>{};
  }
  Slice slice(context_.ports.executor);
  for (std::optional<core::StreamId> from = core::StreamId{}; from && !context_.is_stopping;) {
    std::vector<stream::Command> commands;
    while (from && commands.size() < kOpenCommandsPerProposal) {
      stream::OpenStreams command = next_command(from);
      if (!command.streams.empty()) commands.emplace_back(std::move(command));
      if (from) co_await slice.pause();
    }
    CO_TRY(const auto outcomes, co_await context_.ports.proposer.propose_all(std::move(commands)));
    for (const cmdlog::Outcome& outcome : outcomes) {
      if (outcome.holds()) continue;
      co_return command_rejected(core::Errc::fenced, "open this node's streams", outcome.verdict);
    }
  }
  is_due_ = false;
  co_return core::Result<void>{};
}

/// Examines one slice of rows, and advances `from` or clears it at the end. Each call takes a new
/// view, because an old one would keep a second copy of every opened row in memory.
stream::OpenStreams IdleOpener::next_command(std::optional<core::StreamId>& from) {
  stream::OpenStreams command{context_.life, {}};
  const stream::ViewPtr view = context_.view();
  std::size_t rows = 0;
  for (auto at = view->streams.from(*from); at != std::default_sentinel; ++at) {
    const auto [id, row] = *at;
    from = id;
    if (++rows > Slice::kSteps || command.streams.size() == kOpeningsPerCommand) return command;
    if (const auto opening = opening_of(id, row)) command.streams.push_back(*opening);
  }
  from.reset();
  return command;
}

std::optional<stream::StreamOpening> IdleOpener::opening_of(core::StreamId id,
                                                            const stream::StreamRow& row) {
  if (!context_.owns(row) || !stream::awaits_opening(row) || releasing_.contains(id)) return {};
  finder_.forget_if_stale(id, row);
  const ActiveStream* active = context_.active.find(id);
  // The end of a corrupt stream is unknown. A new epoch would invalidate records that a repair of
  // the write-ahead log brings back.
  if (active != nullptr && active->damage) return {};
  return stream::StreamOpening{id,
                               has_released_ ? next(row.epoch) : stream::first_unused_epoch(row),
                               active != nullptr ? active->durable : row.end};
}

}  // namespace drivers
