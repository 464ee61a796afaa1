#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "containers/model/state/state.h"
#include "containers/model/volumes/volume_table.h"

namespace container {

// Derives from the volume table where an instance may be placed, and when it may start.

/// Whether a directory of its node pins the service. Those have no rows.
bool has_host_data(const ServiceSpec& service);

/// The volumes of an instance of a deployed service. Empty below kVolumeRows.
std::vector<VolumeUse> volumes_of(const State& state, const InstanceKey& instance);

/// The instance's mounts of drives, including its anonymous and image volumes there. They have only
/// the storage, the target and the mode.
std::vector<Mount> drive_mounts_of(const State& state, const InstanceKey& instance);

/// The service with the mounts that the instance's container gets.
ServiceSpec instance_spec(const State& state, const InstanceKey& instance);

/// The copy of a volume that a container on `node` would mount.
VolumeKey copy_on(const State& state, const std::string& name, const Storage& storage,
                  const std::string& node);

/// Returns 0 if no member has that name.
core::NodeId member_named(const State& state, const std::string& name);

/// Whether the service's constraints allow the node. True for a name that no member has.
bool allows_node(const State& state, const ServiceSpec& service, const std::string& node);

/// The copies with the best claim to hold the instance's data: the one that it is assigned to, or
/// else those of the same replica number in another service. Empty: it may get a new copy.
std::vector<VolumeKey> copies_for(const State& state, const InstanceKey& instance,
                                  const ServiceSpec& service, const std::string& name);

/// Data that keeps an instance on a node.
struct DataPin {
  VolumeKey volume;     // Without a name for host paths, and below kVolumeRows.
  core::NodeId node{};  // Not a member's if the node was removed.
  /// The instance starts with empty storage on another node after a failover, drain or move.
  bool may_fail_over = false;
};

std::vector<DataPin> data_pins(const State& state, const InstanceKey& instance);

/// Whether the pin is that of an image volume that a container has mounted.
bool has_image_data(const State& state, const DataPin& pin);

/// The pins that keep the instance from running on `node`.
std::vector<DataPin> pins_against(const State& state, const InstanceKey& instance,
                                  core::NodeId node);

/// Whether the copy is a Docker volume with a driver, which keeps all its users on its node.
bool is_driver_volume(const State& state, const VolumeKey& key);

/// Such a volume that keeps the instance from running on `node`. It cannot be left behind.
std::optional<VolumeKey> find_driver_pin(const State& state, const InstanceKey& instance,
                                         core::NodeId node);

/// A one-off run has a stack of its own, but its volumes belong to the service's stack.
std::string owning_stack(const State& state, const std::string& stack);

/// Whether an operator has stopped the service or its stack.
bool is_stopped(const StackRow& stack, const std::string& service);

/// Whether the instance would run if its service were not stopped.
bool is_stopped(const State& state, const InstanceKey& key, const InstanceRow& row);

/// Why the instance must not be placed on any node at present; empty: it may be placed.
std::string find_hold(const State& state, const InstanceKey& instance);

/// Why the container of a placed run must not be created yet; empty: its volumes are ready.
std::string find_volume_obstacle(const State& state, const Run& run);

/// A local image volume of the instance whose path lies inside another of its volumes, so that the
/// outer one lacks those files.
struct NestedVolume {
  VolumeUse inner;
  VolumeUse outer;
};

std::vector<NestedVolume> nested_volumes(const State& state, const InstanceKey& instance);

/// Ends a message about a lost copy with the flag that selects another one; empty: there is none.
std::string other_copy_choice(const State& state, const VolumeKey& lost);

/// The deployed instances that use this copy or would at their next start, including those that are
/// scaled away. A global service has slot 0.
std::vector<InstanceKey> current_users(const State& state, const VolumeKey& key);

}  // namespace container
