#include "containers/model/schedule/standby.h"

#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/core/random.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/spec/parts.h"

namespace container {

std::optional<core::NodeId> standby_of(const State& state, const InstanceKey& instance,
                                       core::NodeId home) {
  const ServiceSpec* spec = find_spec(state, instance);
  if (spec == nullptr || spec->is_global || instance.slot != 1 || is_tied(*spec)) {
    return std::nullopt;
  }
  // Those that run beside it have the same one.
  const std::string first =
      group_of(state.stacks.at(instance.stack).spec, instance.service).front();
  const std::uint64_t service = core::crc32c(instance.stack + "." + first);
  const bool needs_network = is_on_cluster_network(state.stacks.at(instance.stack).spec, *spec);
  std::optional<core::NodeId> best;
  using Rank = std::pair<bool, std::uint64_t>;
  Rank most;
  for (const auto& [id, node] : state.nodes) {
    // One that could not fetch the image comes last.
    const std::uint64_t drawn = core::Random((service << 32) + core::raw(id)).next();
    const Rank rank{!lacks_image(node, *spec), drawn};
    if (id == home || (best && rank <= most)) continue;
    const bool fits = takes_work(node) && satisfies(id, node, spec->constraints) &&
                      find_missing_drive(node, *spec) == nullptr &&
                      (!needs_network || node.facts.network.missing.empty());
    if (!fits) continue;
    best = id;
    most = rank;
  }
  return best;
}

}  // namespace container
