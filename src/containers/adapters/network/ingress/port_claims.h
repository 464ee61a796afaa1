#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "containers/adapters/network/agent/agent_messages.h"
#include "containers/adapters/network/ingress/listeners.h"

namespace adapters::network {

/// Decides which ingress ports this host opens and holds. A program that had a port first keeps it,
/// even across a restart. A port that only an outgoing connection uses is open, and is held later.
class PortClaims {
 public:
  /// How long a port stays unheld after its program has stopped listening.
  static constexpr core::Time kRestartTime = std::chrono::seconds(15);

  /// The ports that the agent should hold.
  std::vector<HeldPort> to_hold(const std::vector<container::IngressPort>& ports) const;

  /// Takes the agent's failures, and returns the ports that another program listens on.
  /// `listeners` is called only if there may be such a port.
  std::set<std::string> find_blocked(const std::vector<container::IngressPort>& ports,
                                     const std::vector<HeldPort>& in_use,
                                     const std::function<Listeners()>& listeners, core::Time now);

 private:
  std::map<std::string, core::Time> last_blocked_;
};

}  // namespace adapters::network
