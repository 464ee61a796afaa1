#include "base/cluster/feature.h"

#include <fmt/format.h>

namespace cluster {

std::string Feature::refusal(std::uint32_t cluster_level) const {
  return fmt::format(
      "{} needs format level {}, but this cluster is at level {}. Run `{}` once all nodes are "
      "upgraded and none will return to an older release",
      name, level, cluster_level, upgrade_command);
}

core::Result<void> Feature::require(std::uint32_t cluster_level) const {
  if (cluster_level >= level) return {};
  return core::fail(core::Errc::conflict, refusal(cluster_level));
}

}  // namespace cluster
