#include "streams/engine/lifecycle/topic_retention.h"

#include <utility>
#include <vector>

#include "base/drivers/slice.h"
#include "streams/engine/context.h"
#include "streams/engine/read/size_search.h"
#include "streams/model/retention/retention_rules.h"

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

ports::Task<bool> TopicRetention::trim_all_due() {
  Slice slice(local_.executor());
  bool has_seen_topics = false;
  bool has_seen_retained = false;
  while (!(has_seen_topics && has_seen_retained) && !local_.is_stopping()) {
    if (local_.view()->topics.empty() && local_.view()->retained.empty()) break;
    co_await round();
    has_seen_topics = has_seen_topics || from_.topic == core::StreamId{};
    has_seen_retained = has_seen_retained || from_.retained == core::StreamId{};
    co_await slice.pause();
  }
  co_return !has_missed_trim_;
}

/// A later round repeats any command that fails or is rejected.
ports::Task<void> TopicRetention::round() {
  if (local_.view()->topics.empty() && local_.view()->retained.empty()) co_return;
  const core::PlausibleTime now = local_.now();
  stream::RetentionMemory& memory = local_.context().retention_memory;
  if (from_ == stream::RetentionPlace{}) memory.forget_deleted(*local_.view());
  stream::RetentionPlan plan = stream::plan_retention(*local_.view(), local_.life(), from_,
                                                      kPartitionsPerRound, now, memory);
  if (local_.options().is_retention_paused) {
    plan.trims.clear();
    plan.cuts.clear();
  }
  from_ = plan.next;
  std::vector<stream::Command> commands;
  commands.reserve(plan.trims.size() + 1);
  for (const stream::RetentionPlan::Trim& trim : plan.trims) {
    commands.emplace_back(stream::TrimStream{local_.life(), trim.stream, trim.start});
  }
  // Records that come to lie in data objects meanwhile are committed behind this in the log.
  if (!plan.undated.empty()) {
    commands.emplace_back(
        stream::DateStreams{local_.life(), std::move(plan.undated), now.date_ms()});
  }
  const auto outcomes = co_await local_.proposer().propose_all(std::move(commands));
  if (!outcomes) has_missed_trim_ = true;
  for (const stream::ExtentCut& wanted : plan.cuts) {
    if (!local_.is_stopping()) co_await cut(wanted);
  }
  if (from_.retained == core::StreamId{}) earlier_cuts_ = std::exchange(cuts_, {});
}

ports::Task<void> TopicRetention::cut(stream::ExtentCut wanted) {
  const auto earlier = earlier_cuts_.find(wanted.stream);
  if (earlier == earlier_cuts_.end() || earlier->second != wanted) {
    const auto limit = [this, id = wanted.stream] {
      const stream::ViewPtr view = local_.view();
      const stream::StreamRow* row = view->find(id);
      return row == nullptr ? stream::Retention{} : stream::effective_retention(*view, *row);
    };
    const auto start = co_await find_cut_offset(local_, wanted);
    if (!start && start.error().code == core::Errc::unavailable) has_missed_trim_ = true;
    // An operator may have raised the limit since the plan.
    if (!start || limit().max_bytes != static_cast<std::int64_t>(wanted.limit)) co_return;
    const stream::Command command = stream::TrimStream{local_.life(), wanted.stream, *start};
    const auto outcome = co_await local_.proposer().propose(command);
    if (!outcome) has_missed_trim_ = true;
    if (!outcome || !outcome->holds()) co_return;
  }
  cuts_[wanted.stream] = wanted;
}

}  // namespace drivers
