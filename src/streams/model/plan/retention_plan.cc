#include "streams/model/plan/retention_plan.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>

#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/cleaner/minimum_lag.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/model/topic.h"

namespace stream {
namespace {

constexpr core::WallMs kAgesOfRetention = 16;
constexpr core::WallMs kAtMostEachMs = 1'000;

/// The end of the records that are `age_ms` old, as far as the log knows.
core::Offset old_until(const View& view, const StreamRow& row, core::WallMs age_ms,
                       const core::PlausibleTime& now) {
  core::Offset end = appended_until(row, now.cutoff_ms(age_ms));
  // Records from before anybody noted ages are no younger than the object that they are in. One
  // that was merged is younger than they are: then they are kept longer.
  for (const Extent& extent : row.extents) {
    const ObjectRow* object = view.objects.find(extent.object);
    const bool is_old =
        object != nullptr && now.has_aged(object->reserved_ms + kTakenWithinMs, age_ms);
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

/// Returns `amount * part / whole` without an overflow.
std::uint64_t share_of(std::uint64_t amount, std::uint64_t part, std::uint64_t whole) {
  const double fraction = static_cast<double>(part) / static_cast<double>(whole);
  return part >= whole ? amount
                       : static_cast<std::uint64_t>(fraction * static_cast<double>(amount));
}

/// About how many bytes the extent's records from `from` on have.
std::uint64_t bytes_from(const Extent& extent, core::Offset from) {
  const core::Offset first = std::clamp(from, extent.base, extent.end);
  return share_of(extent.bytes, extent.end - first, extent.end - extent.base);
}

/// None: the records from `start` on exceed `keep_bytes` by too little for a cut.
std::optional<ExtentCut> find_cut(core::StreamId id, const StreamRow& row, core::Offset start,
                                  std::uint64_t keep_bytes) {
  constexpr std::uint64_t kToleratedFraction = 4;
  std::uint64_t missing = keep_bytes;
  for (auto extent = row.extents.rbegin(); extent != row.extents.rend() && missing > 0; ++extent) {
    if (extent->bytes < missing) {
      missing -= extent->bytes;
      continue;
    }
    if (bytes_from(*extent, start) <= missing + keep_bytes / kToleratedFraction) break;
    return ExtentCut{id, *extent, missing, keep_bytes};
  }
  return std::nullopt;
}

/// Returns the offset at which the stream is to begin.
core::Offset plan_stream(RetentionPlan& plan, const View& view, const Partition& one,
                         const TopicRules& rules, core::WallMs min_lag_ms,
                         const core::PlausibleTime& now, RetentionMemory& memory) {
  core::Offset start = kept_from(view, *one.row, rules, now);
  if (rules.keep_ms) {
    start = std::min(start, memory.misdated_from(view, one.id, *one.row, *rules.keep_ms, now));
    start = std::max({start, memory.observed_until(one.id, *one.row, *rules.keep_ms, now),
                      kept_from(view, *one.row, {.keep_bytes = rules.keep_bytes}, now)});
  }
  if (start > one.row->start) plan.trims.push_back({one.id, start});
  // Dates must ascend, so one from a clock that is ahead would block all later ones.
  if (!now.is_exact()) return start;
  if (wants_age(*one.row, rules, now) ||
      needs_append_time(*one.row, min_lag_ms, rules.keep_ms.has_value(), now.date_ms())) {
    plan.undated.push_back(one.id);
  }
  return start;
}

/// Returns the next stream to look at.
core::StreamId plan_retained(RetentionPlan& plan, const View& view, core::Life owner,
                             core::StreamId from, std::size_t most, const core::PlausibleTime& now,
                             RetentionMemory& memory) {
  for (auto at = view.retained.from(from); at != std::default_sentinel; ++at) {
    const core::StreamId id = (*at).key;
    if (most-- == 0) return id;
    const StreamRow& row = *view.find(id);
    if (row.owner != owner) continue;
    const TopicSettings* topic = topic_settings_of(view, row);
    const TopicRules rules = rules_with_retention(topic, *row.retention);
    const core::WallMs min_lag_ms = rules.needs_keys ? cleaner_rules(*topic).min_lag_ms : 0;
    const core::Offset start = plan_stream(plan, view, {id, &row}, rules, min_lag_ms, now, memory);
    if (!rules.keep_bytes) continue;
    if (const auto cut = find_cut(id, row, start, *rules.keep_bytes)) plan.cuts.push_back(*cut);
  }
  return {};
}

}  // namespace

core::Offset kept_from(const View& view, const StreamRow& row, const TopicRules& rules,
                       const core::PlausibleTime& now) {
  core::Offset start = row.start;
  if (rules.keep_ms) start = std::max(start, old_until(view, row, *rules.keep_ms, now));
  if (rules.keep_bytes) start = std::max(start, surplus_until(row, *rules.keep_bytes));
  return std::min(start, row.end);
}

bool wants_age(const StreamRow& row, const TopicRules& rules, const core::PlausibleTime& now) {
  if (!rules.keep_ms) return false;
  if (!row.ages) return row.end > row.start;
  const StreamAge& newest = row.ages->back();
  const core::WallMs pause = std::max(*rules.keep_ms / kAgesOfRetention, kAtMostEachMs);
  return row.end > std::max(newest.end, row.start) && now.date_ms() - newest.at_ms >= pause;
}

RetentionPlan plan_retention(const View& view, core::Life owner, RetentionPlace from,
                             std::size_t most, const core::PlausibleTime& now,
                             RetentionMemory& memory) {
  RetentionPlan plan;
  plan.next.retained = plan_retained(plan, view, owner, from.retained, most, now, memory);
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
        plan.next = {id, index, plan.next.retained};
        return plan;
      }
      if (!forgets) break;
      const Partition one = partition_of(view, *name, index);
      if (one.row == nullptr) break;
      if (one.row->owner != owner || one.row->retention) continue;
      plan_stream(plan, view, one, rules, min_lag_ms, now, memory);
    }
  }
  return plan;
}

