#include "containers/service/api/json/volumes_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/short_list.h"
#include "containers/model/spec/way_out.h"
#include "containers/model/volume_jobs/job_rules.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_removal.h"

namespace drivers {

using container::InstanceVolume;
using container::VolumeEntry;
using container::VolumeKey;
using container::VolumeRow;

namespace {

using NodeAndName = std::pair<std::string, std::string>;

struct InstanceVolumeUse {
  InstanceVolume volume;
  bool is_in_use = false;
};

bool can_move(const container::ServiceSpec& service) {
  return !service.is_global && !is_tied(service);
}

std::string unmounted_volume_warning(const container::State& state, const std::string& node,
                                     const InstanceVolume& volume) {
  const container::ServiceSpec& service = *find_spec(state, volume.instance);
  const std::string text = fmt::format(
      "warning: the image of service {0} stores data in {1}, and the compose file mounts nothing "
      "there. After a failover or a move the service starts with an empty {1}. ",
      service.name, volume.target);
  if (const std::string way = way_out(service); !way.empty() && !service.may_share_writers) {
    return text + fmt::format(
                      "It cannot write to a replicated drive, because it {}; mount a named "
                      "volume there to keep it on the node with its data",
                      way);
  }
  const std::string drive = state.default_drive.empty() ? "NAME" : state.default_drive;
  const bool can_keep = state.volumes.rows.contains({volume.name, node}) && service.replicas == 1;
  return text +
         fmt::format(
             "To have its data follow it, mount a replicated drive: drive:{}/{}/{}:{}{}", drive,
             volume.instance.stack, service.name, volume.target,
             can_keep
                 ? fmt::format(". That mount starts empty; to keep the present data instead, run "
                               "`clouduler volume move {} --to drive:{}`",
                               volume.name, drive)
                 : "");
}

std::string nested_volume_warning(const container::State& state, const InstanceVolume& volume) {
  for (const auto& [inner, outer] : nested_volumes(state, volume.instance)) {
    if (inner.target != volume.target) continue;
    return fmt::format(
        "warning: the image of service {} keeps {} in a volume of its own, so volume {} at {} and "
        "its backups lack that data, and a failover starts without it; run `clouduler volume move "
        "{} --to drive:{}`",
        volume.instance.service, inner.target, outer.name, outer.target, inner.name,
        outer.storage.drive.empty() ? "NAME" : outer.storage.drive);
  }
  return "";
}

/// The nodes report these volumes. Where one has a row, the row decides whether it is in use, and
/// by which instance. The service of a volume in use exists.
std::map<NodeAndName, InstanceVolumeUse> all_instance_volumes(const container::State& state) {
  std::map<NodeAndName, InstanceVolumeUse> uses;
  for (const auto& [id, node] : state.nodes) {
    for (const InstanceVolume& volume : node.facts.volumes) {
      uses[{node.name, volume.name}] = {volume, is_in_use(state, id, volume)};
    }
  }
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.is_retired()) {
      // Until its next report, the node still lists the copy under its former name.
      const VolumeKey former = former_key(key);
      if (!state.volumes.rows.contains(former)) uses.erase({former.node, former.name});
      continue;
    }
    if (!row.storage.drive.empty()) continue;
    if (row.target.empty()) {
      // Nodes also report an anonymous volume that a compose file mounts by its name.
      uses.erase({key.node, row.storage.path});
      continue;
    }
    const std::vector<container::InstanceKey> users = current_users(state, key);
    const auto reported = uses.find({key.node, key.name});
    const bool is_reported = reported != uses.end();
    if (users.empty()) {
      if (is_reported) reported->second.is_in_use = false;
    } else if (is_reported || row.phase == container::VolumePhase::present) {
      // A report names the instance that created the volume, whose service may have been renamed.
      uses[{key.node, key.name}] = {
          {.name = key.name, .instance = users.front(), .target = row.target}, true};
    }
  }
  return uses;
}

const VolumeEntry* find_docker_volume(const NodeVolumes& found, const VolumeKey& key,
                                      const VolumeRow& row) {
  const auto node = found.find(key.node);
  if (node == found.end() || !row.storage.drive.empty()) return nullptr;
  const auto entry =
      std::ranges::lower_bound(node->second, row.storage.path, {}, &VolumeEntry::name);
  return entry != node->second.end() && entry->name == row.storage.path ? &*entry : nullptr;
}

api::Volume listed_entry(const std::string& node, const VolumeEntry& volume) {
  return {.name = volume.name,
          .node = node,
          .stack = volume.stack,
          .kind = name_of(volume.kind),
          .in_use = volume.is_in_use(),
          .used_by = volume.used_by};
}

api::Nullable<api::RunningVolumeJob> running_job_of(const container::State& state,
                                                    const VolumeKey& key, core::Index id) {
  const auto job = state.volume_jobs.find(id);
  if (job == state.volume_jobs.end()) return {};
  api::RunningVolumeJob running{.id = core::raw(id), .kind = name_of(job->second.kind), .to = {}};
  for (const container::VolumeTransfer& transfer : job->second.transfers) {
    if (transfer.volume != key || job->second.kind != container::VolumeJob::Kind::move) continue;
    running.to = location_text({key.name, transfer.to_node}, transfer.to);
  }
  return running;
}

