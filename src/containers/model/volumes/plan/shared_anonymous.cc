#include "containers/model/volumes/plan/shared_anonymous.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// The service that shared its anonymous volume at `target` under this name; empty: none did.
std::string sharing_service(const std::string& stack, const std::string& name, const VolumeRow& row,
                            const std::string& target) {
  for (const InstanceKey& user : row.users) {
    if (name == stack + "_" + shared_volume_key(user.service, target)) return user.service;
  }
  return "";
}

/// Whether the data at a target of `owner` may be meant for `service`.
bool may_inherit(const PlanDraft& draft, const std::string& service, const std::string& owner) {
  if (owner == service) return true;
  const bool is_added = find_spec(draft.state, {draft.request.stack, service, 1}) == nullptr;
  return is_added && !owner.empty() && !draft.request.spec.services.contains(owner);
}

/// A volume with data that the service had at `target`, and that the request no longer mounts.
const VolumeRows::value_type* find_earlier_data(const PlanDraft& draft,
                                                const std::vector<WantedVolume>& wanted,
                                                const std::string& service,
                                                const std::string& target, bool only_shared) {
  const std::string& stack = draft.request.stack;
  for (const auto& copy : draft.state.volumes.rows) {
    const VolumeRow& row = copy.second;
    if (row.stack != stack || row.is_retired() || row.phase == VolumePhase::expected) continue;
    const bool is_own = !only_shared && row.target == target && !row.users.empty();
    const std::string owner =
        is_own ? row.users.front().service : sharing_service(stack, copy.first.name, row, target);
    if (!may_inherit(draft, service, owner)) continue;
    if (std::ranges::count(wanted, copy.first.name, &WantedVolume::name) == 0) return &copy;
  }
  return nullptr;
}

void check_now_shared(PlanDraft& draft, const std::vector<WantedVolume>& wanted,
                      const std::string& service, const Mount& mount) {
  const WantedVolume volume{.name = draft.request.stack + "_" + mount.source, .key = mount.source};
  if (!copies_of(draft.state.volumes, volume.name).empty()) return;
  const auto* earlier = find_earlier_data(draft, wanted, service, mount.target, false);
  if (earlier == nullptr || draft.is_chosen(draft.request.choices.new_volumes, volume)) return;
  draft.refusals.emplace(
      volume.name,
      fmt::format("would replace the data of service {0} at {1}, because `volumes_from` shares "
                  "that path. Stop the service and run `clouduler volume export {2} | clouduler "
                  "volume import {3}{4}` first, or pass --new-volume {3} to start with an empty "
                  "volume",
                  service, mount.target, earlier->first.name, volume.name,
                  earlier->first.node.empty() ? "" : " --node " + earlier->first.node));
}

void check_no_longer_shared(PlanDraft& draft, const std::vector<WantedVolume>& wanted,
                            const std::string& service, const Mount& mount) {
  const auto* earlier = find_earlier_data(draft, wanted, service, mount.target, true);
  if (earlier == nullptr) return;
  const InstanceKey first{draft.request.stack, service, 1};
  const std::string& name = earlier->first.name;
  // The user has already chosen the instance's own volume, unless it is older than the shared one.
  const Texts own = instance_volumes_of(draft.state.volumes, first);
  if (own.contains(mount.target) &&
      copies_of(draft.state.volumes, own.at(mount.target)).front().second.changed >
          earlier->second.changed) {
    return;
  }
  const WantedVolume volume{.name = own.contains(mount.target) ? own.at(mount.target)
                                                               : address_of(first, mount.target)};
  if (draft.is_chosen(draft.request.choices.new_volumes, volume)) return;
  draft.refusals.emplace(
      volume.name,
      fmt::format("would replace the data of service {} at {}, which is in volume {} because "
                  "`volumes_from` shared it. Mount that volume there as an external volume, or "
                  "pass --new-volume {} to start with an empty volume",
                  service, mount.target, name, volume.name));
}

}  // namespace

void check_shared_anonymous(PlanDraft& draft, const std::vector<WantedVolume>& wanted) {
  for (const auto& [name, service] : draft.request.spec.services) {
    for (const Mount& mount : service.mounts) {
      if (is_shared_anonymous(service, mount)) {
        check_now_shared(draft, wanted, name, mount);
      } else if (mount.kind == MountKind::volume && mount.source.empty()) {
        check_no_longer_shared(draft, wanted, name, mount);
      }
    }
  }
}

}  // namespace container
