#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/core/ids.h"
#include "containers/adapters/raft/raft_message.h"
#include "containers/adapters/raft/replica/raft_core.h"
#include "containers/adapters/raft/replica/raft_entries.h"

namespace adapters {

// Pure functions that adjust messages on their way to and from the library. docs/internals/raft.md
// lists the library's behaviour that each one corrects.

/// The message that a leader sends for `request`. It has at most about 4 MiB of entries, and stops
/// before an uncommitted configuration in which `to` has no vote.
AppendEntries fill_append(const RaftEntries& log, std::uint64_t term, std::uint64_t committed,
                          core::NodeId to, const SendEntries& request);

/// Removes the entries that this member knows to be committed. The library would append again
/// those that it has compacted away, and would lower its commit index.
AppendEntries without_committed(const RaftEntries& log, std::uint64_t committed,
                                AppendEntries append);

/// Splits a message so that a configuration is always the first entry of its part. The library
/// records a configuration under the index of the message's first new entry.
std::vector<AppendEntries> split_at_configurations(AppendEntries append);

/// Drops a late rejection of entries that the member has acknowledged since, and keeps the others
/// from moving the library's next index below `match_index`.
std::optional<AppendResult> without_stale_rejection(AppendResult result, std::uint64_t match_index);

/// Raft's rule for granting a vote, without the library's check that this member is a voter.
bool deserves_vote(const RaftEntries& log, RaftVote vote, core::NodeId candidate,
                   const VoteRequest& request);

}  // namespace adapters
