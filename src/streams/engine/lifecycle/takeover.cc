#include "streams/engine/lifecycle/takeover.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <string>
#include <utility>
#include <vector>

#include "streams/engine/lifecycle/recovery.h"
#include "streams/engine/upload/uploader.h"

namespace drivers {
namespace {

namespace asio = ports::asio;

// Nodes that died together are taken over side by side, and this node's own caches are full: what
// does not fit is read again from their logs.
constexpr std::size_t kLogCache = 64u << 20;
constexpr std::size_t kBlockCache = 16u << 20;

EngineOptions modest(EngineOptions options) {
  options.log_cache_bytes = std::min(options.log_cache_bytes, kLogCache);
  options.block_cache_bytes = std::min(options.block_cache_bytes, kBlockCache);
  return options;
}

}  // namespace

Takeover::Takeover(const LocalNode& local, EnginePorts ports, core::Life of)
    : context_(std::make_unique<EngineContext>(std::move(ports), local.life(),
                                               modest(local.options()))) {
  const EngineContext& own = local.context();
  context_->of = of;
  context_->reservations = own.reservations;
  context_->log_line = own.log_line;
  context_->on_fatal = [&own](const core::Error& error) {
    if (error.code == core::Errc::corrupt) own.on_fatal(error);
  };
  report_.of = of;
}

Takeover::~Takeover() = default;

std::uint64_t Takeover::steps() const {
  return context_->stats.replayed_records + context_->stats.uploads;
}

core::Time Takeover::now() const {
  return context_->ports.timers.now();
}

ports::Task<core::Result<void>> Takeover::run() {
  Recovery recovery(*context_);
  Uploader uploader(*context_);
  report_.began = now();
  const PhaseHold recovering(context_->options.phases, Phase::recovery);
  CO_TRY(const std::vector<core::Life> lives, co_await recovery.run());
  has_kept_to_slack_ = recovery.has_kept_to_slack(context_->of);
  report_.replayed = now();
  report_.records = context_->stats.replayed_records;
  report_.bytes = context_->stats.replayed_bytes;
  while (!context_->active.dirty().empty()) CO_TRY_VOID(co_await uploader.upload_now());
  CO_TRY_VOID(nothing_is_lost());
  CO_TRY_VOID(co_await tell_recovered(lives));
  report_.stored = now();
  CO_TRY_VOID(co_await release());
  report_.released = now();
  recovered_ = lives;
  co_return core::Result<void>{};
}

/// Oldest first: the command log takes them in no other order (P02). Whoever finds one of these
/// logs missing knows from then on that nobody needs it.
ports::Task<core::Result<void>> Takeover::tell_recovered(std::vector<core::Life> lives) {
  for (const core::Life life : lives) {
    const stream::Command command =
        cluster::RecoverLife{.by = context_->life, .ended = life, .of = context_->of};
    CO_TRY(const cmdlog::Outcome outcome, co_await context_->ports.proposer.propose(command));
    if (outcome.holds()) continue;
    if (!context_->view()->nodes.is_fenced(context_->of)) {
      co_return core::fail(core::Errc::conflict,
                           "node " + std::to_string(raw(context_->of.node)) +
                               " has restarted and will recover its own write-ahead logs");
    }
    co_return command_rejected(core::Errc::unavailable, "mark a write-ahead log as recovered",
                               outcome.verdict);
  }
  co_return core::Result<void>{};
}

ports::Task<void> Takeover::remove_logs() {
  for (const core::Life life : recovered_) {
    const auto removed = co_await context_->remove_wal(life);
    if (removed) continue;
    context_->log_line("could not delete a recovered write-ahead log of node " +
                       std::to_string(raw(life.node)) + ": " + removed.error().context);
  }
}

core::Result<void> Takeover::nothing_is_lost() const {
  if (context_->damaged_streams.empty()) return {};
  const core::StreamId id = *context_->damaged_streams.begin();
  const ActiveStream* stream = context_->active.find(id);
  return core::fail(core::Errc::corrupt,
                    "records in the write-ahead logs of node " +
                        std::to_string(raw(context_->of.node)) +
                        " are corrupt, so its streams cannot move until you restore the logs or "
                        "discard them with `clouduler admin abandon-wal`: " +
                        (stream == nullptr || !stream->damage ? std::string() : *stream->damage));
}

/// S23. Everything that was acknowledged is committed now, so the log's ends are the streams' ends.
ports::Task<core::Result<void>> Takeover::release() {
  const stream::ViewPtr view = context_->view();
  std::vector<stream::StreamRelease> streams;
  std::size_t rows = 0;
  for (const auto& [id, row] : view->streams) {
    if (++rows % kRowsPerSlice == 0) {
      co_await asio::post(context_->ports.executor, asio::use_awaitable);
    }
    if (!row.open || !context_->owns(row)) continue;
    streams.push_back(
        {.stream = id, .epoch = row.epoch, .end = row.end, .ended = row.ended.has_value()});
    if (streams.size() < kStreamsPerCommand) continue;
    std::vector<stream::StreamRelease> some = std::exchange(streams, {});
    CO_TRY_VOID(co_await release(std::move(some)));
  }
  co_return co_await release(std::move(streams));
}

ports::Task<core::Result<void>> Takeover::release(std::vector<stream::StreamRelease> streams) {
  if (streams.empty()) co_return core::Result<void>{};
  const stream::Command command = stream::ReleaseStreams{
      .life = context_->life, .of = context_->of, .streams = std::move(streams)};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_->ports.proposer.propose(command));
  if (outcome.holds()) {
    report_.streams += outcome.value;
    co_return core::Result<void>{};
  }
  const bool is_over = outcome.verdict == cmdlog::Verdict::not_live;
  co_return command_rejected(is_over ? core::Errc::fenced : core::Errc::conflict,
                             "release the streams of a fenced node", outcome.verdict);
}

}  // namespace drivers
