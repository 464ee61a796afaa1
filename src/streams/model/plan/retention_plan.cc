#include "streams/model/plan/retention_plan.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>

#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/cleaner/minimum_lag.h"
#include "streams/model/topic.h"

namespace stream {
namespace {

constexpr core::WallMs kAgesOfRetention = 16;
constexpr core::WallMs kAtMostEachMs = 1'000;

// An upload takes what is there once its object is reserved, which may be a while after.
constexpr core::WallMs kTakenWithinMs = 10 * 60 * 1'000;

/// The end of the records that were appended by `limit`, as far as the log knows.
core::Offset old_until(const View& view, const StreamRow& row, core::WallMs limit) {
  core::Offset end = appended_until(row, limit);
  // Records from before anybody noted ages are no younger than the object that they are in. One
  // that was merged is younger than they are: then they are kept longer.
  for (const Extent& extent : row.extents) {
    const ObjectRow* object = view.objects.find(extent.object);
    const bool is_old = object != nullptr && object->reserved_ms <= limit - kTakenWithinMs;
    if (is_old) end = std::max(end, extent.end);
  }
  return end;
}

/// The end of the extents without which there are still so many bytes.
core::Offset surplus_until(const StreamRow& row, std::uint64_t keep_bytes) {
  std::uint64_t bytes = 0;
  for (auto extent = row.extents.rbegin(); extent != row.extents.rend(); ++extent) {
    if (bytes >= keep_bytes) return extent->end;
    bytes += extent->bytes;
  }
  return 0;
}

}  // namespace

core::Offset kept_from(const View& view, const StreamRow& row, const TopicRules& rules,
                       core::WallMs now) {
  core::Offset start = row.start;
  if (rules.keep_ms) start = std::max(start, old_until(view, row, now - *rules.keep_ms));
  if (rules.keep_bytes) start = std::max(start, surplus_until(row, *rules.keep_bytes));
  return std::min(start, row.end);
}

bool wants_age(const StreamRow& row, const TopicRules& rules, core::WallMs now) {
  if (!rules.keep_ms) return false;
  if (!row.ages) return row.end > row.start;
  const StreamAge& newest = row.ages->back();
  const core::WallMs pause = std::max(*rules.keep_ms / kAgesOfRetention, kAtMostEachMs);
  return row.end > std::max(newest.end, row.start) && now - newest.at_ms >= pause;
}

RetentionPlan plan_retention(const View& view, core::Life owner, RetentionPlace from,
                             std::size_t most, core::WallMs now) {
  RetentionPlan plan;
  std::size_t looked = 0;
  for (auto topic = view.topics.from(from.topic); topic != std::default_sentinel; ++topic) {
    const core::StreamId id = (*topic).key;
    const StreamRow& first = *view.find(id);
    const TopicRules rules = rules_of(&*first.topic);
    const std::optional<std::string> name = topic_of(view, first);
    const core::WallMs min_lag_ms = rules.needs_keys ? cleaner_rules(*first.topic).min_lag_ms : 0;
    const bool forgets = name && (rules.keep_ms || rules.keep_bytes || min_lag_ms > 0);
    for (std::int32_t index = id == from.topic ? from.partition : 0;; ++index) {
      if (looked++ == most) {
        plan.next = {id, index};
        return plan;
      }
      if (!forgets) break;
      const Partition one = partition_of(view, *name, index);
      if (one.row == nullptr) break;
      if (one.row->owner != owner) continue;
      const core::Offset start = kept_from(view, *one.row, rules, now);
      if (start > one.row->start) plan.trims.push_back({one.id, start});
      if (wants_age(*one.row, rules, now) ||
          needs_append_time(*one.row, min_lag_ms, rules.keep_ms.has_value(), now)) {
        plan.undated.push_back(one.id);
      }
    }
  }
  return plan;
}

}  // namespace stream