api::Volume listed_row(const container::State& state, const VolumeKey& key, const VolumeRow& row,
                       bool is_mounted) {
  api::Volume volume = listed_entry(
      key.node,
      {.name = key.name,
       .stack = row.stack,
       .kind = row.target.empty() ? VolumeEntry::Kind::named : VolumeEntry::Kind::instance,
       .used_by = volume_user_names(state, key),
       .is_mounted = is_mounted || !row.writers.empty()});
  if (row.kind == container::VolumeKind::drive_path) volume.kind = name_of(row.kind);
  std::set<std::string> writers;
  for (const container::Run& run : row.writers) writers.insert(text_of(run.instance));
  volume.record = api::VolumeRecord{.type = name_of(row.kind),
                                    .phase = name_of(row.phase),
                                    .writers = api::Strings(writers.begin(), writers.end()),
                                    .location = location_text(key, row.storage),
                                    .drive = unless_empty(row.storage.drive),
                                    .path = row.storage.path,
                                    .target = unless_empty(row.target),
                                    .source = unless_empty(row.seed.source),
                                    .job = running_job_of(state, key, row.job)};
  return volume;
}

const char* bind_state_name(const container::State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  if (awaits_follow(state, key)) return "updating";
  if (awaits_stream(state, key)) {
    // An import is refused until the old data has left the storage.
    return is_being_retired(state.volumes, key, row.storage) ? "updating" : "awaiting-data";
  }
  if (row.seed.is_modified) return "modified";
  const bool is_known = !row.seed.digest.empty();
  return is_known && row.seed.digest != deployed_seed(state, row.stack, key.name) ? "outdated"
                                                                                  : "current";
}

/// Null unless the copy's latest job has failed.
core::Nullable<std::string> latest_job_error(const container::State& state, const VolumeKey& key) {
  for (auto at = state.volume_jobs.rbegin(); at != state.volume_jobs.rend(); ++at) {
    if (at->second.transfers.front().volume != key) continue;
    return unless_empty(at->second.why);
  }
  return std::nullopt;
}

}  // namespace

std::vector<api::Bind> listed_binds(const container::State& state, const std::string& stack) {
  std::vector<api::Bind> binds;
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.stack != stack || find_bind_mount(state, stack, key.name) == nullptr) continue;
    binds.push_back({.volume = key.name,
                     .source = row.seed.source,
                     .node = key.node,
                     .location = location_text(key, row.storage),
                     .job = unless_zero(core::raw(row.job)),
                     .error = latest_job_error(state, key),
                     .placed = !bind_users(state, key).empty(),
                     .state = bind_state_name(state, key)});
  }
  return binds;
}

std::vector<api::Volume> listed_volumes(const container::State& state, const std::string& node,
                                        const NodeVolumes& found) {
  std::map<NodeAndName, api::Volume> listed;
  std::set<const VolumeEntry*> recorded;
  for (const auto& [key, row] : state.volumes.rows) {
    if (!node.empty() && key.node != node) continue;
    const VolumeEntry* entry = find_docker_volume(found, key, row);
    recorded.insert(entry);
    listed[{key.node, key.name}] =
        listed_row(state, key, row, entry != nullptr && entry->is_mounted);
  }
  for (const auto& [name, entries] : found) {
    for (const VolumeEntry& entry : entries) {
      if (recorded.contains(&entry)) continue;
      listed.try_emplace({name, entry.name}, listed_entry(name, entry));
    }
  }
  std::vector<api::Volume> list;
  list.reserve(listed.size());
  for (auto& [place, volume] : listed) list.push_back(std::move(volume));
  return list;
}

container::Words lost_volume_warnings(const container::State& state, const NodeVolumes& found) {
  container::Words warnings;
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.phase != container::VolumePhase::present || !row.storage.drive.empty()) continue;
    if (!found.contains(key.node) || find_docker_volume(found, key, row) != nullptr) continue;
    warnings.push_back(fmt::format(
        "volume {} is recorded on node {}, but Docker there does not have it; restore its data "
        "with `clouduler volume import`, start its stack with --new-volume, or drop an unused "
        "record with `clouduler volume rm`",
        key.name, key.node));
  }
  return warnings;
}

std::string removed_node_warning(const container::State& state, const std::string& node) {
  constexpr std::size_t kMaxNamed = 20;
  container::Words names;
  for (const auto& [key, row] : state.volumes.rows) {
    if (key.node == node && row.phase == container::VolumePhase::missing) names.push_back(key.name);
  }
  if (names.empty()) return "";
  return fmt::format(
      "these volumes of node {0} are now missing: {1}. Join the machine again as {0} to get them "
      "back, or restore them with `clouduler volume import`",
      node, container::short_list(names, kMaxNamed, "and "));
}

std::vector<api::InstanceVolume> listed_instance_volumes(const container::State& state,
                                                         const std::string& stack) {
  std::vector<api::InstanceVolume> list;
  for (const auto& [place, use] : all_instance_volumes(state)) {
    if (!stack.empty() && use.volume.instance.stack != stack) continue;
    list.push_back({.name = use.volume.name,
                    .node = place.first,
                    .instance = text_of(use.volume.instance),
                    .path = use.volume.target,
                    .state = use.is_in_use ? "in-use" : "left-behind"});
  }
  return list;
}

api::Strings stack_volume_warnings(const container::State& state, const std::string& stack) {
  std::set<std::string> warnings;
  for (const auto& [place, use] : all_instance_volumes(state)) {
    const InstanceVolume& volume = use.volume;
    if (volume.instance.stack != stack) continue;
    if (!use.is_in_use) {
      warnings.insert(fmt::format(
          "warning: node {0} keeps earlier data of {1} ({2}) in the volume {3}. If you no longer "
          "need it, run `clouduler volume rm {3} --node {0}`",
          place.first, text_of(volume.instance), volume.target, volume.name));
    } else if (std::string nested = nested_volume_warning(state, volume); !nested.empty()) {
      warnings.insert(std::move(nested));
    } else if (can_move(*find_spec(state, volume.instance))) {
      warnings.insert(unmounted_volume_warning(state, place.first, volume));
    }
  }
  return {warnings.begin(), warnings.end()};
}

}  // namespace drivers
