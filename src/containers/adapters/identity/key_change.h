#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "containers/adapters/identity/node_identity.h"

namespace adapters {

// What a rotation of the cluster's keys does to the identity of one node (rule Q32, decision 35).

struct NextKeys {
  Authority authority;  // Without its key for a learner.
  std::string sealing_key;
};

/// The step that the log asks of all nodes: container::RotationStep.
struct KeyChange {
  enum class Step : std::uint8_t { trust, use, retire };
  Step step = Step::trust;
  std::string authority;            // The certificate of the new one.
  std::optional<NextKeys> drawn{};  // On the node that made them.
};

bool has_made(const NodeIdentity& identity, const KeyChange& change);

/// It believes `keys` as well as its own, and no others that were to come.
NodeIdentity trusting(NodeIdentity identity, NextKeys keys);

/// Those that it has of trusting(); without a certificate if it has none.
NextKeys next_keys_of(const NodeIdentity& identity);

/// They are its own now. It is of no use until it has a certificate of that authority.
NodeIdentity using_next_keys(NodeIdentity identity);

}  // namespace adapters
