#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"

namespace stream {

// The command log's part in an online backup. All of it needs kBackups.

// These limits are part of the command log's meaning: they can only be raised, with a format level.
inline constexpr std::size_t kMaxRunningBackups = 8;     // Each pins a view on its coordinator.
inline constexpr std::size_t kMaxCompletedBackups = 20;  // Every copy of the view has them.
inline constexpr std::size_t kMaxBackupIdBytes = 128;
inline constexpr std::size_t kMaxBackupTextBytes = 1024;  // Of a location or a failure reason.
inline constexpr std::size_t kMaxBackupCorruptStreams = 65'536;  // In one node's report.

/// A backup in progress. Objects that were in use at its start are not deleted.
struct RunningBackup {
  core::Life coordinator;  // The backup ends with this incarnation.
  core::WallMs began_ms = 0;
  std::vector<core::Life> pending{};  // Incarnations that have not reported their cut.
  core::ObjectId next_object{};       // Once none is pending: the backup needs only lower IDs.
  bool operator==(const RunningBackup&) const = default;
};

struct CompletedBackup {
  std::string id;
  std::string location;  // Without credentials.
  core::WallMs began_ms = 0;
  core::WallMs ended_ms = 0;
  std::uint64_t streams = 0;
  std::uint64_t bytes = 0;
  bool operator==(const CompletedBackup&) const = default;
};

struct BackupState {
  std::map<core::Index, RunningBackup> running;  // By the index of BeginBackup.
  std::vector<CompletedBackup> completed;        // The newest ones, oldest first.
  bool operator==(const BackupState&) const = default;
};

/// Starts a backup of the state at this entry. outcome.value: the entry's index.
/// changed_since: see why_backup_must_wait in backup_rules.h.
struct BeginBackup {
  core::Life life;
  core::WallMs at_ms = 0;
  /// Ended incarnations whose WALs the backup does not wait for. Since kPartialBackups.
  std::vector<core::Life> skipped{};
  static constexpr std::size_t kFieldsAtFirst = 2;
  bool operator==(const BeginBackup&) const = default;
};

/// The node has committed exactly the records that were durable when it applied BeginBackup.
struct ReportBackupCut {
  core::Life life;
  core::Index backup{};
  std::string failure{};  // If not empty: why the node cannot do that. The backup ends.
  /// Streams whose commits end before corrupt WAL records. Since kPartialBackups.
  std::vector<core::StreamId> corrupt{};
  static constexpr std::size_t kFieldsAtFirst = 3;
  bool operator==(const ReportBackupCut&) const = default;
};

/// Only the coordinator ends a backup. redundant: the backup is not running.
struct EndBackup {
  core::Life life;
  core::Index backup{};
  std::optional<CompletedBackup> completed{};  // None: the backup was given up.
  bool operator==(const EndBackup&) const = default;
};

}  // namespace stream
