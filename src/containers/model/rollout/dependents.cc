#include "containers/model/rollout/dependents.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "containers/model/reconcile/conditions.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_table.h"

namespace container {
namespace {

/// The data that a service mounts, as paths that end with a slash, and whether it writes to each.
std::map<std::string, bool> mounted_data(const std::string& name, const StackSpec& stack,
                                         const ServiceSpec& service) {
  std::map<std::string, bool> data;
  for (const Mount& mount : service.mounts) {
    std::string path;
    if (const auto storage = storage_of(stack, name, mount)) {
      path = fmt::format("{}:/{}", storage->drive, storage->path);
    } else if (mount.kind == MountKind::bind && !is_of_the_machine(mount.source)) {
      path = mount.source;
    } else {
      continue;
    }
    bool& is_written = data[path.ends_with('/') ? path : path + "/"];
    is_written = is_written || !mount.read_only;
  }
  return data;
}

bool shares_written_data(const std::map<std::string, bool>& left,
                         const std::map<std::string, bool>& right) {
  return std::ranges::any_of(left, [&right](const auto& one) {
    return std::ranges::any_of(right, [&one](const auto& other) {
      return (one.second || other.second) &&
             (one.first.starts_with(other.first) || other.first.starts_with(one.first));
    });
  });
}

bool takes_port_or_name(const ServiceSpec& taker, const ServiceSpec& holder) {
  if (!holder.container_name.empty() && holder.container_name == taker.container_name) return true;
  return std::ranges::any_of(holder.ports, [&taker](const PublishedPort& held) {
    return held.host_port != 0 && std::ranges::any_of(taker.ports, [&held](const auto& port) {
             return port.host_port == held.host_port && port.protocol == held.protocol;
           });
  });
}

bool keeps_networks(const StackSpec& before, const StackSpec& after, const ServiceSpec& old) {
  return std::ranges::all_of(old.networks, [&](const NetworkUse& use) {
    const auto now = after.networks.find(use.network);
    return now != after.networks.end() && now->second == before.networks.at(use.network);
  });
}

/// An instance of a dependency that is still to be replaced.
/// An optional dependency whose update is paused does not count.
const InstanceKey* find_outdated_dependency(const State& state, const InstanceKey& key) {
  for (const Dependency& dependency : find_spec(state, key)->depends_on) {
    const UpdateRow* update = find_open_update(state.stacks.at(key.stack), dependency.service);
    const bool is_paused = update != nullptr && (update->phase == UpdatePhase::paused ||
                                                 update->phase == UpdatePhase::rollback_paused);
    if (is_paused && !dependency.is_required) continue;
    const auto end = state.instances.upper_bound({key.stack, dependency.service, ~0ULL});
    for (auto at = state.instances.lower_bound({key.stack, dependency.service, 0}); at != end;
         ++at) {
      if (at->second.is_outdated) return &at->first;
    }
  }
  return nullptr;
}

/// The instances that a new container of `key` would wait for.
std::vector<InstanceKey> awaited_instances(const State& state, const InstanceKey& key) {
  std::vector<InstanceKey> awaited;
  for (const UnmetDependency& unmet : unmet_dependencies(state, key)) {
    if (unmet.row != nullptr) awaited.push_back(unmet.instance);
  }
  if (const InstanceKey* outdated = find_outdated_dependency(state, key)) {
    awaited.push_back(*outdated);
  }
  return awaited;
}

}  // namespace

std::set<std::string> dependencies_of(const StackSpec& stack, const std::string& service) {
  std::set<std::string> found;
  for (Words pending{service}; !pending.empty();) {
    const ServiceSpec& spec = stack.services.at(pending.back());
    pending.pop_back();
    for (const Dependency& dependency : spec.depends_on) {
      const std::string& name = dependency.service;
      if (name != service && stack.services.contains(name) && found.insert(name).second) {
        pending.push_back(name);
      }
    }
  }
  return found;
}

bool restarts_with_dependency(const StackSpec& before, const StackSpec& after,
                              const std::string& service) {
  return after.behavior().restarts_dependents &&
         std::ranges::any_of(after.services.at(service).depends_on, [&](const Dependency& one) {
           return one.restarts && before.services.contains(one.service) &&
                  after.services.contains(one.service) &&
                  !has_same_containers(before, after, one.service);
         });
}

bool may_outlast_dependencies(const State& state, const std::string& stack, const StackSpec& before,
                              const StackSpec& after, const std::string& service) {
  const ServiceSpec& wanted = after.services.at(service);
  if (!state.cluster.supports(feature::kComposeParity) || wanted.depends_on.empty() ||
      wanted.is_job || !before.services.contains(service)) {
    return false;
  }
  // An earlier stack may rely on its old code to stop before a migration, unless it rolls back.
  if (!after.behavior().outlasts_dependencies &&
      wanted.update.on_failure != OnUpdateFailure::roll_back) {
    return false;
  }
  const ServiceSpec& old = before.services.at(service);
  if (old.is_global != wanted.is_global || !keeps_networks(before, after, old)) return false;
  const auto data = mounted_data(stack, before, old);
  const auto wanted_data = mounted_data(stack, after, wanted);
  // Another service may be waiting to take over data that this one gives up.
  if (!std::ranges::includes(wanted_data, data)) return false;
  const std::set<std::string> dependencies = dependencies_of(after, service);
  return std::ranges::none_of(after.services, [&](const auto& entry) {
    const auto& [name, other] = entry;
    const bool stays =
        has_same_containers(before, after, name) && !restarts_with_dependency(before, after, name);
    if (name == service || stays) return false;
    // A migration of shared files expects that their user has stopped, as under docker compose.
    return takes_port_or_name(other, old) ||
           (dependencies.contains(name) &&
            shares_written_data(data, mounted_data(stack, after, other)));
  });
}

std::string find_update_hold(const State& state, const InstanceKey& key, const InstanceRow& row) {
  const StackRow& stack = state.stacks.at(key.stack);
  const StackVersion* origin = row.is_outdated ? find_version(stack, row.matched) : nullptr;
  if (origin == nullptr) return "";
  std::string hold = find_awaited_dependency(state, key);
  if (const InstanceKey* outdated = hold.empty() ? find_outdated_dependency(state, key) : nullptr) {
    hold = fmt::format("waiting for {} to be updated", text_of(*outdated));
  }
  const bool is_held = !hold.empty() && may_outlast_dependencies(state, key.stack, origin->spec,
                                                                 stack.spec, key.service);
  return is_held ? hold : "";
}

std::string find_dependency_failure(const State& state, const InstanceKey& key,
                                    std::uint64_t since) {
  if (!state.cluster.supports(feature::kComposeParity)) return "";
  std::set<std::string> visited{key.service};
  for (std::vector<InstanceKey> pending{key}; !pending.empty();) {
    const std::vector<InstanceKey> awaited = awaited_instances(state, pending.back());
    pending.pop_back();
    for (const InstanceKey& other : awaited) {
      const InstanceRow& row = state.instances.at(other);
      const std::string failure = row.epoch > since ? lasting_failure(row.seen) : "";
      if (!failure.empty()) return fmt::format("depends on {}, which {}", text_of(other), failure);
      const bool waits = row.is_outdated || row.seen.container.empty();
      if (waits && visited.insert(other.service).second) pending.push_back(other);
    }
  }
  return "";
}

}  // namespace container
