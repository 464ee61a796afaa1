#pragma once

#include <set>
#include <string>
#include <vector>

#include "containers/model/state/instance_key.h"
#include "sim/containers/container_judge.h"

namespace sim {

/// The interface of a running container on the bridge of a cluster network.
struct Interface {
  const MachineNetwork* host = nullptr;
  container::Run run;
  std::string container;
  SimMachine::Endpoint endpoint;
};

std::string text_of(const Interface& interface);

/// Follows packets through the plans that are in effect on the machines at one moment, by the rules
/// that container::router_rules() and WireGuard enforce. It consults no daemon and no view.
class DataPath {
 public:
  using Receivers = std::set<const Interface*>;

  /// With `Links::ideal`, partitions and blocked tunnels stop no packet. A safety check must not
  /// depend on them, because they can end at any moment.
  enum class Links : std::uint8_t { ideal, real };

  DataPath(const ContainerHosts& hosts, Links links);

  const std::vector<Interface>& interfaces() const { return interfaces_; }

  /// All interfaces that a new connection to a container's address or a virtual IP can arrive at.
  Receivers send(const Interface& from, container::Ipv4 to) const;

  /// The same for a connection from outside to an ingress port of `host`.
  Receivers send_to_port(const MachineNetwork& host, std::uint16_t port, bool is_udp) const;

  /// Whether the router of `host` accepts a packet with this source from the tunnel to `peer`.
  static bool admits(const MachineNetwork& host, core::NodeId peer, container::Ipv4 source);

  /// The DNS view that serves queries from the interface; null: there is none.
  static const container::NameView* name_view(const Interface& client);

  static std::vector<container::Ipv4> resolve(const Interface& client, const std::string& name);

 private:
  void route(const MachineNetwork& host, container::Ipv4 source, container::Ipv4 to,
             Receivers& receivers) const;
  void deliver(const MachineNetwork& host, const container::Subnet& bridge, container::Ipv4 to,
               Receivers& receivers) const;

  const Links links_;
  std::vector<Interface> interfaces_;
};

}  // namespace sim
