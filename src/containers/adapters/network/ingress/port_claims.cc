#include "containers/adapters/network/ingress/port_claims.h"

#include <algorithm>

namespace adapters::network {
namespace {

HeldPort held_port_of(const container::IngressPort& port) {
  return {port.published, port.is_udp, port.has_ipv6};
}

}  // namespace

std::vector<HeldPort> PortClaims::to_hold(const std::vector<container::IngressPort>& ports) const {
  std::vector<HeldPort> held;
  for (const container::IngressPort& port : ports) {
    if (!last_blocked_.contains(text_of(port))) held.push_back(held_port_of(port));
  }
  return held;
}

std::set<std::string> PortClaims::find_blocked(const std::vector<container::IngressPort>& ports,
                                               const std::vector<HeldPort>& in_use,
                                               const std::function<Listeners()>& listeners,
                                               core::Time now) {
  std::set<std::string> blocked;
  if (in_use.empty() && last_blocked_.empty()) return blocked;
  const Listeners all = listeners();
  for (const container::IngressPort& port : ports) {
    const std::string text = text_of(port);
    const bool is_unheld =
        last_blocked_.contains(text) || std::ranges::count(in_use, held_port_of(port)) > 0;
    if (!is_unheld || !all.contains(text)) continue;
    blocked.insert(text);
    last_blocked_[text] = now;
  }
  std::erase_if(last_blocked_, [now](const auto& one) { return now - one.second >= kRestartTime; });
  return blocked;
}

}  // namespace adapters::network
