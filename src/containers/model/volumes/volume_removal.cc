#include "containers/model/volumes/volume_removal.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/core/path.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

template <class... Args>
std::unexpected<core::Error> refuse_removal(const VolumeKey& key, fmt::format_string<Args...> why,
                                            Args&&... args) {
  return core::fail(
      core::Errc::conflict,
      fmt::format("volume '{}' {}", key.name, fmt::format(why, std::forward<Args>(args)...)));
}

/// Whether deleting `outer` would delete all of `inner`, if both are on one node.
bool encloses(const Storage& outer, const Storage& inner) {
  if (outer.drive != inner.drive) return false;
  return outer.drive.empty() ? outer.path == inner.path : core::is_within(inner.path, outer.path);
}

bool may_be_same_node(const std::string& one, const std::string& other) {
  return one.empty() || other.empty() || one == other;
}

bool is_on_removed_node(const State& state, const VolumeKey& key) {
  return !key.node.empty() && member_named(state, key.node) == core::NodeId{};
}

std::string removal_command(const VolumeKey& key) {
  return fmt::format("clouduler volume rm {}{}{}", key.name, key.node.empty() ? "" : " --node ",
                     key.node);
}

core::Result<void> check_unused(const State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  if (const Words users = volume_user_names(state, key); !users.empty()) {
    return refuse_removal(key, "is used by {}; remove the stack or the mount first",
                          fmt::join(users, ", "));
  }
  if (!row.writers.empty()) {
    return refuse_removal(key, "is mounted by a container of {}; retry when it has stopped",
                          text_of(row.writers.front().instance));
  }
  for (const auto& [id, job] : state.volume_jobs) {
    const auto is_its = [&key](const VolumeTransfer& one) { return one.volume.name == key.name; };
    if (job.is_running() && std::ranges::any_of(job.transfers, is_its)) {
      return refuse_removal(key, "is being copied; see `clouduler volume jobs`, and retry later");
    }
  }
  const bool is_renamed = row.phase == VolumePhase::staged || row.phase == VolumePhase::retiring;
  if (is_renamed && !is_on_removed_node(state, key)) {
    return refuse_removal(key, "is {}, and a node must still rename its data; retry afterwards",
                          name_of(row.phase));
  }
  return {};
}

/// Services can reach a path on a drive without using its volume, through a path above or below it.
core::Result<void> check_no_overlapping_mounts(const State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  // A service that mounts the parent directory has no use for an old copy.
  const bool is_old_copy = is_retired_name(key.name);
  for (const auto& [stack, deployed] : state.stacks) {
    for (const auto& [name, service] : deployed.spec.services) {
      for (const Mount& mount : service.mounts) {
        if (mount.kind != MountKind::drive || !allows_node(state, service, key.node)) continue;
        const Storage mounted{mount.source, mount.path};
        if (volume_at(state.volumes, address_of(mounted)) == key.name) continue;
        if (encloses(row.storage, mounted) || (!is_old_copy && encloses(mounted, row.storage))) {
          return refuse_removal(
              key, "overlaps {}, which {}.{} mounts; remove the stack or the mount first",
              address_of(mounted), stack, name);
        }
      }
    }
  }
  const std::vector<Claim> claims{Claim{row.storage.drive, row.storage.path}};
  if (const auto writer = find_writer(state.writers, claims); writer && !is_old_copy) {
    return refuse_removal(key, "may still be written by {}; retry when it has stopped",
                          text_of(writer->instance));
  }
  return {};
}

core::Result<void> check_holds_no_other_volume(const State& state, const VolumeKey& key) {
  const Storage& storage = state.volumes.rows.at(key).storage;
  for (const auto& [other, row] : state.volumes.rows) {
    if (other == key || !may_be_same_node(key.node, other.node)) continue;
    if (!encloses(storage, row.storage)) continue;
    return refuse_removal(key, "contains the data of volume '{}'; remove that volume first",
                          other.name);
  }
  for (const auto& [id, job] : state.volume_jobs) {
    for (const VolumeTransfer& transfer : job.transfers) {
      if (!job.is_running()) continue;
      if (!may_be_same_node(key.node, transfer.to_node) || !encloses(storage, transfer.to))
        continue;
      return refuse_removal(key, "is the destination of a copy of volume '{}'; retry afterwards",
                            transfer.volume.name);
    }
  }
  return {};
}

bool has_live_copy(const State& state, const std::string& name) {
  return std::ranges::any_of(copies_of(state.volumes, name), [](const auto& copy) {
    return copy.second.phase != VolumePhase::deleting;
  });
}

/// Whether a container with this mount would see storage of the row, which is being deleted.
bool reaches_deleted(const State& state, const Storage& declared,
                     const VolumeRows::value_type& deleted) {
  const auto& [key, row] = deleted;
  const std::string name = volume_at(state.volumes, address_of(declared));
  // With another copy, placement avoids this one.
  if (name == key.name) return !has_live_copy(state, name);
  return encloses(row.storage, declared);
}

}  // namespace

