#include "streams/node/topics/topic_retention.h"

#include <utility>
#include <vector>

namespace drivers {
namespace {

constexpr std::size_t kPartitionsPerRound = 1'000;

}  // namespace

ports::Task<void> TopicRetention::run() {
  for (;;) {
    co_await context_.ports.timers.sleep_until(context_.ports.timers.now() +
                                               context_.options.sweep_interval);
    if (!context_.is_stopping) co_await round();
  }
}

/// What the log refuses, or cannot take now, is left for a later round.
ports::Task<void> TopicRetention::round() {
  if (context_.view()->topics.empty()) co_return;
  const core::WallMs now = context_.now_ms();
  stream::RetentionPlan plan =
      stream::plan_retention(*context_.view(), context_.life, from_, kPartitionsPerRound, now);
  from_ = plan.next;
  std::vector<stream::Command> commands;
  for (const stream::RetentionPlan::Trim& trim : plan.trims) {
    commands.emplace_back(stream::TrimStream{context_.life, trim.stream, trim.start});
  }
  // Records that come to lie in data objects meanwhile are committed behind this in the log.
  if (!plan.undated.empty()) {
    commands.emplace_back(stream::DateStreams{context_.life, std::move(plan.undated), now});
  }
  (void)co_await context_.ports.proposer.propose_all(std::move(commands));
}

}  // namespace drivers
