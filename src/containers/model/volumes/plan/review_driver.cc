#include "containers/model/volumes/plan/review_driver.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "containers/model/placement/constraints.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Docker reports a managed plugin with its tag.
std::string_view without_default_tag(std::string_view driver) {
  constexpr std::string_view kDefaultTag = ":latest";
  return driver.ends_with(kDefaultTag) ? driver.substr(0, driver.size() - kDefaultTag.size())
                                       : driver;
}

/// Docker cannot change a volume. Like compose without `--yes`, a deploy never recreates one.
void warn_of_changed_options(PlanDraft& draft, const WantedVolume& volume, const VolumeKey& key,
                             const VolumeRow& row) {
  const auto found = draft.reported(key, row.storage);
  const bool is_replaced = std::ranges::count(draft.plan.changes.retired, key) > 0;
  if (!found || !found->exists || volume.is_external || is_replaced) return;
  if (volume.with_driver == nullptr && row.stack != draft.request.stack) return;
  const VolumeSpec declared = volume.with_driver != nullptr ? *volume.with_driver : VolumeSpec();
  if (without_default_tag(found->driver) == without_default_tag(declared.driver) &&
      found->sealed_options == declared.sealed_options) {
    return;
  }
  draft.plan.warnings.push_back(fmt::format(
      "warning: volume {0} on {1} was created with another driver or other driver_opts, and keeps "
      "them; to apply the new ones, {2}",
      volume.name, location_text(key, row.storage),
      found->has_driver ? "give the volume another `name`"
                        : "pass --new-volume " + volume.name +
                              ", which keeps the present data as "
                              "a retired copy"));
}

/// A declared driver never took effect on a volume that existed. Returns whether the request has
/// removed that declaration, so that the volume can move again.
bool release_plain_volume(PlanDraft& draft, const State& after, const WantedVolume& volume) {
  const auto copies = copies_of(after.volumes, volume.name);
  if (volume.with_driver != nullptr || copies.empty()) return false;
  const auto& [key, row] = copies.front();
  const auto found = draft.reported(key, row.storage);
  if (!found || !found->exists || found->has_driver) return false;
  if (row.stack != draft.request.stack || row.job != core::Index{}) return false;
  draft.plan.changes.put.try_emplace(key, row).first->second.has_driver = false;
  return true;
}

}  // namespace

bool involves_driver(const State& state, const WantedVolume& volume) {
  return volume.with_driver != nullptr ||
         std::ranges::any_of(copies_of(state.volumes, volume.name), [&state](const auto& copy) {
           return is_driver_volume(state, copy.first);
         });
}

void review_driver(PlanDraft& draft, const State& after, const WantedVolume& volume) {
  if (!involves_driver(after, volume) || draft.refusals.contains(volume.name)) return;
  Words nodes;
  for (const auto& [key, row] : copies_of(after.volumes, volume.name)) {
    nodes.push_back(key.node);
    warn_of_changed_options(draft, volume, key, row);
  }
  if (release_plain_volume(draft, after, volume)) return;
  if (nodes.size() > 1) {
    draft.refusals.emplace(
        volume.name, fmt::format("has copies on the nodes {}, but a volume with a driver can be on "
                                 "only one node. Name another volume, or pass --new-volume {}",
                                 fmt::join(nodes, ", "), volume.name));
  }
  for (const std::string& name : volume.services) {
    const ServiceSpec& service = draft.request.spec.services.at(name);
    const auto suits = [&service](const auto& node) {
      return satisfies(node.first, node.second, service.constraints);
    };
    if (!service.is_global || std::ranges::count_if(after.nodes, suits) <= 1) continue;
    draft.refusals.emplace(
        volume.name,
        fmt::format("has a driver, so all its users must run on one node, but service {} is "
                    "global. Constrain the service to one node, or mount a drive or a tmpfs",
                    name));
  }
}

}  // namespace container
