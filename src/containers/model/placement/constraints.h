#pragma once

#include <optional>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// What a service asks of a node.

/// Whether all of them hold for the node. One whose key is unknown never does.
bool satisfies(core::NodeId id, const NodeRow& node, const std::vector<Constraint>& constraints);

/// The value of a key such as node.labels.zone; none: there is no such key. A label that the node
/// lacks is empty.
std::optional<std::string> value_of(core::NodeId id, const NodeRow& node, const std::string& key);

/// The first drive that the instance mounts and the node does not implement; empty: it has all.
std::string find_missing_drive(const State& state, const InstanceKey& instance,
                               const NodeRow& node);

/// Whether the node has tried to get the service's image, and could not (rule Q44).
bool lacks_image(const NodeRow& node, const ServiceSpec& spec);

/// Whether the node takes work at all: it has started, answers, and nobody said otherwise.
inline bool takes_work(const NodeRow& node) {
  return node.epoch != core::Epoch{} && node.is_reachable &&
         node.availability == Availability::active && node.facts.has_engine;
}

/// Whether the node may run what writes to a replicated drive: only with something that ends it
/// when the daemon cannot (rule Q07).
inline bool may_write(const NodeRow& node, const std::vector<Claim>& claims) {
  return claims.empty() || node.facts.has_guard;
}

}  // namespace container
