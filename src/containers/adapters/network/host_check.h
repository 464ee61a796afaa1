#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/adapters/network/host_tools.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

// Questions about the host. None of these functions changes its configuration.

/// What the host lacks for the cluster network, with the remedy; empty: nothing. Tries the kernel's
/// features in a temporary network namespace.
std::string find_missing_support();

/// Whether the process behind the Docker socket is in this thread's network namespace, where its
/// bridges would be visible. None: nothing listens on the socket.
std::optional<bool> shares_namespace_with(const std::string& docker_socket);

struct KernelRoute {
  std::string interface;
  container::HostRoute route;
};

/// Parses /proc/net/route. Leaves out default routes, including the halves that VPN clients add,
/// and the routes of the cluster network.
std::vector<KernelRoute> parse_routes(const std::string& table);
std::vector<KernelRoute> read_routes();

container::ResolverSettings parse_resolv_conf(const std::string& text);

/// The IP address of a host name or address; none: it cannot be resolved.
std::optional<std::string> resolve_host(const std::string& host);

/// The MTU of the route to an IP address; 0: there is no route. Sends no packet.
std::uint32_t route_mtu(const std::string& address);

}  // namespace adapters::network
