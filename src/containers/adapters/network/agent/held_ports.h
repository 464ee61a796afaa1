#pragma once

#include <map>
#include <memory>
#include <vector>

#include "containers/adapters/network/agent/agent_messages.h"

namespace adapters::network {

/// Binds the ingress ports, so that no other program can. The kernel translates IPv4 traffic before
/// it reaches these sockets. Containers have no IPv6 addresses, so IPv6 traffic is relayed to the
/// same port on 127.0.0.1. It must outlive its executor's work.
class HeldPorts {
 public:
  explicit HeldPorts(ports::asio::any_io_executor executor) : executor_(std::move(executor)) {}

  /// Frees all other ports; their relayed connections continue. Returns the ports that are in use.
  std::vector<HeldPort> hold(const std::vector<HeldPort>& wanted);

 private:
  class Holder;

  const ports::asio::any_io_executor executor_;
  std::map<HeldPort, std::shared_ptr<Holder>> holders_;  // `has_ipv6` selects the IP version.
  std::size_t tcp_relays_ = 0;
  std::size_t udp_relays_ = 0;
};

}  // namespace adapters::network
