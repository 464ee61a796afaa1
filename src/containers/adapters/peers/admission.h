#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/adapters/identity/key_change.h"
#include "containers/adapters/identity/node_identity.h"

namespace adapters {

// What the peer port asks of the daemon, which knows the cluster's state, and tells it. All are
// called on the logic thread.

/// Somebody with a token wants to be a node. The fields are those of container::AddNode.
struct Applicant {
  std::string token_hash;
  std::string name;
  std::string address;
  std::string key;  // Fingerprint of its public key.
  bool operator==(const Applicant&) const = default;
};

/// What the state says of a node.
struct KnownNode {
  std::string key;  // container::NodeRow::key.
  bool is_voter = false;
  std::uint64_t generation = 1;  // container::NodeRow::generation.
  bool operator==(const KnownNode&) const = default;
};

struct Admission {
  core::NodeId node{};
  bool is_voter = false;
  std::map<core::NodeId, std::string> members;  // Addresses, its own included.
  bool operator==(const Admission&) const = default;
};

struct PeerRoster {
  /// Proposes container::AddNode and says what came of it; its errors are shown to who joins. A
  /// repeat by the same key must give the same number. Anybody who reaches the port can ask, so
  /// what the view refuses already is not worth an entry in the log.
  std::function<ports::Task<core::Result<Admission>>(Applicant)> admit;

  /// None: the state does not know it, or nothing is known yet; then its certificate alone counts.
  std::function<std::optional<KnownNode>(core::NodeId)> find;

  /// The cluster went on without this node: another one has proved to be of that later generation.
  std::function<void(core::NodeId other, std::uint64_t generation)> left_behind;

  /// This node belongs to that generation, too, as soon as it starts anew with this identity.
  std::function<void(NodeIdentity)> follow;

  /// None: no keys are being rotated.
  std::function<std::optional<KeyChange>()> key_change;

  /// Hears again and again who this node is while they are.
  std::function<ports::Task<void>(NodeIdentity)> report_keys;
};

}  // namespace adapters
