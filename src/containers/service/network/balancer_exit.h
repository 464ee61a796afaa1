#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/ports/signal.h"
#include "containers/service/network/network_keeper.h"
#include "containers/service/node_requests.h"

namespace drivers {

/// The node replies once its load balancing reflects that entry of the command log.
struct BalancingRequest {
  core::Index index{};
  using Reply = void;
  static constexpr NodeCall<OnlyField> kCall{NodeRequest::balancing};
};

/// Holds back the stop signal of this node's leaving runs until all nodes have confirmed that they
/// no longer balance connections to them, and LeavingRow::stop_delay_ms has passed.
class BalancerExit {
 public:
  using View = std::function<container::StatePtr()>;

  BalancerExit(const ContainerNodePorts& ports, NodeRequests& requests,
               const NetworkKeeper& network, core::NodeId self, View view);

  /// Runs until it is cancelled.
  ports::Task<void> run();

  /// The view has changed.
  void wake() { woken_.notify_all(); }

  bool has_left(const container::Run& run) const;

  /// Called when has_left() has become true for a run.
  std::function<void()> on_left = [] {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  struct Exit {
    core::Time at{};
    bool has_left = false;
  };

  ports::Task<void> await_nodes(container::StatePtr view);
  ports::Task<void> ask(core::NodeId node, std::string name, core::Index index);
  ports::Task<core::Result<void>> confirm(core::NodeId node, core::Index index);
  std::optional<core::Time> release_due(const container::State& view);

  const ContainerNodePorts& ports_;
  NodeRequests& requests_;
  const NetworkKeeper& network_;
  const core::NodeId self_;
  View view_;
  std::map<container::Run, Exit> exits_;
  std::size_t awaited_ = 0;
  ports::Signal woken_;
  ports::Signal answered_;
};

}  // namespace drivers
