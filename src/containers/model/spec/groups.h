#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"
#include "containers/model/volumes/storage.h"

namespace container {

// The containers of a stack that need one kernel. They are placed, moved and failed over together.
// See docs/internals/decisions/0054-failover-groups.md.

/// Ends each message that suggests `shared_writers`.
inline constexpr const char* kSharedWritersRisk =
    "Writers on different nodes corrupt SQLite databases, and share no sockets or inotify events";

struct Group {
  /// For each service, whether all its replicas belong to the group. Otherwise only the first does.
  std::map<std::string, bool> services;
  /// The volumes and paths on drives that members write to without `shared_writers`. Empty without
  /// StackBehavior::groups_by_path.
  std::set<Storage> drive_paths = {};

  bool contains(const InstanceKey& instance) const;
};

/// The group of `service`, which is alone if it is global. Services are in one group if they share
/// a single-node network, a network namespace or a local volume. With
/// StackBehavior::groups_by_path, so are the users of a drive path or a host path that one writes.
Group group_of(const StackSpec& stack, const std::string& service);

/// The instances that must run on one node with `instance`, itself included, in order.
std::vector<InstanceKey> beside(const StackSpec& stack, const InstanceKey& instance);

/// Whether the service's instances cannot all run on one node.
bool needs_several_nodes(const ServiceSpec& service);

/// Whether the service belongs on the node of its stack's local data: it has such data, or it or a
/// service that watches it through Docker's socket works only within one host. This is only the
/// scheduler's first choice, and false without StackBehavior::prefers_one_node.
bool is_host_bound(const StackSpec& stack, const ServiceSpec& service);

}  // namespace container