core::Result<core::Offset> start_of_newest(std::string_view batches, std::uint64_t keep_bytes) {
  for (;;) {
    TRY(const BatchHeader header, peek_batch(batches));
    batches.remove_prefix(header.size);
    if (batches.empty() || batches.size() < keep_bytes) return header.base;
  }
}

RetentionEffect estimate_retention(const View& view, const StreamRow& row,
                                   const StreamRetention& retention,
                                   const core::PlausibleTime& now) {
  const TopicRules rules = rules_with_retention(topic_settings_of(view, row), retention);
  core::Offset start = kept_from(view, row, rules, now);
  if (const auto cut =
          rules.keep_bytes ? find_cut({}, row, start, *rules.keep_bytes) : std::nullopt) {
    const Extent& extent = cut->extent;
    const std::uint64_t kept = share_of(extent.end - extent.base, cut->keep_bytes, extent.bytes);
    start = std::max(start, extent.end - std::max<std::uint64_t>(kept, 1));
  }
  RetentionEffect effect{.records = start - row.start};
  for (const Extent& extent : row.extents) {
    effect.bytes += bytes_from(extent, row.start) - bytes_from(extent, start);
  }
  return effect;
}

std::uint64_t count_expiring(const View& view, const core::PlausibleTime& now) {
  std::uint64_t count = 0;
  for (const auto& [id, row] : view.streams) {
    if (row.deleted) continue;
    const TopicRules rules = rules_with_retention(topic_settings_of(view, row), retention_of(row));
    const bool has_expired = row.config.expires_at_ms && now.has_passed(*row.config.expires_at_ms);
    count += has_expired || kept_from(view, row, rules, now) > row.start ? 1 : 0;
  }
  return count;
}

}  // namespace stream
