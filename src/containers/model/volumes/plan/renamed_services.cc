#include "containers/model/volumes/plan/renamed_services.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

struct OwnedVolume {
  InstanceKey instance;
  std::string target;
  std::string name;
  const VolumeRow* row = nullptr;
};

using OwnedVolumes = std::vector<OwnedVolume>;

/// Without the tag and the digest.
std::string_view repository_in(std::string_view image) {
  image = image.substr(0, image.find('@'));
  const std::size_t colon = image.rfind(':');
  const bool is_port = image.find('/', colon) != std::string_view::npos;
  return is_port ? image : image.substr(0, colon);
}

bool has_same_image(const ServiceSpec& service, const OwnedVolume& volume) {
  return repository_in(service.image) == repository_in(volume.row->image);
}

/// Whether the service's containers would have a volume of their own at the volume's path.
bool has_place_for(const ServiceSpec& service, const OwnedVolume& volume) {
  Words image_volumes;
  if (has_same_image(service, volume)) image_volumes.push_back(volume.target);
  return std::ranges::count(instance_volume_targets(service, image_volumes), volume.target) > 0;
}

class RenameFinder {
 public:
  explicit RenameFinder(PlanDraft& draft)
      : draft_(draft), stack_(draft.request.stack), services_(draft.request.spec.services) {
    const VolumeTable& table = draft.state.volumes;
    for (const InstanceKey& instance : instances_with_volumes(table, stack_)) {
      for (const auto& [target, name] : instance_volumes_of(table, instance)) {
        const VolumeRow& row = copies_of(table, name).front().second;
        if (row.phase == VolumePhase::expected && !row.is_inferred) continue;
        owned_[instance.service].push_back({instance, target, name, &row});
      }
    }
  }

  void follow() {
    const bool is_deployed = draft_.state.stacks.contains(stack_);
    std::map<std::string, Words> successors;
    std::map<std::string, int> predecessors;
    Words removed_earlier;
    for (const auto& [service, volumes] : owned_) {
      if (services_.contains(service)) {
        check_mode(service, volumes);
      } else if (follow_choice(volumes)) {
        continue;
      } else if (is_deployed && deployed(service) == nullptr) {
        removed_earlier.push_back(service);
      } else {
        successors[service] = successors_of(volumes);
        for (const std::string& next : successors[service]) predecessors[next] += 1;
      }
    }
    for (const auto& [service, next] : successors) {
      if (next.empty()) continue;
      const OwnedVolumes& volumes = owned_.at(service);
      const bool is_certain = next.size() == 1 && predecessors[next.front()] == 1 &&
                              !owned_.contains(next.front()) &&
                              has_same_image(services_.at(next.front()), volumes.front());
      if (is_certain) {
        hand_over(volumes, next.front());
      } else {
        ask_for_successor(volumes.front(), next);
      }
    }
    for (const std::string& service : removed_earlier) check_late_successors(owned_.at(service));
  }

 private:
  void ask_for_successor(const OwnedVolume& volume, const Words& next) {
    draft_.refusals.emplace(
        volume.name,
        fmt::format("has the data of service {1} at {2}, and service {3} may be its successor. "
                    "Pass --adopt-volume {0}={4} to hand the data over, or --new-volume {0} to "
                    "leave it behind",
                    volume.name, volume.instance.service, volume.target, fmt::join(next, " or "),
                    next.front()));
  }

  /// A service that an earlier deploy removed can return under another name, for example by a
  /// rollback. A restore leaves that decision to the start, so stopped services count as new.
  void check_late_successors(const OwnedVolumes& volumes) {
    Words next;
    for (const auto& [name, service] : services_) {
      const bool is_new =
          deployed(name) == nullptr || is_stopped(draft_.state.stacks.at(stack_), name);
      const auto fits = [&, &heir = service](const OwnedVolume& one) {
        return has_same_image(heir, one) && can_inherit(heir, one);
      };
      if (!is_new || has_first_volume(name) || heirs_.contains(name)) continue;
      if (std::ranges::any_of(volumes, fits)) next.push_back(name);
    }
    if (!next.empty()) ask_for_successor(volumes.front(), next);
  }

