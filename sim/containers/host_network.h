#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "containers/ports/host_network.h"
#include "sim/base/world.h"
#include "sim/containers/machine.h"
#include "sim/containers/peers.h"

namespace sim {

class MachineNetwork;
using NetworkPlanPtr = std::shared_ptr<const container::NetworkPlan>;

/// The subnet that all simulated machines are connected to.
inline constexpr container::Subnet kLanSubnet{container::make_ipv4(192, 168, 7, 0), 24};

/// The local network that carries the tunnels. It has the same partitions as the daemons' messages.
struct SimLan {
  PeerNet& links;
  std::map<core::NodeId, const MachineNetwork*> machines = {};
  std::map<container::Ipv4, std::string> others = {};  // Hardware addresses of other machines.
};

struct HostNetworkFaults {
  std::uint64_t failures = 0;  // In percent of the calls.
  core::Time max_latency{};    // Of inspect() and apply(), in addition to the usual latency.
  bool operator==(const HostNetworkFaults&) const = default;
};

/// The network state in one machine's kernel. It survives the daemon, and a power cut erases it.
class MachineNetwork {
 public:
  /// `lan` may be null; the machine then has no tunnels.
  MachineNetwork(SimWorld& world, SimLan* lan, core::NodeId node, const SimMachine& machine);
  MachineNetwork(const MachineNetwork&) = delete;
  MachineNetwork& operator=(const MachineNetwork&) = delete;

  std::string missing;  // What the host lacks. Empty: nothing.
  std::vector<container::HostRoute> routes{{kLanSubnet, true}};
  std::uint32_t key_version = 1;   // Raising it replaces the tunnel key, as a key rotation does.
  bool is_tunnel_blocked = false;  // A firewall drops the tunnel's packets, but no others.
  std::map<std::string, std::string> taken_ports;  // Other programs, by a port such as `80/tcp`.
  HostNetworkFaults faults;
  std::function<void()> on_apply = [] {};  // Called when the daemon begins to apply a plan.

  void power_off();
  /// The kernel's timers stop, so an address outlives its deadline by the length of the suspend.
  void suspend();
  void wake_up();

  core::NodeId node() const { return node_; }
  const SimMachine& machine() const { return machine_; }

  /// The plans from which the router's rules and DNS views, and the tunnel's peers, were made. They
  /// can differ after a failed apply(). Both are empty while nothing is installed.
  const container::NetworkPlan& rules() const { return *rules_; }
  const container::NetworkPlan& tunnel() const { return *tunnel_; }
  bool is_attached(const container::Subnet& subnet) const { return attached_.contains(subnet); }
  /// How often the plans in effect have changed.
  std::uint64_t changes() const { return changes_; }
  /// Whether an injected fault can delay the next plan.
  bool is_impaired() const;

  /// The machine that decrypts this machine's packets for `peer`; null: the keys or ports differ.
  const MachineNetwork* tunnel_end(core::NodeId peer) const;
  /// Whether the local network carries tunnel packets to `other` and back.
  bool has_link_to(const MachineNetwork& other) const;

  /// A period in which the machine has a floating address on its interface.
  struct Holding {
    container::Ipv4 address = 0;
    core::Time began{};
    core::Time ends{};  // In the future while the machine has the address.
    std::uint64_t generation = 1;
    bool is_after_suspend = false;  // The rest of a lifetime that began before a suspend.
  };
  const std::vector<Holding>& holdings() const { return holdings_; }
  bool has_address(container::Ipv4 address) const;

 private:
  friend class SimHostNetwork;

  std::string current_key() const;
  bool has_peer(const MachineNetwork& other) const;
  void install(const NetworkPlanPtr& plan, const std::string& key, bool is_partial);
  void add_address(container::Ipv4 address, core::Time ends);
  void remove_address(container::Ipv4 address);

  SimWorld& world_;
  SimLan* const lan_;
  const core::NodeId node_;
  const SimMachine& machine_;
  NetworkPlanPtr rules_;
  NetworkPlanPtr tunnel_;
  std::string tunnel_key_;
  std::set<container::Subnet> attached_;
  std::vector<Holding> holdings_;
  std::map<container::Ipv4, core::Time> suspended_lifetimes_;
  core::Time slow_until_{};  // The end of the last call that an injected fault delayed.
  std::uint64_t changes_ = 0;
  bool is_suspended_ = false;
};

/// One daemon's access to the network state of its machine.
class SimHostNetwork final : public ports::HostNetwork {
 public:
  SimHostNetwork(SimWorld& world, MachineNetwork& host) : world_(world), host_(host) {}

  ports::Task<core::Result<ports::HostNetworkFacts>> inspect(
      std::vector<std::string> peers) override;
  ports::Task<core::Result<ports::HostNetworkStatus>> apply(NetworkPlanPtr plan) override;
  ports::Task<core::Result<std::string>> probe_address(container::Ipv4 address) override;
  ports::Task<core::Result<void>> hold_address(container::Ipv4 address,
                                               core::Time deadline) override;
  ports::Task<core::Result<void>> drop_address(container::Ipv4 address) override;

 private:
  core::Time draw_tool_latency();
  bool draw_failure() { return world_.random().chance(host_.faults.failures); }
  void ping(const container::NetworkPlan& plan);

  SimWorld& world_;
  MachineNetwork& host_;
  std::string key_;
  std::string previous_key_;
  std::map<core::NodeId, int> missed_pings_;
  core::Time pinged_{};
};

}  // namespace sim
