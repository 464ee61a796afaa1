#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/files/file.h"
#include "containers/adapters/network/host_tools.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

/// A WireGuard key pair, in base64.
struct TunnelKey {
  std::string private_key;
  std::string public_key;
};

/// Derives the key pair from a secret of any length. The same secret always gives the same pair.
TunnelKey derive_tunnel_key(const std::string& secret);

/// The `wg` commands that turn the configuration in `dump` (from `wg show NAME dump`) into the
/// plan.
struct TunnelChange {
  Words removed;       // The public keys of peers to remove.
  std::string config;  // For `wg addconf`; empty: nothing to add or change.
};

/// `endpoints` has the IP address of each peer's host, where it is known. Unchanged peers are left
/// out, because replacing a peer's addresses drops its packets for a moment. A peer's endpoint is
/// kept, since WireGuard follows the peer, unless the peer is in `unreached`.
TunnelChange plan_tunnel_change(const std::string& dump, const container::NetworkPlan& plan,
                                const TunnelKey& key,
                                const std::map<std::string, std::string>& endpoints,
                                const std::vector<core::NodeId>& unreached);

/// Applies plan_tunnel_change() to the tunnel interface in the calling thread's namespace. The
/// addresses of existing peers are first changed one by one, so that the others lose no packets.
core::Result<void> configure_tunnel(const std::string& interface,
                                    const container::NetworkPlan& plan, const TunnelKey& key,
                                    const std::map<std::string, std::string>& endpoints,
                                    const std::vector<core::NodeId>& unreached);

/// Calls configure_tunnel() for the router's interface.
core::Result<void> sync_tunnel(const container::NetworkPlan& plan, const TunnelKey& key,
                               const std::map<std::string, std::string>& endpoints,
                               const std::vector<core::NodeId>& unreached);

/// Pings the routers of the other nodes through the tunnel. The pings also make WireGuard repeat
/// its handshake after a restart.
class TunnelProbe {
 public:
  /// Call it in the router's namespace.
  void open();
  void close() { socket_.close(); }

  /// Collects the replies and sends the next round. Call it about once a second.
  void ping(const container::NetworkPlan& plan);

  /// The peers that did not reply to the last several rounds.
  std::vector<core::NodeId> unreached() const;

  /// The peers that did not reply to the last few rounds, which is too early to report them.
  std::vector<core::NodeId> silent() const;

 private:
  std::vector<core::NodeId> peers_that_missed(int rounds) const;

  File socket_;
  std::map<core::NodeId, int> missed_;
};

}  // namespace adapters::network
