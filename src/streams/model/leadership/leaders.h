#pragma once

#include <optional>

#include "streams/model/features.h"
#include "streams/model/state/view.h"

// From kOpeningAhead on, each epoch of a stream has exactly one leader: its owner or a stand-in.

namespace stream {

struct StreamLeader {
  core::NodeId node{};
  core::Epoch epoch{};
  bool operator==(const StreamLeader&) const = default;
};

/// Whether streams are opened ahead of time, and leaders change only together with epochs.
inline bool opens_ahead(const View& view) {
  return view.nodes.cluster.supports(feature::kOpeningAhead);
}

/// Returns the live node with the lowest ID that has a Kafka listener.
std::optional<core::NodeId> first_broker(const View& view);

/// Needs opens_ahead(). The node is fenced only if the cluster has no broker.
StreamLeader leader_of(const View& view, const StreamRow& row);

/// Returns the epoch that the stream has once an incarnation of node `to` becomes its owner.
core::Epoch epoch_after_move(const View& view, const StreamRow& row, core::NodeId to);

/// Gives each ended incarnation with streams a live stand-in. Call after the live nodes change.
void update_stand_ins(View& state);

}  // namespace stream
