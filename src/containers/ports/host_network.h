#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"
#include "containers/model/network/address_layout.h"
#include "containers/model/network/dns/dns_message.h"
#include "containers/model/network/floating_ip.h"
#include "containers/model/network/flows.h"
#include "containers/model/network/name_views.h"
#include "containers/model/network/network_plan.h"
#include "containers/model/network/network_state.h"
#include "containers/model/network/rules.h"

namespace ports {

/// What a host offers to the cluster network.
struct HostNetworkFacts {
  std::string public_key;  // Of this node's current tunnel key. Empty if something is missing.
  std::string missing;     // What the host lacks, with the remedy. Empty: nothing.
  std::uint32_t link_mtu = 0;
  std::vector<container::HostRoute> routes;  // Ascending. Without the cluster network's own routes.
  container::ResolverSettings resolver;
};

/// The state of a host on which a plan is in effect.
struct HostNetworkStatus {
  std::vector<container::Subnet> attached;  // Networks whose Docker bridge is connected.
  std::vector<core::NodeId> unreached;      // Peers that stopped responding through the tunnel.
  std::vector<std::string> blocked_ports;   // Ingress ports that another program uses.
  std::vector<core::NodeId> silent = {};  // Peers that have not responded for about three seconds.
};

/// The network configuration of this machine. Everything that it installs outlives the process, so
/// traffic and name resolution continue without the daemon.
///
/// Called from one thread. Calls to inspect() and apply() do not overlap each other, and neither
/// delays the calls about the floating IP. containers/adapters/network and
/// sim/containers/host_network.h implement this class.
class HostNetwork {
 public:
  HostNetwork() = default;
  HostNetwork(const HostNetwork&) = delete;
  HostNetwork& operator=(const HostNetwork&) = delete;
  virtual ~HostNetwork() = default;

  /// Changes nothing on the host. `peers` are the hosts of the other nodes. unavailable: the answer
  /// depends on Docker, which has not responded yet.
  virtual Task<core::Result<HostNetworkFacts>> inspect(std::vector<std::string> peers) = 0;

  /// Makes the host match the plan, and repairs what others have changed since the last call. Cheap
  /// if nothing has changed; call it about once a second. After an error, any part of the plan may
  /// be in effect.
  virtual Task<core::Result<HostNetworkStatus>> apply(
      std::shared_ptr<const container::NetworkPlan> plan) = 0;

  /// Asks the address's subnet by ARP whether a machine uses the address, which takes less than a
  /// second. Returns that machine's hardware address. Empty: none responded, or this machine has
  /// the address from hold_address().
  virtual Task<core::Result<std::string>> probe_address(container::Ipv4 address) = 0;

  /// Adds or renews the address on the interface of its subnet, and announces it by ARP. The kernel
  /// removes the address by `deadline`. fenced: the deadline is too close, and nothing changed.
  virtual Task<core::Result<void>> hold_address(container::Ipv4 address, core::Time deadline) = 0;

  /// Removes an address that any process added with hold_address(). Succeeds if there is none.
  virtual Task<core::Result<void>> drop_address(container::Ipv4 address) = 0;
};

}  // namespace ports
