#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/model/network/tunnel_witness.h"
#include "containers/model/quorum/evidence.h"
#include "containers/model/reconcile/found.h"
#include "containers/model/state/state.h"
#include "containers/service/node_ports.h"

namespace drivers {

/// Keeps the host's network configuration equal to plan_network() of the view.
class NetworkKeeper {
 public:
  using View = std::function<container::StatePtr()>;

  NetworkKeeper(const ContainerNodePorts& ports, core::NodeId self, View view);

  /// Runs until it is cancelled.
  ports::Task<void> run();

  /// The view has changed.
  void wake();

  /// Takes a proof of quorum. The host is left as an earlier process configured it until the view
  /// has caught up with a proof, because the view of a starting node can be arbitrarily old.
  void see(const container::Quorum& quorum);

  /// Applies the current view, and checks that the networks of `addresses` are connected to their
  /// Docker bridges. Call it before the container of the run is created.
  ports::Task<core::Result<void>> attach(container::Run run, container::Addresses addresses);

  /// What the node reports in NodeFacts::network.
  const container::NodeNetwork& facts() const { return facts_; }
  const container::ResolverSettings& resolver() const { return resolver_; }

  /// The node's HTTPS proxy has been given the routes as of that entry.
  void note_proxy_configured(core::Index index) { proxy_configured_ = index; }

  /// Waits until the host and its HTTPS proxy balance connections as of that entry or a later one,
  /// or balance none. Fails after kConfigureTimeout.
  ports::Task<core::Result<void>> await_configured(core::Index index) const;
  static constexpr core::Time kConfigureTimeout = std::chrono::seconds(10);

  /// The ingress ports, such as `80/tcp`, that the host had open after its last change.
  const container::Words& open_ports() const { return open_ports_; }

  /// Whether the view has caught up with a proof of quorum since this process started.
  bool is_view_current() const { return first_committed_ && view_()->applied >= *first_committed_; }

  /// As ports::HostNetworkStatus::silent.
  const std::set<core::NodeId>& silent_nodes() const { return silent_; }

  /// Whether facts() is complete enough for the node's first report.
  bool is_ready() const;

  /// Whether the host has been configured once without a withheld run (withheld_runs.h).
  bool has_applied_all_runs() const { return has_applied_all_runs_; }

  /// This node's containers; null until Docker has listed them.
  std::function<const std::vector<container::Found>*()> containers;
  std::function<void(const std::string&)> log_line = [](const std::string&) {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  bool is_available(const container::State& view) const;
  ports::Task<void> inspect(container::StatePtr view);
  ports::Task<void> apply(container::StatePtr view);

  const ContainerNodePorts& ports_;
  const core::NodeId self_;
  View view_;
  container::NodeNetwork facts_;
  container::ResolverSettings resolver_;
  container::TunnelWitness witness_;
  std::optional<core::Time> inspected_;
  std::optional<core::Index> first_committed_;  // By the first proof of quorum.
  core::Index planned_{};                       // The view that plan_ was made from.
  core::Index configured_{};                    // The newest view that the host was configured for.
  core::Index proxy_configured_{};
  std::shared_ptr<const container::NetworkPlan> plan_;
  std::set<container::Run> withheld_;  // Their addresses are not in plan_.
  std::vector<container::Subnet> attached_;
  container::Words open_ports_;
  std::set<core::NodeId> silent_;
  std::uint64_t passes_begun_ = 0;
  std::uint64_t passes_done_ = 0;
  bool has_applied_all_runs_ = false;
  bool is_due_ = false;
  ports::Signal woken_;
  ports::Signal passed_;
};

}  // namespace drivers
