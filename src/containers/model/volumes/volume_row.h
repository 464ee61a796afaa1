#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"
#include "containers/model/volumes/storage.h"
#include "containers/model/volumes/volume_policy.h"

namespace container {

// The cluster's record of its volumes; see docs/internals/decisions/0049-volume-rows.md.
// Stored: fields and enumerators are only ever appended.

/// One copy of a volume. A volume that replicas or a global service use has a copy on each of their
/// nodes. The node is identified by name, so that the key survives a restore and a new join.
struct VolumeKey {
  std::string name;
  std::string node = {};  // Empty on a replicated drive.
  auto operator<=>(const VolumeKey&) const = default;
};

enum class VolumeKind : std::uint8_t {
  named,
  anonymous,
  image,       // A VOLUME of the image that the compose file does not mount.
  bind,        // A writable relative bind.
  drive_path,  // The compose file names the drive and the path.
};

enum class VolumePhase : std::uint8_t {
  expected,  // No node has confirmed that the storage exists. A node may create it.
  present,
  missing,   // It had data, but it is known only from a backup or its node was removed.
  staged,    // Its data is complete in `staging`, and a node must still rename it to `storage`.
  retiring,  // Its data is still at `storage`, and a node must rename it out of the way.
  retired,   // An old copy, which no container mounts.
  deleting,  // `volume rm` has begun, so some or all of its data may be gone.
};

/// The upload from which a writable relative bind got its data.
struct VolumeSeed {
  std::string source = {};  // The path in the project.
  std::string digest = {};  // See seed_digest(); empty: unknown.
  /// The digest of the source that is to replace the data. A retired copy keeps it, if it was
  /// replaced for that reason.
  std::string wanted = {};
  bool is_modified = false;  // A comparison has found that the data differs from its upload.
  bool operator==(const VolumeSeed&) const = default;
};

struct VolumeRow {
  VolumeKind kind = VolumeKind::named;
  VolumePhase phase = VolumePhase::expected;
  Storage storage = {};    // The same for all copies of a volume.
  std::string stack = {};  // The stack that created or adopted it.
  core::Index changed{};   // The entry that last set the phase or the storage.
  /// The instances that are assigned to this copy, sorted. They need not exist any more. A global
  /// service has slot 0.
  std::vector<InstanceKey> users = {};
  std::vector<Run> writers = {};  // Placed and leaving runs that mount it writable.
  std::string target = {};        // Of an anonymous or image volume: the path in the container,
  std::string image = {};         // and the image that last used it.
  /// The row was derived from the placements of a cluster that had no volume rows.
  bool is_inferred = false;
  core::Index job{};  // Not 0: a key of State::volume_jobs. No user of the volume is placed.
  std::string staging = {};
  VolumeSeed seed = {};
  bool is_labelled = false;  // Its Docker volume had labels when a container was created.
  /// An image_of() that has no VOLUME at `target`. A service with that image and without a mount
  /// there does not use the volume.
  std::string unused_by_image = {};
  /// A stack has declared it with a driver. Other nodes may reach the same data and nothing can
  /// fence them, so no instance gets a second copy.
  bool has_driver = false;
  static constexpr std::size_t kFieldsAtFirst = 15;
  bool operator==(const VolumeRow&) const = default;

  bool is_retired() const { return phase >= VolumePhase::retiring; }
};

using VolumeRows = std::map<VolumeKey, VolumeRow>;

struct VolumeTable {
  VolumeRows rows = {};
  /// The volume's name for each address that is not itself that name. See address_of().
  Texts aliases = {};
  std::map<std::string, VolumePolicy> policies = {};  // By the volume's name.
  bool operator==(const VolumeTable&) const = default;
};

/// An atomic edit of the volume table, applied in the order of its fields.
struct VolumeChanges {
  /// The proposer's view. The edit is refused if one of its volumes has changed since, or has a
  /// job.
  core::Index seen{};
  std::vector<VolumeKey> retired = {};  // The data is kept under retired_key().
  std::vector<VolumeKey> dropped = {};  // Only the row is removed.
  VolumeRows put = {};                  // A row that exists keeps its writers.
  Texts aliases = {};                   // An empty name removes the alias.
  bool operator==(const VolumeChanges&) const = default;

  bool empty() const {
    return retired.empty() && dropped.empty() && put.empty() && aliases.empty();
  }
};

}  // namespace container
