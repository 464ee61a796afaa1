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

/// The limits of a group that writes to a drive: its instances, and those times its drive paths.
inline constexpr std::size_t kMaxGroupMembers = 500;
inline constexpr std::size_t kMaxGroupClaims = 10'000;

struct Group {
  /// For each service, whether all its replicas belong to the group. Otherwise only the first does.
  std::map<std::string, bool> services;
  /// The volumes and paths on drives that members write to without `shared_writers`. Empty without
  /// StackBehavior::groups_by_path.
  std::set<Storage> drive_paths = {};

  bool contains(const InstanceKey& instance) const;
  bool operator==(const Group&) const = default;
};

/// The groups of all services of a stack.
struct StackGroups {
  std::vector<Group> all;
  std::map<std::string, std::size_t> positions;  // In `all`, by service.

  const Group& of(const std::string& service) const { return all.at(positions.at(service)); }
  bool operator==(const StackGroups&) const = default;
};

/// The group of `service`, which is alone if it is global. Services are in one group if they share
/// a single-node network, a network namespace or a local volume. With
/// StackBehavior::groups_by_path, so are the users of a drive path or a host path that one writes.
Group group_of(const StackSpec& stack, const std::string& service);

/// group_of() for every service, at about the cost of one call.
StackGroups groups_of(const StackSpec& stack);

/// The instances of a group of the stack `name`, in order.
std::vector<InstanceKey> members_of(const Group& group, const std::string& name,
                                    const StackSpec& stack);

/// Whether the service's instances cannot all run on one node.
bool needs_several_nodes(const ServiceSpec& service);

/// Whether the service belongs on the node of its stack's local data: it has such data, or it or a
/// service that watches it through Docker's socket works only within one host. This is only the
/// scheduler's first choice, and false without StackBehavior::prefers_one_node.
bool is_host_bound(const StackSpec& stack, const ServiceSpec& service);

}  // namespace container
