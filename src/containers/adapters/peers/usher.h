#pragma once

#include <map>
#include <memory>
#include <string>

#include "containers/adapters/peers/connection.h"
#include "containers/adapters/peers/hub.h"

namespace adapters {

// How a node gets what makes it one: asked for by the node, given by a voter. The structs are what
// is sent, docs/internals/peers.md.

struct JoinRequest {
  std::string secret;  // The token's.
  std::string name;
  std::string address;
  std::string public_key;
};

/// The answer to a join and to a renewal.
struct GivenIdentity {
  core::NodeId node{};
  core::ClusterIdentity cluster;
  std::uint64_t generation = 0;
  std::string certificate;
  std::string authority;
  std::string authority_key;  // Empty: for a learner.
  std::map<core::NodeId, std::string> members;
  std::string sealing_key;
  // While keys are rotated:
  Authority next{};
  std::string former_authority{};
  static constexpr std::size_t kFieldsAtFirst = 8;
};

/// Answers the one request of a connection that wishes to join, or to renew: `proof` is then whose
/// certificate it was.
ports::Task<void> usher_in(PeerHubPtr hub, std::shared_ptr<PeerConnection> connection,
                           PeerWish wish, std::optional<PeerProof> proof);

/// The other side of it. `who` has connected and proved itself; the key is the node's own.
ports::Task<core::Result<NodeIdentity>> ask_for_identity(std::shared_ptr<PeerConnection> connection,
                                                         PeerHello hello, std::string request,
                                                         std::string key);

}  // namespace adapters
