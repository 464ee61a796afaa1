#include "containers/adapters/raft/kept_log.h"

#include <limits>
#include <utility>

#include "base/adapters/files/directory_lock.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/raft_directory.h"
#include "containers/adapters/raft/raft_disk.h"
#include "containers/adapters/raft/raft_message.h"

namespace adapters {

core::Result<KeptLog> read_kept_log(const RaftOptions& options) {
  TRY_VOID(check_raft_directory(options));
  TRY(const DirectoryLock lock, DirectoryLock::take(options.directory));
  TRY_VOID(LogChange(options.directory).finish_after_crash());
  TRY(auto newest, load_log_snapshot(options.directory));
  return read_kept_log(std::move(newest), [&options](const auto& snapshot, const auto& command) {
    return RaftDisk::read(options.directory, options.self, snapshot, command);
  });
}

core::Result<KeptLog> read_kept_log(std::optional<ports::LogSnapshot> newest,
                                    const ReadStored& read) {
  AppliedLog log;
  if (newest) log.keep_snapshot(std::move(*newest));
  const auto restore = [&log](std::string_view content) { return log.restore(content); };
  const auto apply = [&log](std::string_view command) -> core::Result<void> {
    TRY(std::vector<std::string> batch, decode_batch(command));
    log.apply(std::move(batch));
    return {};
  };
  KeptLog kept;
  TRY(kept.term, read(restore, apply));
  kept.snapshot = log.snapshot();
  TRY(kept.entries, log.read(log.snapshot_index(), std::numeric_limits<std::size_t>::max()));
  return kept;
}

core::Result<void> begin_group(const RaftOptions& options, const std::string& address,
                               ports::LogSnapshot snapshot) {
  AppliedLog log;
  log.begin_after(std::move(snapshot));
  return make_raft_directory(options, [&](const std::string& directory) {
    return RaftDisk::bootstrap_from(directory, options.self, address, log.encode());
  });
}

}  // namespace adapters
