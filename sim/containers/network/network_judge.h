#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "containers/model/state/state.h"
#include "sim/containers/container_judge.h"

namespace sim {

/// Checks the safety rules of the cluster network against the state of the machines.
/// docs/internals/simulation.md lists the rules and their exceptions.
class NetworkJudge {
 public:
  /// How often look() must be called.
  static constexpr core::Time kInterval = std::chrono::milliseconds(250);

  /// `hosts` must be complete, and none of their daemons may run after this object is destroyed.
  NetworkJudge(SimWorld& world, const ContainerHosts& hosts);
  NetworkJudge(const NetworkJudge&) = delete;
  NetworkJudge& operator=(const NetworkJudge&) = delete;

  void look();

  /// The first violation; empty: there was none.
  const std::string& breach() const { return breach_; }

  /// How often the checks met each situation that they are meant for.
  std::map<std::string, std::uint64_t> reached() const;

 private:
  using NodePair = std::pair<core::NodeId, core::NodeId>;

  void note(std::string breach);
  void note_apply(ContainerHost& host);
  void look_at_view(const container::StatePtr& view);
  void check_virtual_ips(const container::State& before, const container::State& after);
  void check_addresses();
  void check_floating_ip();
  void check_isolation();
  void check_fencing(ContainerHost& host);

  SimWorld& world_;
  const ContainerHosts& hosts_;
  std::string breach_;
  container::StatePtr newest_;
  std::set<core::NodeId> abandoned_;             // Removed while failover.handover was prompt.
  std::map<core::NodeId, core::Index> applied_;  // The view of each machine's newest plan.
  std::map<NodePair, core::Time> fenced_since_;  // In the first node's view, the second node.
  std::uint64_t starts_ = 0;
  std::uint64_t changes_ = 0;
  std::uint64_t reused_addresses_ = 0;
  std::uint64_t reused_subnets_ = 0;
  std::map<std::string, std::uint64_t> reached_;
};

/// Why the network of a cluster without faults does not work as `view` specifies; empty: it does.
/// Services named `flapping` restart constantly, so their backends are not compared.
std::string find_network_unrest(const ContainerHosts& hosts, const container::State& view,
                                const std::string& flapping = "");

}  // namespace sim
