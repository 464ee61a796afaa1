#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "containers/model/network/network_plan.h"

namespace container {

// Turns a plan into the input of nft and dnsmasq. Each nft script replaces one table in a single
// transaction. Connections keep their backends, because those are stored in conntrack.

/// The table of both scripts, as nft commands name it.
inline constexpr const char* kRulesTable = "ip clouduler";

/// The rules in the router's namespace: load balancing, isolation between networks, and fencing.
/// `dns_ports` has the port of each view's DNS server, by NameView::key.
std::string router_rules(const NetworkPlan& plan,
                         const std::map<std::string, std::uint16_t>& dns_ports);

/// The rules in the host's namespace. They pass ingress traffic to the router, except for the
/// `blocked` ports, and drop packets for cluster subnets that do not come from the subnet's bridge.
std::string host_rules(const NetworkPlan& plan, const std::vector<std::string>& blocked);

/// Such as `80/tcp`.
std::string text_of(const IngressPort& port);

/// The view's records in the format of /etc/hosts.
std::string hosts_file(const NameView& view);

/// A dnsmasq servers file that keeps all queries for the view's names from being forwarded.
/// `next_port` is the port of the view's `next`, if it has one.
std::string servers_file(const NameView& view, std::uint16_t next_port);

}  // namespace container
