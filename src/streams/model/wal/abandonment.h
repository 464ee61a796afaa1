#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/model/recover/wal_summary.h"
#include "streams/model/state/view.h"

// The decisions of `admin abandon-wal`. Its driver is node/wal_abandoner.h.

namespace stream {

/// The condition of a WAL that the command log needs.
struct WalLook {
  enum class State {
    whole,    // A start or a takeover can replay it.
    broken,   // All or part of it is missing, corrupt or unusable.
    in_use,   // Another process has locked the directory.
    unseen,   // Its store does not respond, or another release wrote it.
    refused,  // Its store exists and refuses access.
  };
  State state = State::unseen;
  std::string why{};  // Empty if it is whole.
};

/// The loss that an operator has to accept.
struct AbandonmentPlan {
  struct Stream {
    std::string name;
    core::Offset kept = 0;  // Records from this offset on may be lost.
  };
  cluster::LifeRow wal;
  std::map<core::StreamId, Stream> streams{};
};

/// not_found: the incarnation has no unrecovered WAL.
core::Result<AbandonmentPlan> plan_abandonment(const View& view, core::Life life);

/// The preview, as lines of text.
std::string describe(const AbandonmentPlan& plan);

/// Fails if the WAL has been recovered, or if more streams are affected than `accepted` lists.
core::Result<void> check_still_accepted(const View& view, const AbandonmentPlan& accepted);

/// Fails unless the WAL may be abandoned. `is_store_gone` is the operator's `--unreachable`.
core::Result<void> check_wal_is_lost(const cluster::LifeRow& wal, const WalLook& look,
                                     bool is_store_gone);

/// Fails if `life` is live and its node has sent a heartbeat between the two states.
core::Result<void> check_node_is_silent(const cluster::Nodes& before, const cluster::Nodes& now,
                                        core::Life life);

/// Fails if `life` is live and a running node will fence it.
core::Result<void> check_no_node_will_fence(const cluster::Nodes& before, const cluster::Nodes& now,
                                            core::Life life);

/// Why the last of `wals` cannot be replayed although it is intact: it continues records that were
/// abandoned. Empty if it can. `wals` are a node's unrecovered WALs, oldest first.
std::string why_wal_is_stranded(const View& view, const std::vector<WalSummary>& wals);

}  // namespace stream