  /// A version from the history has a drive's mount for a volume that was on the drive at the time.
  bool can_inherit(const ServiceSpec& service, const OwnedVolume& volume) const {
    const auto mounts_it = [&](const Mount& mount) {
      const std::string address = address_of(Storage{mount.source, mount.path});
      return mount.kind == MountKind::drive && mount.target == volume.target &&
             volume_at(draft_.state.volumes, address) == volume.name;
    };
    return has_place_for(service, volume) ||
           (has_same_image(service, volume) && std::ranges::any_of(service.mounts, mounts_it));
  }

  const ServiceSpec* deployed(const std::string& service) const {
    return find_spec(draft_.state, {stack_, service, 1});
  }

  bool has_first_volume(const std::string& service) const {
    const auto is_first = [](const OwnedVolume& one) { return one.instance.slot == 1; };
    const auto found = owned_.find(service);
    return found != owned_.end() &&
           (services_.at(service).is_global || std::ranges::any_of(found->second, is_first));
  }

  /// Returns whether the user has decided what becomes of the service's volumes.
  bool follow_choice(const OwnedVolumes& volumes) {
    bool is_decided = false;
    for (const OwnedVolume& volume : volumes) {
      const WantedVolume named{.name = volume.name};
      is_decided = draft_.is_chosen(draft_.request.choices.new_volumes, named) || is_decided;
      for (const std::string& next : draft_.adoption_of(named).value_or(std::set<std::string>())) {
        if (!services_.contains(next)) continue;
        hand_over(volumes, next);
        return true;
      }
    }
    return is_decided;
  }

  Words successors_of(const OwnedVolumes& volumes) const {
    const bool is_deployed = draft_.state.stacks.contains(stack_);
    Words names;
    for (const auto& [name, service] : services_) {
      const bool is_new = is_deployed ? deployed(name) == nullptr : !has_first_volume(name);
      const auto fits = [this, &next = service](const OwnedVolume& one) {
        return can_inherit(next, one);
      };
      if (is_new && std::ranges::any_of(volumes, fits)) names.push_back(name);
    }
    return names;
  }

  void hand_over(const OwnedVolumes& volumes, const std::string& service) {
    Texts& aliases = draft_.plan.changes.aliases;
    heirs_.insert(service);
    for (const OwnedVolume& volume : volumes) {
      aliases.try_emplace(address_of(volume.instance, volume.target), "");
      const InstanceKey heir{stack_, service, volume.instance.slot};
      aliases[address_of(heir, volume.target)] = volume.name;
      for (const auto& [key, row] : copies_of(draft_.state.volumes, volume.name)) {
        (draft_.plan.changes.put[key] = row).users = {heir};
      }
      draft_.origins[volume.name] = volume.instance.service;
    }
  }

  /// The slot of a global instance is a node's number, so its volumes do not fit a replica's.
  void check_mode(const std::string& service, const OwnedVolumes& volumes) {
    const ServiceSpec* before = deployed(service);
    if (before == nullptr || before->is_global == services_.at(service).is_global) return;
    for (const OwnedVolume& volume : volumes) {
      const WantedVolume named{.name = volume.name};
      if (volume.row->kind != VolumeKind::anonymous ||
          !has_place_for(services_.at(service), volume)) {
        continue;
      }
      if (draft_.is_chosen(draft_.request.choices.new_volumes, named)) {
        draft_.plan.changes.aliases[address_of(volume.instance, volume.target)] = "";
        for (const auto& [key, row] : copies_of(draft_.state.volumes, volume.name)) {
          (draft_.plan.changes.put[key] = row).users.clear();
        }
        continue;
      }
      draft_.refusals.emplace(
          volume.name, fmt::format("belongs to {1}, and cannot follow the change of the service's "
                                   "mode. Pass --new-volume {0} to leave it behind",
                                   volume.name, text_of(volume.instance)));
    }
  }

  PlanDraft& draft_;
  const std::string& stack_;
  const std::map<std::string, ServiceSpec>& services_;
  std::map<std::string, OwnedVolumes> owned_;  // By service.
  std::set<std::string> heirs_;                // The services that this plan hands volumes to.
};

}  // namespace

void follow_renamed_services(PlanDraft& draft) {
  RenameFinder(draft).follow();
}

}  // namespace container
