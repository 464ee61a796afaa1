#include "containers/model/volumes/plan/old_project.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Swarm keeps the containers of earlier tasks, so only the first refusal of a name counts.
void refuse_once(PlanDraft& draft, const std::string& name, const std::string& text) {
  if (!draft.refusals.contains(name)) draft.refusals.emplace(name, text);
}

void check_anonymous_data(PlanDraft& draft, const std::string& node, const ProjectContainer& old) {
  const ServiceSpec& service = draft.request.spec.services.at(old.service);
  const InstanceKey first{draft.request.stack, old.service, 1};
  const Texts recorded = instance_volumes_of(draft.state.volumes, first);
  for (const auto& [target, name] : old.anonymous) {
    const auto mount = std::ranges::find(service.mounts, target, &Mount::target);
    const bool starts_empty =
        mount != service.mounts.end() && is_shared_anonymous(service, *mount)
            ? copies_of(draft.state.volumes, first.stack + "_" + mount->source).empty()
            : std::ranges::count(instance_volume_targets(service, {target}), target) > 0;
    if (!starts_empty || recorded.contains(target)) continue;
    const WantedVolume volume{.name = address_of(first, target)};
    if (draft.is_chosen(draft.request.choices.new_volumes, volume)) continue;
    refuse_once(draft, volume.name,
                fmt::format("would start empty, but container {} on node {} has data at that path, "
                            "in the anonymous volume {}. Mount that volume as an external volume, "
                            "or pass --new-volume {} to leave it behind",
                            old.name, node, name, volume.name));
  }
}

/// An upload is not a snapshot, and lacks whatever the old container writes afterwards.
void check_uploaded_data(PlanDraft& draft, const std::string& node, const ProjectContainer& old,
                         const WantedVolume& volume) {
  if (volume.kind != VolumeKind::bind || !volume.writers.contains(old.service)) return;
  if (draft.is_chosen(draft.request.choices.foreign_writers, volume)) return;
  std::string source;
  for (const std::string& sent : draft.request.sent_sources) {
    if (is_bind_source(sent, volume.name)) source = sent;
  }
  refuse_once(draft, volume.name,
              fmt::format("is a copy of {}, and container {} on node {} may still write to the "
                          "original. Stop that container, or pass --allow-foreign-writers {} to "
                          "accept an incomplete copy",
                          source.empty() ? "a relative bind" : source, old.name, node,
                          source.empty() ? volume.name : source));
}

}  // namespace

void check_old_project(PlanDraft& draft, const std::vector<WantedVolume>& wanted) {
  const VolumeRequest& request = draft.request;
  std::set<std::string> warned;
  for (const bool is_running : {true, false}) {
    for (const auto& [node, containers] : request.old_containers) {
      for (const ProjectContainer& old : containers) {
        const auto service = request.spec.services.find(old.service);
        if (old.is_running != is_running || service == request.spec.services.end()) continue;
        if (find_spec(draft.state, {request.stack, old.service, 1}) != nullptr) continue;
        check_anonymous_data(draft, node, old);
        for (const WantedVolume& volume : wanted) {
          if (is_running) check_uploaded_data(draft, node, old, volume);
        }
        if (!has_host_data(service->second) || !warned.insert(old.service).second) continue;
        draft.plan.warnings.push_back(fmt::format(
            "warning: service {0} writes to a host directory, which the cluster does not track; "
            "to take over the data of container {1}, stop that container first, and give the "
            "service the constraint `node.name == {2}`",
            old.service, old.name, node));
      }
    }
  }
}

}  // namespace container
