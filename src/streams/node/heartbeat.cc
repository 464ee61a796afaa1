#include "streams/node/heartbeat.h"

#include <fmt/format.h>

#include <utility>
#include <variant>

#include "base/ports/concurrency.h"
#include "streams/model/features.h"
#include "streams/model/rejection_text.h"

namespace drivers {

using ports::Task;

Task<core::Result<core::Life>> Heartbeat::register_node() {
  if (!options_.kafka_external.empty()) {
    CO_TRY_VOID(proposer_.view()->nodes.cluster.require(stream::feature::kExternalListener));
  }
  stream::Command command = cluster::RegisterNode{.node = options_.node,
                                                  .address = options_.address,
                                                  .slots = options_.slots,
                                                  .token = options_.token,
                                                  .newest_format = options_.newest_format,
                                                  .build = options_.build,
                                                  .kafka = options_.kafka,
                                                  .kafka_external = options_.kafka_external};
  CO_TRY(const cmdlog::Outcome outcome, co_await proposer_.propose_until_known(std::move(command)));
  if (!outcome.holds()) {
    co_return core::fail(core::Errc::invalid, why_refused(outcome.verdict));
  }
  life_ = core::Life{.node = options_.node, .epoch = core::Epoch{outcome.value}};
  co_return life_;
}

std::string Heartbeat::why_refused(cmdlog::Verdict verdict) const {
  const stream::ViewPtr view = proposer_.view();
  const std::uint32_t level = view->nodes.cluster.format_level;
  if (level < cluster::kOldestFormat || level > options_.newest_format) {
    return fmt::format(
        "the cluster uses format level {}, but this release supports levels {} to {}: {}", level,
        cluster::kOldestFormat, options_.newest_format,
        level > options_.newest_format ? "run a newer release"
                                       : "run an older release and finalize its upgrade first");
  }
  return fmt::format("could not register node {} with {} slots: {}", core::raw(options_.node),
                     options_.slots, stream::rejection_text(verdict));
}

Task<core::Error> Heartbeat::run() {
  const auto ended = co_await ports::first_of(run_watch(), run_beats());
  co_return std::get<0>(ended);
}

/// Silence is counted in heartbeats, so two in quick succession would shorten the timeout of a node
/// that needs a moment longer to return. The pause differs between nodes, or their heartbeats would
/// compete for the same log index from then on.
core::Time Heartbeat::pause_after_stall() const {
  constexpr std::uint64_t kSteps = 64;
  const auto step = static_cast<core::Time::rep>(options_.token / 2 % kSteps);
  return options_.interval / 2 + options_.interval / 2 * step / core::Time::rep{kSteps};
}

Task<void> Heartbeat::run_beats() {
  for (core::Time due = timers_.now() + options_.interval;;) {
    co_await timers_.sleep_until(due);
    // Once: a beat that comes late, after the log was away, would only hide the silence. What
    // became of it shows in the view.
    const core::Time sent = timers_.now();
    stream::Command beat = options_.beat(life_);
    const auto outcome = co_await proposer_.propose(std::move(beat));
    if (outcome && outcome->holds()) options_.on_beat(sent);
    due += options_.interval;
    if (due < timers_.now()) due = timers_.now() + pause_after_stall();
  }
}

Task<core::Error> Heartbeat::run_watch() {
  for (;;) {
    const stream::ViewPtr view = proposer_.view();
    const cluster::NodeRow* row = view->nodes.find(life_.node);
    if (row != nullptr && row->epoch != life_.epoch) {
      co_return core::Error{
          core::Errc::fenced,
          fmt::format("node {} was registered again, at epoch {}: another process "
                      "uses the same --node-id",
                      core::raw(life_.node), core::raw(row->epoch))};
    }
    if (row != nullptr && row->fenced) {
      co_return core::Error{core::Errc::fenced,
                            fmt::format("node {} was fenced at epoch {}, after sending {} "
                                        "heartbeats; restart it to rejoin the cluster",
                                        core::raw(life_.node), core::raw(life_.epoch), row->beats)};
    }
    co_await proposer_.changed(view->applied);
  }
}

Task<core::Result<void>> Heartbeat::fence_self() {
  stream::Command command = cluster::FenceSelf{.life = life_};
  CO_TRY_VOID(co_await proposer_.propose(std::move(command)));
  co_return core::Result<void>();
}

}  // namespace drivers
