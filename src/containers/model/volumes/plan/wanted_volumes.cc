#include "containers/model/volumes/plan/wanted_volumes.h"

#include <algorithm>
#include <map>
#include <utility>

#include "containers/model/compose/paths.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/binds/bind_seeds.h"

namespace container {
namespace {

class VolumeCollector {
 public:
  VolumeCollector(const State& state, const std::string& stack, const StackSpec& spec,
                  const std::string& folder)
      : state_(state),
        stack_(stack),
        spec_(spec),
        folder_(compose::normalised(folder).value_or("")),
        declared_(names_in(spec)) {
    if (state.stacks.contains(stack)) deployed_ = names_in(state.stacks.at(stack).spec);
  }

  std::vector<WantedVolume> collect() {
    for (const auto& [name, service] : spec_.services) {
      for (const Mount& mount : service.mounts) add_mount(name, mount);
    }
    for (const InstanceKey& instance : instances_with_volumes(state_.volumes, stack_)) {
      if (spec_.services.contains(instance.service)) add_instance_volumes(instance);
    }
    std::vector<WantedVolume> all;
    all.reserve(wanted_.size());
    for (auto& [name, volume] : wanted_) all.push_back(std::move(volume));
    return all;
  }

 private:
  std::set<std::string> names_in(const StackSpec& spec) const {
    std::set<std::string> names;
    for (const auto& [name, service] : spec.services) {
      for (const Mount& mount : service.mounts) {
        const auto storage = storage_of(spec, stack_, mount);
        if (storage) names.insert(volume_at(state_.volumes, address_of(*storage)));
      }
    }
    return names;
  }

  bool has_rows(const std::string& name) const { return !copies_of(state_.volumes, name).empty(); }

  /// The key of a volume that has the stack's default name and location; otherwise empty.
  std::string default_key(const Storage& storage) const {
    const std::string prefix = stack_ + "_";
    const std::string path = storage.drive + "/" + storage.path;
    if (!storage.drive.empty() && !folder_.empty() && path.starts_with(folder_ + "/")) {
      const std::string key = path.substr(folder_.size() + 1);
      if (key.find('/') == std::string::npos) return key;
    }
    const std::string name = volume_at(state_.volumes, address_of(storage));
    return name.starts_with(prefix) ? name.substr(prefix.size()) : "";
  }

  /// Rows that were derived from placements are named after their drive path.
  std::string identify(const Storage& storage, const std::string& key) const {
    std::string direct = volume_at(state_.volumes, address_of(storage));
    if (key.empty()) return direct;
    const std::string own = volume_at(state_.volumes, stack_ + "_" + key);
    Words candidates{direct};
    if (!declared_.contains(own)) candidates.push_back(own);
    const auto& rows = state_.volumes.rows;
    for (auto at = rows.lower_bound({"drive:", ""});
         at != rows.end() && at->first.name.starts_with("drive:"); ++at) {
      // A move or a restore keeps the name, but its new row is not inferred.
      const std::string ending = (at->second.is_inferred ? "/" : "/" + stack_ + "/") + key;
      const bool is_ours = at->second.stack == stack_ && at->first.name.ends_with(ending);
      if (is_ours && !declared_.contains(at->first.name)) {
        candidates.push_back(at->first.name);
      }
    }
    std::erase_if(candidates, [this](const std::string& name) { return !has_rows(name); });
    for (const std::string& name : candidates) {
      if (deployed_.contains(name)) return name;
    }
    if (!candidates.empty()) return candidates.front();
    return declared_.contains(own) ? direct : own;
  }

  std::vector<Storage> default_locations(const std::string& key) const {
    std::set<Storage> all{{"", stack_ + "_" + key}};
    for (const auto& [id, node] : state_.nodes) {
      for (const auto& [drive, facts] : node.facts.drives) all.insert({drive, stack_ + "/" + key});
    }
    std::vector<Storage> unclaimed;
    for (const Storage& storage : all) {
      const std::string name = volume_at(state_.volumes, address_of(storage));
      const bool is_own = name == stack_ + "_" + key;
      if (is_own || (!has_rows(name) && !declared_.contains(name))) unclaimed.push_back(storage);
    }
    return unclaimed;
  }

  void add_mount(const std::string& service, const Mount& mount) {
    const auto storage = storage_of(spec_, stack_, mount);
    if (!storage) return;
    const auto declaration = spec_.volumes.find(mount.source);
    const bool is_declared = storage->drive.empty() && declaration != spec_.volumes.end();
    const bool is_external = is_declared && declaration->second.is_external;
    const bool has_own_name = is_declared && !declaration->second.name.empty();
    const std::string key = has_own_name ? "" : default_key(*storage);
    const std::string name = identify(*storage, key);
    const VolumeKind kind = kind_by_name(name);
    if (mount.read_only && kind == VolumeKind::drive_path && !has_rows(name)) return;

    WantedVolume& volume = wanted_.try_emplace(name, WantedVolume{.name = name}).first->second;
    volume.key = has_own_name ? mount.source : key;
    volume.kind = kind;
    if (std::ranges::count(volume.declared, *storage) == 0) volume.declared.push_back(*storage);
    if (!key.empty()) volume.elsewhere = default_locations(key);
    std::erase(volume.elsewhere, volume.declared.front());
    volume.services.insert(service);
    if (!mount.read_only) volume.writers.insert(service);
    volume.is_external = volume.is_external || is_external;
    if (has_driver(spec_, mount)) volume.with_driver = &declaration->second;
    volume.is_seeded = volume.is_seeded || mount.has_upload();
  }

  void add_instance_volumes(const InstanceKey& instance) {
    for (const VolumeUse& use : volumes_of(state_.volumes, spec_, instance)) {
      if (!use.is_of_instance() || use.name.empty()) continue;
      const Storage& storage = copies_of(state_.volumes, use.name).front().second.storage;
      wanted_[use.name] = {.name = use.name,
                           .kind = use.kind,
                           .declared = {storage},
                           .services = {instance.service},
                           .writers = {instance.service}};
    }
  }

  const State& state_;
  const std::string& stack_;
  const StackSpec& spec_;
  const std::string folder_;
  const std::set<std::string> declared_;
  std::set<std::string> deployed_;
  std::map<std::string, WantedVolume> wanted_;
};

}  // namespace

bool WantedVolume::is_called(const std::string& word) const {
  return word == name || word == key || is_bind_source(word, name);
}

std::vector<WantedVolume> wanted_volumes(const State& state, const std::string& stack,
                                         const StackSpec& spec, const std::string& folder) {
  return VolumeCollector(state, stack, spec, folder).collect();
}

std::vector<WantedVolume> deployed_volumes(const State& state, const std::string& stack) {
  const auto row = state.stacks.find(stack);
  if (row == state.stacks.end()) return {};
  return wanted_volumes(state, stack, row->second.spec, "");
}

}  // namespace container
