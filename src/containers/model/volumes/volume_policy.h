#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/time.h"
#include "containers/model/spec/service_spec.h"

namespace container {

// An operator's choices for a volume. Stored: fields and enumerators are only ever appended.

/// How a backup gets a consistent copy of a volume.
enum class BackupMethod : std::uint8_t {
  unset,     // `snapshot` on a cephfs drive. Elsewhere the operator has yet to choose.
  snapshot,  // The writers are frozen for a CephFS snapshot.
  stop,      // The users are stopped during the backup.
  command,   // A command runs in a writer's container first, and the files are read live.
  none,
};

struct BackupRule {
  BackupMethod method = BackupMethod::unset;
  Words command = {};
  std::string service = {};  // Whose container runs the command. Empty: the first writer's.
  bool operator==(const BackupRule&) const = default;
};

/// It belongs to the volume's name, so it applies to all copies and outlasts a change of the data.
struct VolumePolicy {
  BackupRule backup = {};
  core::WallMs backup_changed_ms = 0;
  /// 0: the quota was removed. None: the cluster has never set one, and leaves the storage alone.
  std::optional<std::uint64_t> quota_bytes = std::nullopt;
  bool operator==(const VolumePolicy&) const = default;
};

}  // namespace container
