#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "base/core/time.h"
#include "containers/service/node_ports.h"
#include "containers/service/runtime/networks/network_removals.h"

namespace drivers {

/// Removes the networks that stacks have left on this node, once nothing of them is here any more:
/// they were removed, or moved elsewhere.
class NetworkSweep {
 public:
  /// The stacks, and the key_of_bridge() of the networks, that have something here or soon will.
  using Stacks = std::function<std::set<std::string>()>;

  /// Differs from the name of every stack.
  static std::string key_of_bridge(const std::string& docker_name) { return "/" + docker_name; }

  NetworkSweep(const ContainerNodePorts& ports, NetworkRemovals& removals, std::string cluster,
               Stacks stacks)
      : ports_(ports),
        removals_(removals),
        cluster_(std::move(cluster)),
        stacks_(std::move(stacks)) {}

  /// Does something only if others are here than when it last did.
  ports::Task<void> run();

 private:
  const ContainerNodePorts& ports_;
  NetworkRemovals& removals_;
  const std::string cluster_;
  Stacks stacks_;
  std::optional<std::set<std::string>> swept_for_;
  core::Time not_before_{};  // After one that could not be removed.
};

}  // namespace drivers
