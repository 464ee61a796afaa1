#include "containers/model/volumes/binds/bind_seeds.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/compose/project/project_paths.h"
#include "containers/model/uploads/upload_refs.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

constexpr const char* kStreamedSeedPrefix = "streamed:";

/// The copies of binds that the instance mounts on its present or its last node.
std::vector<VolumeKey> bind_copies_of(const State& state, const InstanceKey& instance) {
  std::vector<VolumeKey> keys;
  const NodeRow* node = find_node(state, state.instances.at(instance).last);
  if (node == nullptr) return keys;
  for (const VolumeUse& use : volumes_of(state, instance)) {
    if (use.kind != VolumeKind::bind) continue;
    VolumeKey key = copy_on(state, use.name, use.storage, node->name);
    if (state.volumes.rows.contains(key)) keys.push_back(std::move(key));
  }
  return keys;
}

}  // namespace

std::string seed_digest(const Mount& mount) {
  if (!mount.streamed.empty()) return kStreamedSeedPrefix + mount.streamed;
  return mount.has_upload() ? upload_digest(mount) : kEmptySeed;
}

bool is_streamed_seed(const std::string& digest) {
  return digest.starts_with(kStreamedSeedPrefix);
}

const Mount* find_bind_mount(const State& state, const std::string& stack,
                             const std::string& volume) {
  const auto row = state.stacks.find(stack);
  if (row == state.stacks.end() || kind_by_name(volume) != VolumeKind::bind) return nullptr;
  for (const auto& [name, service] : row->second.spec.services) {
    for (const Mount& mount : service.mounts) {
      const auto storage = storage_of(row->second.spec, stack, mount);
      if (storage && volume_at(state.volumes, address_of(*storage)) == volume) return &mount;
    }
  }
  return nullptr;
}

std::string deployed_seed(const State& state, const std::string& stack, const std::string& volume) {
  const Mount* mount = find_bind_mount(state, stack, volume);
  return mount == nullptr ? "" : seed_digest(*mount);
}

bool is_bind_source(const std::string& source, const std::string& volume) {
  const bool is_path = source.find_first_of("./~") == 0;
  return is_path && volume.ends_with(compose::bind_volume_key(compose::project_path("", source)));
}

std::string deployed_source(const State& state, const std::string& stack,
                            const std::string& volume) {
  const auto row = state.stacks.find(stack);
  if (row == state.stacks.end() || !row->second.inputs) return "";
  for (const auto& [name, file] : row->second.inputs->files) {
    std::string source = compose::bind_source_in(name);
    if (is_bind_source(source, volume)) return source;
  }
  return "";
}

bool may_follow(const StackRow& stack, const VolumeRow& row, const std::string& digest) {
  const VolumeSeed& seed = row.seed;
  if (seed.digest.empty() || seed.is_modified || digest == seed.digest) return false;
  // No container has used such a copy, and a stream brings the newest files anyway.
  if (row.phase == VolumePhase::expected) {
    return !is_streamed_seed(seed.digest) || !is_streamed_seed(digest);
  }
  const bool has_data = row.phase == VolumePhase::present || row.phase == VolumePhase::staged;
  return has_data && stack.follows_sources && !is_streamed_seed(seed.digest);
}

bool awaits_follow(const State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  if (row.seed.wanted.empty() || row.seed.wanted == row.seed.digest) return false;
  if (row.is_retired() || row.phase == VolumePhase::missing) return false;
  return row.seed.wanted == deployed_seed(state, row.stack, key.name);
}

bool awaits_follow(const State& state, const InstanceKey& instance) {
  return std::ranges::any_of(bind_copies_of(state, instance),
                             [&state](const VolumeKey& key) { return awaits_follow(state, key); });
}

bool awaits_stream(const State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  if (row.phase != VolumePhase::expected) return false;
  const Mount* mount = find_bind_mount(state, row.stack, key.name);
  return mount != nullptr && (!mount->streamed.empty() || is_streamed_seed(row.seed.digest));
}

std::string find_seed_obstacle(const State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  const std::string& source = row.seed.source.empty() ? key.name : row.seed.source;
  if (awaits_follow(state, key)) return fmt::format("waiting for the update of {}", source);
  if (!awaits_stream(state, key)) return "";
  return fmt::format("waiting for {}, which `clouduler stack deploy {}` sends from the project",
                     source, row.stack);
}

std::vector<InstanceKey> bind_users(const State& state, const VolumeKey& key) {
  std::vector<InstanceKey> users;
  for (const auto& [instance, row] : stack_instances(state, state.volumes.rows.at(key).stack)) {
    if (row.node == core::NodeId{} && !is_completed(row)) continue;
    if (std::ranges::count(bind_copies_of(state, instance), key) > 0) users.push_back(instance);
  }
  return users;
}

}  // namespace container
