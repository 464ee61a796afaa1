#include "containers/model/drives/pending_stops.h"

#include <algorithm>
#include <chrono>

#include "base/core/encoding/duration.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/handover/handover.h"
#include "containers/model/quorum/timing.h"
#include "containers/model/state/features.h"

namespace container {
namespace {

/// For the kill and the flush on a drive that has already been lost, where both are unlikely.
constexpr core::Time kLostDriveTimeout = std::chrono::seconds(3);
/// For a killed process to end while its drive responds. Docker's stop takes 10 s to fail.
constexpr core::Time kUnkillableTimeout = std::chrono::seconds(15);

}  // namespace

void PendingStops::look(const StopFacts& facts) {
  std::erase_if(rows_, [&](const auto& row) { return !facts.state.leaving.contains(row.first); });
  const auto stalls = [&](const Claim& claim) {
    return facts.lasting.contains(claim.drive) && !facts.responding.contains(claim.drive);
  };
  for (const auto& [run, leaving] : facts.state.leaving) {
    if (leaving.node != facts.self || leaving.claims.empty()) continue;
    const auto [row, is_new] = rows_.try_emplace(run);
    if (is_new || std::ranges::any_of(leaving.claims, stalls)) row->second.since = facts.now;
  }
}

void PendingStops::on_stopped(const Run& run, core::Time now) {
  const auto row = rows_.find(run);
  if (row != rows_.end() && !row->second.stopped) row->second.stopped = now;
}

void PendingStops::on_flushed(const std::string& drive, const FlushBatch& batch) {
  for (auto& [run, row] : rows_) {
    if (batch.runs.contains(run)) row.flushed.insert(drive);
  }
}

std::map<std::string, FlushBatch> PendingStops::due_flushes(const State& state) const {
  std::map<std::string, FlushBatch> due;
  for (const auto& [run, row] : rows_) {
    if (!row.stopped) continue;
    for (const Claim& claim : state.leaving.at(run).claims) {
      if (row.flushed.contains(claim.drive)) continue;
      due[claim.drive].runs.insert(run);
      due[claim.drive].paths.insert(claim.path);
    }
  }
  return due;
}

std::set<std::string> PendingStops::unflushed_drives(const State& state, const Run& run) const {
  const auto leaving = state.leaving.find(run);
  if (leaving == state.leaving.end()) return {};
  std::set<std::string> drives = drives_of(leaving->second.claims);
  std::erase_if(drives, [&](const auto& drive) { return rows_.at(run).flushed.contains(drive); });
  return drives;
}

bool PendingStops::may_confirm(const StopFacts& facts, const Run& run) const {
  const State& state = facts.state;
  return std::ranges::all_of(unflushed_drives(state, run), [&](const std::string& drive) {
    if (has_storage_fence(state, facts.self, drive)) return false;
    if (facts.lasting.contains(drive)) return has_timed_out(facts, run, drive, false);
    const core::Time wait = longest_afterlife(core::from_ms(state.settings.fence_timeout_ms),
                                              core::from_ms(state.leaving.at(run).grace_ms));
    return state.settings.handover == Handover::prompt || facts.now > rows_.at(run).since + wait;
  });
}

bool PendingStops::has_timed_out(const StopFacts& facts, const Run& run, const std::string& drive,
                                 bool is_unkillable) const {
  const Row& row = rows_.at(run);
  const LeavingRow& leaving = facts.state.leaving.at(run);
  // A run that has lost its drive does not wait for its dependents.
  const std::uint64_t wait_ms = facts.lasting.contains(drive) ? leaving.stop_wait_ms : 0;
  const core::Time stop_end =
      row.stopped ? std::max(row.since, *row.stopped)
                  : row.since + core::from_ms(wait_ms + leaving.stop_delay_ms + leaving.grace_ms);
  if (!facts.lasting.contains(drive)) return facts.now > stop_end + kLostDriveTimeout;
  if (is_unkillable && !row.stopped) return facts.now > stop_end + kUnkillableTimeout;
  // A large cache takes long to flush, and a node confirms stops without Docker only after the node
  // timeout. A fence would discard the cache.
  const FailoverSettings& settings = facts.state.settings;
  return facts.now > stop_end + kUnkillableTimeout +
                         core::from_ms(settings.node_timeout_ms + drive_timeout_ms_of(settings));
}

std::map<std::string, FenceCause> PendingStops::needed_fences(
    const StopFacts& facts, const std::set<Run>& unkillable) const {
  const State& state = facts.state;
  std::map<std::string, FenceCause> needed;
  if (rows_.empty() || !state.cluster.supports(feature::kStorageFencing)) return needed;
  const std::set<Writer> wanted = wanted_claims(state);
  for (const auto& [run, row] : rows_) {
    if (!find_writer(wanted, state.leaving.at(run).claims)) continue;
    for (const std::string& drive : unflushed_drives(state, run)) {
      const bool helps = mount_of(state, facts.self, drive).phase == MountPhase::active &&
                         has_storage_fence(state, facts.self, drive) &&
                         is_usable_elsewhere(state, facts.self, drive);
      if (!helps || !has_timed_out(facts, run, drive, unkillable.contains(run))) continue;
      needed.emplace(drive, row.stopped ? FenceCause::flush_timeout : FenceCause::stop_timeout);
    }
  }
  return needed;
}

}  // namespace container
