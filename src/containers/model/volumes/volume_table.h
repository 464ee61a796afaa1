#pragma once

#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "base/core/identity.h"
#include "containers/model/volumes/volume_row.h"

namespace container {

// Lookups and edits that need only the volume table.
//
// An address is how a stack refers to data: the name of a Docker volume, `drive:DRIVE/PATH`, or
// `INSTANCE:TARGET` for an anonymous or image volume. A volume keeps all its earlier addresses.

/// The node of a missing Docker volume that is known only from a compose file in a backup.
inline constexpr const char* kUnknownNode = "?";

std::string address_of(const Storage& storage);
std::string address_of(const InstanceKey& instance, const std::string& target);

/// Returns none unless the mount is a named volume or a path on a drive.
std::optional<Storage> storage_of(const StackSpec& stack, const std::string& stack_name,
                                  const Mount& mount);

/// The name of the volume at an address, whether or not it has a row.
std::string volume_at(const VolumeTable& table, const std::string& address);

/// The rows with this name. Retired copies have names of their own.
template <class Table>
auto copies_of(Table& table, const std::string& name) {
  return std::ranges::subrange(table.rows.lower_bound({name, ""}),
                               table.rows.lower_bound({name + '\0', ""}));
}

/// The names of the instance's anonymous and image volumes that have rows, by target.
Texts instance_volumes_of(const VolumeTable& table, const InstanceKey& instance);

/// The instances of a stack that have such volumes, whether or not the instances exist.
std::set<InstanceKey> instances_with_volumes(const VolumeTable& table, const std::string& stack);

/// The kind of a volume that is neither anonymous nor an image's.
VolumeKind kind_by_name(const std::string& name);

/// A volume as one instance mounts it.
struct VolumeUse {
  std::string name;  // Empty: an anonymous volume that has no row yet.
  Storage storage;
  VolumeKind kind = VolumeKind::named;
  std::string target;
  bool is_written = false;
  bool has_driver = false;  // The stack declares it with a driver.

  bool is_of_instance() const { return kind == VolumeKind::anonymous || kind == VolumeKind::image; }
  /// It is a Docker volume of one instance.
  bool is_local_of_instance() const { return is_of_instance() && storage.drive.empty(); }
};

/// The volumes of an instance of a service in `stack`. An image volume is included once it has a
/// row, and a read-only drive path only if it has a row or a name.
std::vector<VolumeUse> volumes_of(const VolumeTable& table, const StackSpec& stack,
                                  const InstanceKey& instance);

/// Gives `mounts` a drive mount for each of the instance's anonymous and image volumes that is on a
/// replicated drive, in place of a mount with the same target. Each replica has its own.
void add_drive_volumes(const VolumeTable& table, const StackSpec& stack,
                       const InstanceKey& instance, std::vector<Mount>& mounts);

/// Changes a mount of `stack` to the storage, and declares a Docker volume if necessary.
void point_mount_at(const Storage& storage, const std::string& stack_name, StackSpec& stack,
                    Mount& mount);

/// Gives each instance its own volume at the target of an anonymous or image volume. The service
/// must have a mount there.
void make_instance_mount(const VolumeRow& row, ServiceSpec& service);

/// Changes each mount to the storage that its volume has now. Idempotent.
void resolve_volumes(const VolumeTable& table, const std::string& stack_name, StackSpec& stack);

/// `NAME.retired-INDEX-CLUSTER` on the same node. The end of the cluster's identity is needed
/// because a restored cluster has the old one's volumes and repeats its log indexes.
VolumeKey retired_key(const VolumeKey& key, core::ClusterIdentity cluster, core::Index index);

/// Whether retired_key() has generated the name.
bool is_retired_name(const std::string& name);

/// The inverse of retired_key().
VolumeKey former_key(const VolumeKey& retired);

/// Whether an old copy of the volume still occupies `storage`.
bool is_being_retired(const VolumeTable& table, const VolumeKey& key, const Storage& storage);

/// Whether the edit applies to the state that its proposer saw.
bool is_current(const VolumeTable& table, const VolumeChanges& changes);

/// Carries out the edit as the log entry `index`. The retired rows must exist.
void edit_volumes(VolumeTable& table, const VolumeChanges& changes, core::ClusterIdentity cluster,
                  core::Index index);

/// `node a`, `drive:shared/db`, or `drive:ssd/db on node a`.
std::string location_text(const VolumeKey& key, const Storage& storage);

const char* name_of(VolumeKind kind);
const char* name_of(VolumePhase phase);

}  // namespace container
