#include "containers/adapters/raft/kept_log.h"

#include <limits>
#include <utility>

#include "base/adapters/files/directory_lock.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/raft_directory.h"
#include "containers/adapters/raft/raft_disk.h"
#include "containers/adapters/raft/replica/raft_applier.h"

namespace adapters {

core::Result<KeptLog> read_kept_log(const RaftOptions& options) {
  TRY_VOID(check_raft_directory(options));
  TRY(const DirectoryLock lock, DirectoryLock::take(options.directory));
  TRY_VOID(LogChange(options.directory).finish_after_crash());
  TRY(auto newest, load_log_snapshot(options.directory));
  TRY(const StoredRaftLog stored, RaftDisk::read(options.directory, options.self));
  return read_kept_log(std::move(newest), stored);
}

core::Result<KeptLog> read_kept_log(std::optional<ports::LogSnapshot> newest,
                                    const StoredRaftLog& stored) {
  AppliedLog log;
  if (newest) log.keep_snapshot(std::move(*newest));
  RaftApplier applier(log, 0, 0);
  KeptLog kept;
  if (stored.snapshot) {
    TRY_VOID(applier.restore(*stored.snapshot));
    kept.term = stored.snapshot->point.term;
  }
  std::uint64_t index = stored.first_index;
  for (const RaftEntry& entry : stored.entries) {
    kept.term = entry.term;
    if (index++ > applier.index()) TRY_VOID(applier.apply(entry));
  }
  kept.snapshot = log.snapshot();
  TRY(kept.entries, log.read(log.snapshot_index(), std::numeric_limits<std::size_t>::max()));
  return kept;
}

core::Result<void> begin_group(const RaftOptions& options, const std::string& address,
                               ports::LogSnapshot snapshot) {
  AppliedLog log;
  log.begin_after(std::move(snapshot));
  return make_raft_directory(options, [&](const std::string& directory) {
    return RaftDisk::bootstrap(directory, options.self, address, log.encode());
  });
}

}  // namespace adapters
