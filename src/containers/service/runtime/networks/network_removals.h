#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/ports/signal.h"
#include "containers/model/state/state.h"
#include "containers/service/node_ports.h"

namespace drivers {

/// Removes unused Docker networks without taking one from a container that is about to start.
/// Docker protects only the networks of running containers, and it reports a network as existing
/// until its removal is complete, which takes hundreds of milliseconds.
class NetworkRemovals {
 public:
  using View = std::function<container::StatePtr()>;

  NetworkRemovals(const ContainerNodePorts& ports, core::NodeId self, View view)
      : ports_(ports), self_(self), view_(std::move(view)), ended_(ports.executor) {}

  /// Removes the network with this Docker name, unless an instance that is placed on this node
  /// needs it. Returns whether the network is gone.
  ports::Task<core::Result<bool>> remove_if_unneeded(std::string name);

  /// Waits for the removals that are in progress. Call it before creating the networks of a placed
  /// instance; later removals leave those networks alone.
  ports::Task<void> await_pending();

  /// Waits until no other caller holds a turn, and returns one. A caller that replaces leftover
  /// networks holds it, so that it does not remove the network that another has just created.
  ports::Task<std::shared_ptr<void>> take_turn();

 private:
  const ContainerNodePorts& ports_;
  const core::NodeId self_;
  View view_;
  std::uint64_t begun_ = 0;
  std::set<std::uint64_t> pending_;  // Each removal has the value of begun_ at its beginning.
  ports::Signal ended_;
  std::weak_ptr<void> turn_;
};

}  // namespace drivers
