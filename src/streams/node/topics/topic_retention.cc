#include "streams/node/topics/topic_retention.h"

#include <utility>
#include <vector>

namespace drivers {
namespace {

constexpr std::size_t kPartitionsPerRound = 1'000;

}  // namespace

ports::Task<void> TopicRetention::run() {
  for (;;) {
    co_await local_.timers().sleep_until(local_.timers().now() + local_.options().sweep_interval);
    if (!local_.is_stopping()) co_await round();
  }
}

/// What the log refuses, or cannot take now, is left for a later round.
ports::Task<void> TopicRetention::round() {
  if (local_.view()->topics.empty()) co_return;
  const core::WallMs now = local_.now_ms();
  stream::RetentionPlan plan =
      stream::plan_retention(*local_.view(), local_.life(), from_, kPartitionsPerRound, now);
  from_ = plan.next;
  std::vector<stream::Command> commands;
  for (const stream::RetentionPlan::Trim& trim : plan.trims) {
    commands.emplace_back(stream::TrimStream{local_.life(), trim.stream, trim.start});
  }
  // Records that come to lie in data objects meanwhile are committed behind this in the log.
  if (!plan.undated.empty()) {
    commands.emplace_back(stream::DateStreams{local_.life(), std::move(plan.undated), now});
  }
  (void)co_await local_.proposer().propose_all(std::move(commands));
}

}  // namespace drivers
