#include "containers/adapters/network/firewall.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace adapters::network {
namespace {

using container::Ipv4;

struct UplinkRule {
  const char* chain;
  const char* direction;
};
constexpr UplinkRule kUplinkRules[] = {{"INPUT", "-i"}, {"FORWARD", "-i"}, {"FORWARD", "-o"}};

core::Result<std::string> run_iptables(const char* action, const UplinkRule& rule) {
  return run_tool({"iptables", "--wait", "5", action, rule.chain, rule.direction,
                   container::kUplinkOnHost, "-j", "ACCEPT"});
}

}  // namespace

core::Result<void> load_rules(const std::string& script) {
  TRY_VOID(run_tool({"nft", "-f", "-"}, script));
  return {};
}

core::Result<void> allow_uplink() {
  if (!has_tool("iptables")) return {};  // Then Docker uses nftables, and sets no such policy.
  for (const UplinkRule& rule : kUplinkRules) {
    if (!run_iptables("--check", rule)) TRY_VOID(run_iptables("--append", rule));
  }
  return {};
}

core::Result<void> remove_host_rules() {
  for (const UplinkRule& rule : kUplinkRules) {
    while (run_iptables("--check", rule)) TRY_VOID(run_iptables("--delete", rule));
  }
  if (!has_tool("nft")) return {};
  return load_rules(fmt::format("table {0}\ndelete table {0}\n", container::kRulesTable));
}

std::vector<Ipv4> find_stale_backends(const std::string& listing, const std::vector<Ipv4>& routed) {
  constexpr std::string_view kSource = "src=";
  std::set<Ipv4> stale;
  for (const std::string& line : split_words(listing, "\n")) {
    // The second source on a line is that of the replies.
    const std::size_t at = line.rfind(kSource);
    if (at == std::string::npos) continue;
    const std::size_t begin = at + kSource.size();
    const auto backend = container::parse_ipv4(line.substr(begin, line.find(' ', begin) - begin));
    const bool is_stale = backend && *backend != container::kUplinkHost &&
                          !std::ranges::binary_search(routed, *backend);
    if (is_stale) stale.insert(*backend);
  }
  return {stale.begin(), stale.end()};
}

core::Result<void> forget_stale_connections(const std::vector<Ipv4>& routed) {
  TRY(const std::string listing, run_tool({"conntrack", "-L", "-f", "ipv4", "--dst-nat"}));
  for (const Ipv4 backend : find_stale_backends(listing, routed)) {
    // conntrack fails if the entries have expired meanwhile.
    (void)run_tool({"conntrack", "-D", "-f", "ipv4", "--reply-src", container::ipv4_text(backend)});
  }
  return {};
}

void forget_udp_flows(std::uint16_t port) {
  (void)run_tool(
      {"conntrack", "-D", "-f", "ipv4", "-p", "udp", "--orig-port-dst", std::to_string(port)});
}

}  // namespace adapters::network
