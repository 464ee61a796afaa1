#include "containers/service/api/deploy/docker_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/secret/volume_options.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/model/volumes/volume_table.h"

namespace drivers {
namespace {

using container::Mount;
using container::MountKind;
using container::Words;

/// Returns the keys that it has dropped.
Words drop_formerly_ignored(container::ServiceSpec& service) {
  Words keys;
  const auto drop = [&keys]<class Value>(Value& value, const char* key) {
    if (std::exchange(value, Value()) != Value()) keys.emplace_back(key);
  };
  drop(service.engine.cpu_period_us, "cpu_period");
  drop(service.engine.cpu_quota_us, "cpu_quota");
  drop(service.engine.memory_and_swap_bytes, "memswap_limit");
  drop(service.engine.disables_oom_kill, "oom_kill_disable");
  drop(service.engine.start_interval_ms, "healthcheck.start_interval");
  for (Mount& mount : service.mounts) {
    if (!mount.propagation.ends_with("slave")) continue;
    keys.push_back(fmt::format("{} at {}", std::exchange(mount.propagation, ""), mount.target));
  }
  return keys;
}

/// A shared volume would confine such a service to one node.
bool has_global_user(const container::StackSpec& spec, const std::string& key) {
  const auto is_it = [&key](const Mount& mount) {
    return mount.kind == MountKind::volume && mount.source == key;
  };
  return std::ranges::any_of(spec.services, [&](const auto& one) {
    return one.second.is_global && std::ranges::any_of(one.second.mounts, is_it);
  });
}

/// Gives each container its own tmpfs in place of the volume.
void separate_tmpfs_volume(const std::string& key, std::uint64_t bytes,
                           container::StackSpec& spec) {
  for (auto& [name, service] : spec.services) {
    for (Mount& mount : service.mounts) {
      if (mount.kind != MountKind::volume || mount.source != key) continue;
      mount.kind = MountKind::tmpfs;
      mount.source.clear();
      mount.tmpfs_bytes = bytes;
      mount.is_uncopied = false;
    }
  }
}

/// Below feature::kComposeParity, a subpath of a volume on the default drive was a volume of its
/// own. It stays one wherever it exists.
void keep_separate_subpaths(const container::State& state, const std::string& stack,
                            container::ServiceSpec& service) {
  const container::ServiceSpec* deployed = find_spec(state, {stack, service.name, 1});
  for (Mount& mount : service.mounts) {
    if (mount.kind != MountKind::drive || mount.subpath.empty()) continue;
    const std::string path = drive_path_of(mount);
    const auto is_same = [&](const Mount& old) {
      return old.kind == MountKind::drive && old.source == mount.source && old.path == path;
    };
    const std::string name =
        volume_at(state.volumes, address_of(container::Storage{mount.source, path}));
    const bool exists = !copies_of(state.volumes, name).empty() ||
                        (deployed != nullptr && std::ranges::any_of(deployed->mounts, is_same));
    if (!exists && state.cluster.supports(container::feature::kComposeParity)) continue;
    mount.path = path;
    mount.subpath.clear();
  }
}

}  // namespace

Words settle_docker_options(const container::State& state, const std::string& stack,
                            const container::SecretBox& secrets,
                            container::compose::ParsedStack& parsed) {
  container::StackSpec& spec = parsed.spec;
  Words warnings;
  for (auto& [name, service] : spec.services) {
    keep_separate_subpaths(state, stack, service);
    const Words ignored = spec.has_compose_defaults ? Words() : drop_formerly_ignored(service);
    if (ignored.empty()) continue;
    warnings.push_back(fmt::format(
        "warning: services.{}: ignored until the stack opts in to the compose defaults: {}", name,
        fmt::join(ignored, ", ")));
  }
  for (const auto& [key, bytes] : parsed.volume_options.tmpfs_bytes) {
    const bool is_shared =
        spec.has_compose_defaults && !spec.is_swarm && !has_global_user(spec, key);
    if (is_shared || spec.volumes.erase(key) == 0) continue;
    separate_tmpfs_volume(key, bytes, spec);
    warnings.push_back(fmt::format(
        "warning: volumes.{}: each container gets its own tmpfs with mode 1777, so containers do "
        "not share files through this volume; of its mount options, only the size applies",
        key));
  }
  Words pinned;
  for (auto& [key, volume] : spec.volumes) {
    if (volume.driver.empty()) continue;
    pinned.push_back(volume_name(spec, stack, key));
    volume.sealed_options =
        seal_volume_options(secrets, pinned.back(), parsed.volume_options.by_volume.at(key));
  }
  if (!pinned.empty()) {
    warnings.push_back(fmt::format(
        "warning: a volume with a driver or driver_opts cannot be fenced, so all its users stay on "
        "one node and do not fail over: {}; for failover, configure shared storage as a drive",
        fmt::join(pinned, ", ")));
  }
  return warnings;
}

}  // namespace drivers