Words volume_user_names(const State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  if (row.is_retired()) return {};
  std::set<std::string> names;
  for (const InstanceKey& user : current_users(state, key)) {
    // A global service's instance ends with its node.
    if (find_spec(state, user)->is_global && is_on_removed_node(state, key)) continue;
    names.insert(row.target.empty() ? user.stack + "." + user.service : text_of(user));
  }
  return {names.begin(), names.end()};
}

core::Result<VolumeKey> select_volume(const State& state, const std::string& name,
                                      const std::string& node) {
  const bool is_name = !copies_of(state.volumes, name).empty();
  const std::string volume = is_name ? name : volume_at(state.volumes, name);
  Words nodes;
  for (const auto& [key, row] : copies_of(state.volumes, volume)) {
    if (node.empty() || key.node == node) nodes.push_back(key.node);
  }
  if (nodes.size() == 1) return VolumeKey{volume, nodes.front()};
  if (nodes.empty()) {
    return core::fail(core::Errc::not_found,
                      fmt::format("volume '{}' does not exist{}; see `clouduler volume ls`", name,
                                  node.empty() ? "" : " on node " + node));
  }
  return core::fail(core::Errc::conflict,
                    fmt::format("volume '{}' exists on the nodes {}; select one with --node", name,
                                fmt::join(nodes, ", ")));
}

core::Result<void> check_removal(const State& state, const VolumeKey& key, Removal removal) {
  const VolumeRow& row = state.volumes.rows.at(key);
  const bool is_on_drive = !row.storage.drive.empty();
  TRY_VOID(check_unused(state, key));
  if (removal == Removal::forget) {
    const bool is_lost = row.phase == VolumePhase::missing || is_on_removed_node(state, key);
    // Without its row, a named volume on a drive could not be found again.
    const bool is_own_path = row.kind == VolumeKind::drive_path && !row.is_retired() &&
                             address_of(row.storage) == key.name;
    const auto has_drive = [&row](const auto& node) {
      return node.second.facts.drives.contains(row.storage.drive);
    };
    if (is_lost || is_own_path || (is_on_drive && std::ranges::none_of(state.nodes, has_drive))) {
      return {};
    }
    return refuse_removal(key, "cannot be forgotten, because {} has its data; delete it with `{}`",
                          location_text(key, row.storage), removal_command(key));
  }
  if (is_on_removed_node(state, key)) {
    return refuse_removal(key,
                          "is on node {}, which is not in the cluster, so its data cannot be "
                          "deleted; to drop only the record, run `{} --forget`",
                          key.node, removal_command(key));
  }
  if (is_on_drive && row.storage.path.empty()) {
    return refuse_removal(key,
                          "is a whole drive, which is never deleted; to drop only the record, run "
                          "`{} --forget`",
                          removal_command(key));
  }
  if (is_on_drive && row.phase != VolumePhase::deleting) {
    TRY_VOID(check_no_overlapping_mounts(state, key));
  }
  return check_holds_no_other_volume(state, key);
}

VolumeChanges mark_deleting(const State& state, const VolumeKey& key) {
  VolumeChanges changes{.seen = state.applied};
  VolumeRow& row = changes.put[key] = state.volumes.rows.at(key);
  row.phase = VolumePhase::deleting;
  row.users.clear();
  if (row.target.empty()) return changes;
  // No mount names an anonymous or image volume, so an instance must not find it any more.
  for (const auto& [address, name] : state.volumes.aliases) {
    if (name == key.name) changes.aliases[address] = "";
  }
  return changes;
}

bool has_valid_deletions(const State& state, const VolumeChanges& changes) {
  return std::ranges::all_of(changes.put, [&state](const auto& put) {
    return put.second.phase != VolumePhase::deleting ||
           (state.volumes.rows.contains(put.first) &&
            check_removal(state, put.first, Removal::with_data));
  });
}

core::Result<void> check_no_deleted_mounts(const State& state, const std::string& stack,
                                           const StackSpec& spec) {
  for (const auto& copy : state.volumes.rows) {
    if (copy.second.phase != VolumePhase::deleting) continue;
    for (const auto& [name, service] : spec.services) {
      for (const Mount& mount : service.mounts) {
        const auto declared = storage_of(spec, stack, mount);
        if (!declared || !reaches_deleted(state, *declared, copy)) continue;
        return refuse_removal(copy.first,
                              "is being deleted, so service {} cannot mount it; finish the "
                              "removal with `{}`, and deploy again",
                              name, removal_command(copy.first));
      }
    }
  }
  return {};
}

core::Result<core::NodeId> deleting_node(const State& state, const VolumeKey& key) {
  const std::string& drive = state.volumes.rows.at(key).storage.drive;
  for (const auto& [id, node] : state.nodes) {
    const bool has_it =
        key.node.empty() ? node.facts.drives.contains(drive) : node.name == key.node;
    if (has_it && node.is_reachable) return id;
  }
  return core::fail(
      core::Errc::unavailable,
      key.node.empty()
          ? fmt::format("cannot delete volume '{}': no reachable node has drive {}; see "
                        "`clouduler drive ls`",
                        key.name, drive)
          : fmt::format("cannot delete volume '{}': node {} is unreachable; retry when it is back",
                        key.name, key.node));
}

}  // namespace container
