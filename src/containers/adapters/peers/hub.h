#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/core/result.h"
#include "base/ports/timers.h"
#include "containers/adapters/identity/node_identity.h"
#include "containers/adapters/peers/admission.h"
#include "containers/adapters/peers/frame.h"
#include "containers/adapters/peers/tls.h"
#include "containers/ports/peers.h"

namespace adapters {

/// Connections that a node has to each other one, so that nothing waits behind what is longer than
/// itself. A topic keeps to its lane, and so its order.
enum class PeerLane : std::uint8_t { quick, raft, bulk };

PeerLane lane_of(ports::PeerTopic topic);

/// What all connections of one node share: who it is, whom it knows, who listens.
struct PeerHub {
  PeerHub(ports::asio::any_io_executor runs_on, ports::Timers& clock, NodeIdentity self,
          PeerRoster asked);

  ports::asio::any_io_executor executor;
  ports::Timers& timers;  // Not to be touched once is_stopped.
  NodeIdentity identity;
  PeerRoster roster;
  std::shared_ptr<TlsContext> tls;              // Of the newest certificate.
  std::string own_address;                      // Where it is reached; empty: unknown.
  std::map<core::NodeId, std::string> members;  // All, this node too.
  /// Where members say that they are by now, which the state may not know yet: who cannot be
  /// reached cannot follow it, and so not tell it either.
  std::map<core::NodeId, std::string> moved;
  core::NodeId newest = ports::kNewestNode;  // As Peers::set_newest says.
  std::map<ports::PeerTopic, ports::Peers::Reader> readers;
  std::map<ports::PeerTopic, ports::Peers::Answerer> answerers;
  bool is_stopped = false;

  /// Uses another certificate from the next connection on.
  core::Result<void> adopt(NodeIdentity renewed);

  PeerHello hello(PeerWish wish, PeerLane lane) const;

  /// Whether the other side is the member that it says it is, by its hello, its certificate and
  /// what the state knows. Its certificate may have expired if it wants to renew it.
  core::Result<void> check(const PeerHello& hello, const std::optional<PeerProof>& proof) const;

  /// Sees whether the other side belongs to a later generation of this cluster.
  void notice(const std::optional<PeerProof>& proof);
  /// The latest one that has shown itself; none: this node is of the latest that it knows.
  std::optional<CertificateSubject> successor;

  /// Where a member is; null: it is none.
  const std::string* address_of(core::NodeId node) const;

  /// None: the state does not know it, or knows nothing yet.
  std::optional<KnownNode> known(core::NodeId node) const;

  /// What became of connecting to a node; empty: it worked. Logged when it changes.
  void note(core::NodeId node, const std::string& address, const std::string& problem);

  /// Hands a post to whoever listens.
  void hear(core::NodeId from, ports::PeerTopic topic, std::string message) const;

  /// A member, or one that joined later than this node knows.
  bool belongs(core::NodeId node) const;

  /// Whether a connection with the node that proved this key may go on.
  bool may_talk(core::NodeId node, const std::string& key) const;

 private:
  bool may_follow(const PeerHello& hello, const CertificateSubject& subject) const;

  std::map<core::NodeId, std::set<std::string>> problems_;  // Logged since the last connection.
};

using PeerHubPtr = std::shared_ptr<PeerHub>;

/// `node 3`.
std::string name_of(core::NodeId node);

}  // namespace adapters
