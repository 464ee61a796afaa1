#include "containers/adapters/network/ingress/uplink_routing.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/core/encoding/number.h"
#include "containers/ports/host_network.h"

namespace adapters::network {
namespace {

constexpr std::uint32_t kUplinkTable = 8422;
constexpr std::uint32_t kMainRulePriority = 32'766;
// After the main table. Reverse path filtering then accepts the router's replies even on a host
// without a default route.
constexpr std::uint32_t kReplyRulePriority = 40'000;
// A connection needs some route before the host's table can mark it. This rule gives the proxy one
// on a host without a default route, and the table refuses the connections of other programs.
constexpr std::string_view kProxyRule = "priority 40001 iif lo lookup 8422";

std::string mark_selector(std::uint32_t mark) {
  return fmt::format("fwmark {0:#x}/{0:#x}", mark);
}

std::string routing_rule(std::uint32_t priority, std::uint32_t mark) {
  return fmt::format("priority {} {} lookup {}", priority, mark_selector(mark), kUplinkTable);
}

}  // namespace

std::string plan_routing_rules(const std::string& listing, bool is_wanted, bool has_proxy) {
  std::set<std::string> existing;
  std::uint32_t first_other = kMainRulePriority;
  for (const std::string& line : split_words(listing, "\n")) {
    const auto priority = core::parse_number<std::uint32_t>(line.substr(0, line.find(':')));
    if (priority.value_or(0) == 0) continue;
    bool is_own = line.contains(kProxyRule.substr(kProxyRule.find("iif")));
    if (is_own) existing.emplace(kProxyRule);
    for (const std::uint32_t mark : {container::kToRouterMark, container::kFromRouterMark}) {
      if (line.find(mark_selector(mark)) == std::string::npos) continue;
      existing.insert(routing_rule(*priority, mark));
      is_own = true;
    }
    if (!is_own) first_other = std::min(first_other, *priority);
  }
  // Before all other rules, because those of a VPN may claim every destination.
  std::set<std::string> wanted{
      routing_rule(std::max(first_other, 2U) - 1, container::kToRouterMark),
      routing_rule(kReplyRulePriority, container::kFromRouterMark)};
  if (has_proxy) wanted.emplace(kProxyRule);
  std::string lines;
  for (const std::string& rule : wanted) {
    // systemd-networkd removes the rules of all other protocols.
    if (is_wanted && !existing.contains(rule)) lines += "rule add " + rule + " protocol kernel\n";
  }
  for (const std::string& rule : existing) {
    if (!is_wanted || !wanted.contains(rule)) lines += "rule delete " + rule + "\n";
  }
  return lines;
}

core::Result<void> sync_uplink_routing(bool has_proxy) {
  const std::string settings = fmt::format("ipv4/conf/{}/", container::kUplinkOnHost);
  // Lets connections to an ingress port on 127.0.0.1 leave through the uplink.
  TRY_VOID(set_sysctl(settings + "route_localnet", "1"));
  // Replies come from the backend's address, which the main table routes elsewhere.
  TRY_VOID(set_sysctl(settings + "rp_filter", "2"));
  TRY_VOID(set_sysctl(settings + "src_valid_mark", "1"));
  TRY(const std::string listing, run_tool({"ip", "-4", "rule", "show"}));
  return run_ip(fmt::format("route replace default via {} dev {} table {}\n",
                            container::ipv4_text(container::kUplinkRouter),
                            container::kUplinkOnHost, kUplinkTable) +
                plan_routing_rules(listing, true, has_proxy));
}

core::Result<void> remove_uplink_routing() {
  TRY(const std::string listing, run_tool({"ip", "-4", "rule", "show"}));
  return run_ip(plan_routing_rules(listing, false));
}

}  // namespace adapters::network
