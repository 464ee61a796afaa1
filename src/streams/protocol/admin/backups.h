#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/json/fields.h"

// The messages of /admin/backups.

namespace admin {

struct RunningBackup {
  std::uint64_t backup;
  std::int64_t began_at_ms;
  std::uint64_t node;
};

struct CompletedBackup {
  std::string id;
  std::string location;
  std::int64_t began_at_ms;
  std::int64_t ended_at_ms;
  std::uint64_t streams;
  std::uint64_t bytes;
};

struct RecordedBackups {
  std::vector<RunningBackup> running{};
  std::vector<CompletedBackup> completed{};
  core::Nullable<std::int64_t> age_ms;
};

/// The clients of earlier releases send only the location.
struct BeginBackupRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  static constexpr bool kRefusesNull = true;
  std::string location;
  core::Defaulted<std::uint64_t> run{};  // Equal in all attempts of one command. 0: unknown.
  core::Defaulted<bool> allow_truncated_streams{};
  core::Defaulted<bool> skip_unrecovered_wals{};
};

/// The size of a finished cut.
struct BackupContents {
  std::uint64_t snapshot_parts = 0;
  std::uint64_t snapshot_bytes = 0;
  std::uint64_t streams = 0;  // Without deleted and internal streams.
  std::uint64_t objects = 0;
  std::uint64_t object_bytes = 0;
  core::Added<std::vector<std::uint64_t>> truncated_streams{};  // See BackupCut::is_truncated.
};

struct BackupStatus {
  std::uint64_t backup;
  core::OneOf<"cutting", "ready"> state;
  std::uint64_t node;
  std::int64_t began_at_ms;
  std::int64_t renew_within_ms;
  std::vector<std::uint64_t> pending_nodes{};
  core::Added<std::uint64_t> uploads{};                    // Grows while the cut makes progress.
  std::optional<core::Inline<BackupContents>> contents{};  // Set if the cut is ready.
};

struct SnapshotPartRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  std::uint64_t part;
};

struct ObjectRangeRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  std::uint64_t object;
  std::uint64_t position;
  std::uint64_t length;
};

/// The client's description of a backup that it has stored.
struct StoredBackup {
  static constexpr bool kIgnoresUnknownFields = true;
  std::string id;
  std::uint64_t bytes;
};

struct EndBackupRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  std::optional<StoredBackup> completed{};
  std::optional<std::vector<std::string>> damaged_objects{};
};

struct RepairScanRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  std::uint64_t object;
};

}  // namespace admin
