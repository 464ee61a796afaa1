#include "streams/model/plan/wal_stall_tracker.h"

#include <algorithm>
#include <utility>

#include "base/core/encoding/duration.h"
#include "streams/model/plan/failover_plan.h"

namespace stream {

bool WalStallTracker::observe(const cluster::Nodes& nodes, core::Time stuck, core::Time now) {
  // Idle nodes test their WALs only after this node's heartbeat has reported the stall.
  const cluster::NodeRow* own = nodes.find(self_.node);
  const bool is_reported = own != nullptr && is_stall(own->stuck_ms, node_timeout_);
  if (!is_reported || !is_stall(core::ms_of(stuck), node_timeout_)) {
    is_stalled_ = false;
    peers_.clear();
    return false;
  }
  const bool was_stalled = std::exchange(is_stalled_, true);
  for (const auto& [id, row] : nodes.rows) {
    if (id == self_.node) continue;
    const Peer first_seen{.epoch = row.epoch, .beats = row.beats, .was_affected = was_stalled};
    Peer& peer = peers_.try_emplace(id, first_seen).first->second;
    if (peer.epoch != row.epoch) peer = first_seen;
    update(peer, row, now);
  }
  return should_give_up(nodes, self_, stuck, node_timeout_) &&
         std::any_of(peers_.begin(), peers_.end(),
                     [this](const auto& entry) { return has_proven_wal(entry.second); });
}

void WalStallTracker::update(Peer& peer, const cluster::NodeRow& row, core::Time now) const {
  const bool is_new_heartbeat = std::exchange(peer.beats, row.beats) != row.beats;
  if (!reports_working_wal(row, node_timeout_)) {
    peer.was_affected = true;
    peer.working_since.reset();
  } else if (is_new_heartbeat) {
    if (!peer.working_since) peer.working_since = now;
    peer.last_heartbeat = now;
  }
}

bool WalStallTracker::has_proven_wal(const Peer& peer) const {
  // A stalled write still counts as working for a quarter of the timeout; the rest is a margin.
  const core::Time needed =
      peer.was_affected ? std::max(node_timeout_, kRetryAllowance) : node_timeout_ * 3 / 8;
  return peer.working_since && peer.last_heartbeat - *peer.working_since >= needed;
}

}  // namespace stream
