#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/command_log.h"
#include "containers/adapters/raft/raft_options.h"
#include "containers/adapters/raft/replica/raft_storage.h"

namespace adapters {

// For a cluster that lost the majority of its voters (rule Q48): what one member has, and a new
// group that goes on from there. Of directories that no process uses; both block.

/// All that a member has of the command log.
struct KeptLog {
  std::optional<ports::LogSnapshot> snapshot;
  /// All entries behind it, also the newest, of which only the others knew whether they had them:
  /// what was acknowledged is among them if this member ever had it.
  std::vector<ports::LogEntry> entries;
  std::uint64_t term = 0;  // Raft's, of the newest one.
};

/// not_found, conflict, corrupt: as RaftLog::open.
core::Result<KeptLog> read_kept_log(const RaftOptions& options);

/// The same of whatever disk. `newest` is the command log's own snapshot.
core::Result<KeptLog> read_kept_log(std::optional<ports::LogSnapshot> newest,
                                    const StoredRaftLog& stored);

/// Makes the directory of a new group with this member alone, which votes. Its command log begins
/// behind `snapshot`. Whole or not at all. conflict: there is one already.
core::Result<void> begin_group(const RaftOptions& options, const std::string& address,
                               ports::LogSnapshot snapshot);

}  // namespace adapters
