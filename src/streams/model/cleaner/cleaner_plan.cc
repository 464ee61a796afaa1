#include "streams/model/cleaner/cleaner_plan.h"

#include <algorithm>
#include <vector>

#include "base/core/future_time.h"
#include "streams/model/cleaner/minimum_lag.h"
#include "streams/model/topic.h"

namespace stream {
namespace {

// A tombstone outlives delete.retention.ms by at most this fraction, before a pass is due for it.
constexpr core::WallMs kPassesPerRetention = 16;
// A pass reads the whole partition, so expired tombstones alone start one only this often.
constexpr core::WallMs kExpiryPauseMs = core::WallMs{60} * 60 * 1'000;

/// After a fork is deleted, the records that it inherited are dirty and may share keys with any
/// later ones. The earlier passes then count for nothing.
CleanerProgress valid_progress(const CleanerProgress& progress, core::Offset floor) {
  if (floor >= progress.floor) return progress;
  return {.dirty_since_ms = progress.dirty_since_ms};
}

CleanerBacklog backlog_of(const StreamRow& row, const CleanerProgress& progress,
                          core::Offset floor) {
  std::uint64_t total = 0;
  std::uint64_t surely_clean = 0;
  std::uint64_t maybe_clean = 0;
  for (const Extent& extent : row.extents) {
    if (extent.end <= floor) continue;
    total += extent.bytes;
    if (extent.end <= progress.end) surely_clean += extent.bytes;
    if (extent.base < progress.end) maybe_clean += extent.bytes;
  }
  const std::uint64_t clean = std::clamp(progress.bytes, surely_clean, maybe_clean);
  return {.clean_bytes = clean, .dirty_bytes = total - clean};
}

/// A time from a wrong clock must not postpone compaction until that date.
core::WallMs zero_if_future(core::WallMs stored_ms, core::WallMs now) {
  return core::is_from_the_future(stored_ms, now) ? 0 : stored_ms;
}

core::Offset expired_end_of(const std::vector<CleanerPass>& passes, core::WallMs cutoff_ms) {
  core::Offset end = 0;
  for (const CleanerPass& pass : passes) {
    if (pass.at_ms <= cutoff_ms) end = std::max(end, pass.end);
  }
  return end;
}

bool has_expired_tombstones(const CleanerPlan& plan, const CleanerProgress& progress) {
  if (!progress.first_expirable || *progress.first_expirable >= plan.expired_end) return false;
  const core::WallMs pause = std::min(plan.rules.delete_retention_ms, kExpiryPauseMs);
  return plan.now_ms - progress.passes.back().at_ms >= pause;
}

/// Dropping a pass attributes its records to a later one, which only delays their expiry.
void add_pass(std::vector<CleanerPass>& passes, CleanerPass pass, core::WallMs retention_ms) {
  std::erase_if(passes, [&pass](const CleanerPass& one) {
    return core::is_from_the_future(one.at_ms, pass.at_ms);
  });
  const core::Offset expired = expired_end_of(passes, pass.at_ms - retention_ms);
  const auto is_needed = [expired](const CleanerPass& one) { return one.end >= expired; };
  passes.erase(passes.begin(), std::find_if(passes.begin(), passes.end(), is_needed));
  const std::size_t count = passes.size();
  if (count >= 2) {
    const CleanerPass& before = passes[count - 2];
    const bool is_close = pass.at_ms - before.at_ms <= retention_ms / kPassesPerRetention;
    const bool adds_nothing = before.end == passes.back().end;
    if (is_close || adds_nothing || count >= kMaxCleanerPasses) passes.pop_back();
  }
  passes.push_back(pass);
}

bool is_worth_cleaning(const CleanerPlan& plan, std::uint64_t dirty_bytes) {
  const auto dirty = static_cast<double>(dirty_bytes);
  const double total = dirty + static_cast<double>(plan.backlog.clean_bytes);
  return plan.is_forced || dirty > plan.rules.min_dirty_ratio * total;
}

}  // namespace

CleanerBacklog cleaner_backlog(const View& view, core::StreamId id) {
  const StreamRow& row = *view.find(id);
  const core::Offset floor = fork_floor(view, id);
  return backlog_of(row, valid_progress(cleaner_row(row).progress, floor), floor);
}

std::optional<CleanerPlan> plan_cleaning(const View& view, core::StreamId id,
                                         const core::PlausibleTime& time,
                                         core::Offset unreadable_end) {
  if (compaction_of(view, id) != Compaction::on) return std::nullopt;
  const StreamRow& row = *view.find(id);
  const core::WallMs now = time.date_ms();
  CleanerPlan plan{.stream = id,
                   .rules = cleaner_rules(*settings_of(view, *topic_of(view, row))),
                   .seen = cleaner_row(row),
                   .now_ms = now,
                   .first = row.kept,
                   .floor = std::max(fork_floor(view, id), unreadable_end),
                   .end = row.end};
  const CleanerProgress progress = valid_progress(plan.seen.progress, plan.floor);
  const core::Offset stored_from = row.extents.empty() ? row.end : row.extents.front().base;
  plan.from = std::min(std::max(plan.floor, stored_from), row.end);
  plan.dirty_from = std::max(plan.from, progress.end);
  plan.expired_end =
      expired_end_of(progress.passes, time.cutoff_ms(plan.rules.delete_retention_ms));
  if (unreadable_end > 0) plan.expired_end = 0;
  plan.lag_cutoff_ms = time.cutoff_ms(plan.rules.min_lag_ms);
  // Trimmed records have lost their ages, and no consumer can read them.
  plan.aged_end = std::max(row.start, appended_until(row, plan.lag_cutoff_ms));
  plan.backlog = backlog_of(row, progress, plan.floor);
  for (const Extent& extent : row.extents) {
    if (extent.end > plan.from) plan.largest_extent = std::max(plan.largest_extent, extent.bytes);
  }

  const bool is_dirty = plan.dirty_from < row.end;
  const core::WallMs waited = now - std::max(zero_if_future(progress.dirty_since_ms, now),
                                             zero_if_future(row.created_ms, now));
  const bool is_requested = plan.seen.request != core::Index{};
  plan.may_expire =
      plan.expired_end > plan.from && (is_requested || has_expired_tombstones(plan, progress));
  // Only another pass replaces a date in the future, which would keep the tombstones until then.
  if (progress.first_expirable && unreadable_end == 0 && !progress.passes.empty()) {
    const core::WallMs last_ms = progress.passes.back().at_ms;
    plan.may_expire = plan.may_expire || time.corrected(last_ms) != last_ms;
  }
  plan.is_forced = is_requested || plan.may_expire || (is_dirty && waited >= plan.rules.max_lag_ms);
  const bool has_full_segment =
      waited >= plan.rules.segment_ms || plan.backlog.dirty_bytes >= plan.rules.segment_bytes;
  plan.is_due = plan.is_forced ||
                (is_dirty && has_full_segment && is_worth_cleaning(plan, plan.backlog.dirty_bytes));
  return plan;
}

bool has_work(const CleanerPlan& plan, core::Offset end, std::uint64_t dirty_bytes) {
  return plan.may_expire || (end > plan.dirty_from && is_worth_cleaning(plan, dirty_bytes));
}

FinishCleaning finish_request(const CleanerPlan& plan) {
  return {.life = {},
          .stream = plan.stream,
          .revision = plan.seen.revision,
          .seen = plan.seen.progress,
          .progress = plan.seen.progress,
          .request = plan.seen.request};
}

FinishCleaning finish_cleaning(const CleanerPlan& plan, const PassResult& result,
                               const core::PlausibleTime& time) {
  const core::WallMs now = time.date_ms();
  CleanerProgress progress = valid_progress(plan.seen.progress, plan.floor);
  progress.floor = plan.floor;
  progress.end = result.end;
  progress.bytes = result.bytes;
  progress.first_expirable = result.first_expirable;
  add_pass(progress.passes, {.at_ms = now, .end = result.end}, plan.rules.delete_retention_ms);
  if (!result.is_partial) {
    // The pass left the records alone that min.compaction.lag.ms protects.
    const core::WallMs lag = result.end < plan.end ? plan.rules.min_lag_ms : 0;
    progress.dirty_since_ms =
        std::max(zero_if_future(progress.dirty_since_ms, now), plan.now_ms - lag);
  }
  return {.life = {},
          .stream = plan.stream,
          .revision = plan.seen.revision,
          .seen = plan.seen.progress,
          .progress = progress,
          .request = result.is_partial ? core::Index{} : plan.seen.request};
}

}  // namespace stream
