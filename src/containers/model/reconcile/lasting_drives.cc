#include "containers/model/reconcile/lasting_drives.h"

#include <algorithm>
#include <chrono>

#include "base/core/encoding/duration.h"

namespace container {
namespace {

/// A node notices a stall within this time: 2 s between probes, and 3 s for a probe.
constexpr core::Time kStallNoticed = std::chrono::seconds(5);
/// Healthy clients can resume this far apart even after a short common stall. It is the longest
/// reconnection backoff of a Ceph client with default settings.
constexpr core::Time kResumeSpread = std::chrono::seconds(15);

}  // namespace

void LastingDrives::look(const std::map<std::string, Drive>& usable, const DriveStatuses& statuses,
                         core::Time now) {
  for (const auto& [name, drive] : usable) rows_[name] = {.drive = drive, .seen = now};
  for (const auto& [name, status] : statuses) {
    if (status.responds() || !status.silent_ms || rows_.contains(name)) continue;
    rows_[name] = {.drive = {status.is_replicated, status.id, status.client},
                   .seen = now - core::from_ms(*status.silent_ms)};
  }
  for (auto& [name, row] : rows_) {
    if (usable.contains(name) || row.known_local) continue;
    const auto status = statuses.find(name);
    row.hangs = status != statuses.end() && status->second.state == DriveState::hung;
    if (!row.hangs || !row.drive.is_replicated) row.known_local = now;
  }
}

bool LastingDrives::needs_witnesses() const {
  return std::ranges::any_of(
      rows_, [](const auto& one) { return one.second.hangs && !one.second.known_local; });
}

void LastingDrives::witness(core::NodeId peer, const DriveStatuses& statuses, core::Time now) {
  for (auto& [name, row] : rows_) {
    if (!row.hangs || row.known_local) continue;
    const auto there = statuses.find(name);
    row.was_common |= there != statuses.end() && there->second.state == DriveState::hung;
    if (there == statuses.end() || !there->second.responds() || there->second.id != row.drive.id) {
      row.witnesses.erase(peer);
      continue;
    }
    const core::Time since = row.witnesses.try_emplace(peer, now).first->second;
    // Clients back off during a common stall: the longer it was, the further apart they resume.
    const core::Time common_stall = since - row.seen;
    const core::Time minimum = row.was_common ? kResumeSpread : kStallNoticed;
    if (now - since >= std::max(minimum, common_stall / 2)) row.known_local = now;
  }
}

std::map<std::string, Drive> LastingDrives::within(DriveTimeouts timeouts, core::Time now) const {
  std::map<std::string, Drive> drives;
  for (const auto& [name, row] : rows_) {
    if (now <= lost_at(name, timeouts)) drives.emplace(name, row.drive);
  }
  return drives;
}

core::Time LastingDrives::lost_at(const std::string& name, DriveTimeouts timeouts) const {
  const auto found = rows_.find(name);
  if (found == rows_.end()) return began_ + timeouts.local;
  const Row& row = found->second;
  const core::Time latest = row.seen + timeouts.stall;
  return std::clamp(row.known_local.value_or(latest), row.seen + timeouts.local, latest);
}

}  // namespace container
