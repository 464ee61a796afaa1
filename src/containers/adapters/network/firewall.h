#pragma once

#include <string>
#include <vector>

#include "containers/adapters/network/host_tools.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

// Each function acts on the calling thread's network namespace.

/// Replaces container::kRulesTable with the table that `script` defines, in one transaction.
/// Base chains stay attached to their hooks. A deleted one would still get packets for a moment,
/// without its rules, and would apply its policy to them.
core::Result<void> load_rules(const std::string& script);

/// Keeps one rule that accepts ingress traffic in the iptables chain FORWARD, at the place where
/// Docker accepts its published ports. The rules that close those ports, such as in DOCKER-USER,
/// come before it. An accept in another nftables table could not override that chain.
core::Result<void> allow_ingress();

/// The changes that allow_ingress() makes, given the output of `iptables -S FORWARD`.
struct IngressRuleChange {
  std::size_t insert_at = 0;  // Counted from 1. 0: the rule is in its place.
  std::size_t deletions = 0;  // Of existing copies, before the insertion.
  bool operator==(const IngressRuleChange&) const = default;
};
IngressRuleChange plan_ingress_rule(const std::string& listing);

/// The bridges of Docker's internal networks, in the output of `iptables -S`. allow_ingress() comes
/// before the rules that isolate them, so their packets must not be translated.
Words parse_internal_bridges(const std::string& listing);
core::Result<Words> find_internal_bridges();

/// Whether Docker filters with nftables directly. Its table then drops all packets that the host
/// forwards to a port which Docker has not published, and no rule of ours can prevent that.
bool has_docker_nftables();

/// Removes the host's table and the iptables rules of any release.
core::Result<void> remove_host_rules();

}  // namespace adapters::network
