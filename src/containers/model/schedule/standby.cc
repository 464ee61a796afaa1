#include "containers/model/schedule/standby.h"

#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/core/random.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {

std::optional<core::NodeId> standby_of(const State& state, const InstanceKey& instance,
                                       core::NodeId home) {
  const ServiceSpec* spec = find_spec(state, instance);
  if (spec == nullptr || spec->is_global || instance.slot != 1) return std::nullopt;
  const StackSpec& stack = state.stacks.at(instance.stack).spec;
  // An anonymous volume may be on the drive.
  const bool is_free = !stack.behavior().instance_folder.empty() &&
                       pins_against(state, instance, core::NodeId{}).empty();
  if (is_tied(*spec) && !is_free) return std::nullopt;
  // Those that run beside it have the same one.
  const std::string first =
      is_host_bound(stack, *spec) ? "" : find_group(state, instance)->services.begin()->first;
  const std::uint64_t service = core::crc32c(instance.stack + "." + first);
  const bool needs_network = is_on_cluster_network(stack, *spec);
  std::optional<core::NodeId> best;
  using Rank = std::pair<bool, std::uint64_t>;
  Rank most;
  for (const auto& [id, node] : state.nodes) {
    // One that could not fetch the image comes last.
    const std::uint64_t drawn = core::Random((service << 32) + core::raw(id)).next();
    const Rank rank{!lacks_image(node, *spec), drawn};
    if (id == home || (best && rank <= most)) continue;
    const bool fits = takes_work(node) && satisfies(id, node, spec->constraints) &&
                      !node.facts.is_disk_full &&
                      find_missing_drive(state, instance, node).empty() &&
                      (!needs_network || node.facts.network.missing.empty());
    if (!fits) continue;
    best = id;
    most = rank;
  }
  return best;
}

}  // namespace container
