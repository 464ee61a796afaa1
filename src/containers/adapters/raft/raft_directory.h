#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/ports/command_log.h"
#include "containers/adapters/raft/raft_options.h"

namespace adapters {

// A member's directory, docs/internals/raft.md: the library's files, and beside them ours: `member`
// says whose it is, `state` is the command log's newest snapshot, `change` what a crash may leave
// half done, `reserve` space to start with, `lock` who uses it.

/// Makes it, whole or not at all; `fill` puts in what is there from the start. conflict: it exists.
core::Result<void> make_raft_directory(
    const RaftOptions& options, const std::function<core::Result<void>(const std::string&)>& fill);

/// not_found: there is none. conflict: it belongs to somebody else. corrupt: its `member` is
/// damaged.
core::Result<void> check_raft_directory(const RaftOptions& options);

/// What it promised is forgotten (rule Q31): `check_not_retired` refuses it from now on and says
/// `why`. An emergency may still read it.
core::Result<void> retire_raft_directory(const std::string& directory, const std::string& why);
core::Result<void> check_not_retired(const std::string& directory);

/// invalid: the file system lacks O_TMPFILE, which the library needs to store a snapshot.
core::Result<void> check_raft_file_system(const std::string& directory);

/// The index of the newest snapshot that has both of its files; 0: there is none.
core::Result<std::uint64_t> newest_snapshot_index(const std::string& directory);

core::Result<void> store_log_snapshot(const std::string& directory,
                                      const ports::LogSnapshot& snapshot);
core::Result<std::optional<ports::LogSnapshot>> load_log_snapshot(const std::string& directory);

/// What the library does to its files in several steps, so that a crash in between leaves what it
/// cannot read, or reads wrongly. Each is noted before it begins, and finished by the next start.
class LogChange {
 public:
  explicit LogChange(std::string directory) : directory_(std::move(directory)) {}

  /// All entries from `index` on are about to go.
  core::Result<void> begin_truncation(std::uint64_t index) { return begin("truncate", index); }
  /// All entries are about to make way for the snapshot as of `index`.
  core::Result<void> begin_installation(std::uint64_t index) { return begin("install", index); }
  /// It is done. corrupt: it is not, though the library did not say so.
  core::Result<void> end();

  /// Before the library reads the directory.
  core::Result<void> finish_after_crash();

 private:
  core::Result<void> begin(const char* what, std::uint64_t index);
  core::Result<void> finish_truncation(std::uint64_t index);
  core::Result<void> finish_installation(std::uint64_t index);
  core::Result<void> forget();

  std::string directory_;
};

/// Space that is taken while there is enough, so that a member can start on a full disk and what
/// frees space can be appended.
class DiskReserve {
 public:
  DiskReserve(const RaftOptions& options);

  /// Gives it up if the library would not find the space to start.
  void release_if_needed();

  /// Whether an ordinary entry may be taken: the reserve is whole, or can be made so.
  bool is_whole();

 private:
  std::uint64_t free_bytes() const;

  std::string directory_;
  std::uint64_t bytes_;
  std::uint64_t needed_;  // Free space that the library may want at any moment.
  bool is_held_ = false;
};

}  // namespace adapters
