#pragma once

#include <string>
#include <vector>

#include "containers/adapters/network/host_tools.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

// Each function acts on the calling thread's network namespace.

/// Runs an nft script as one transaction.
core::Result<void> load_rules(const std::string& script);

/// Appends rules that accept the uplink's traffic to the iptables chains INPUT and FORWARD, whose
/// policy Docker or the operator may have set to DROP. An accept in another nftables table cannot
/// override that policy. Earlier rules, including those in DOCKER-USER, still apply.
core::Result<void> allow_uplink();

/// Removes the host's table and the rules of allow_uplink().
core::Result<void> remove_host_rules();

/// The backends of the connections in the output of `conntrack -L` that are not in `routed`, which
/// is in ascending order.
std::vector<container::Ipv4> find_stale_backends(const std::string& listing,
                                                 const std::vector<container::Ipv4>& routed);

/// Forgets the router's connections to backends that are no longer routed. A UDP flow then moves to
/// another backend, and a TCP client gets a reset instead of a timeout.
core::Result<void> forget_stale_connections(const std::vector<container::Ipv4>& routed);

/// Forgets the host's flows to a UDP port, so that the current rules apply to their next packets.
void forget_udp_flows(std::uint16_t port);

}  // namespace adapters::network
