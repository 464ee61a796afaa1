#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "base/cluster/nodes.h"
#include "base/core/ids.h"
#include "base/core/time.h"

namespace stream {

/// Decides whether a stalled WAL is this node's own problem or an outage of the shared store.
///
/// One heartbeat that reports a working WAL is not enough evidence. It may predate the outage, or
/// its sender's retry may merely have come first when the store returned. So another node must
/// report a working WAL in consecutive heartbeats, all sent after this node reported its stall.
class WalStallTracker {
 public:
  /// How long a pending write may need to succeed after its store has returned: the timeout of an
  /// S3 request (15 s) plus the pauses between retries.
  static constexpr core::Time kRetryAllowance = std::chrono::seconds(20);

  WalStallTracker(core::Life self, core::Time node_timeout)
      : self_(self), node_timeout_(node_timeout) {}

  /// Takes in the current state and returns true if this node should give up its streams. `stuck`
  /// is the age of its oldest pending write. Call it at regular, short intervals.
  bool observe(const cluster::Nodes& nodes, core::Time stuck, core::Time now);

 private:
  /// The heartbeats of another node during the current stall.
  struct Peer {
    core::Epoch epoch{};
    core::Beats beats = 0;
    std::optional<core::Time> working_since{};  // First of its consecutive good heartbeats.
    core::Time last_heartbeat{};
    bool was_affected = false;  // It stalled too, or started during the stall.
  };

  void update(Peer& peer, const cluster::NodeRow& row, core::Time now) const;
  bool has_proven_wal(const Peer& peer) const;

  core::Life self_;
  core::Time node_timeout_;
  bool is_stalled_ = false;
  std::map<core::NodeId, Peer> peers_;
};

}  // namespace stream
