#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/core/ids.h"

namespace stream {

// Settings and measurements by which streams are spread over nodes. All need kBalancing.

// Larger commands are invalid, so these limits are part of the log's meaning.
inline constexpr std::size_t kMaxBusiestStreams = 128;  // The view is copied often.
inline constexpr std::size_t kMaxCorruptStreams = 128;
inline constexpr std::size_t kMaxStreamMoves = 1'000;
inline constexpr std::uint64_t kMaxBytesPerSecond = std::uint64_t{1}
                                                    << 48;  // Sums cannot overflow.

/// Stored: numbers never change their meaning.
enum class NodeMode : std::uint8_t {
  active,
  draining,  // Receives no streams while another node can take them.
  removed,   // Hidden from lists. Its row stays, so that its epochs are not reused.
};

/// All zero until the node's current incarnation has reported them.
struct NodeTimeouts {
  std::uint64_t heartbeat_ms = 0;
  std::uint64_t node_timeout_ms = 0;
  std::uint64_t lease_ttl_ms = 0;
  bool operator==(const NodeTimeouts&) const = default;
};

struct StreamTraffic {
  core::StreamId stream{};
  std::uint64_t bytes_per_s = 0;
  bool operator==(const StreamTraffic&) const = default;
};

/// A node's append rate as it last reported it, adjusted by the moves since then.
struct NodeTraffic {
  std::uint64_t bytes_per_s = 0;  // Of all its streams.
  std::vector<StreamTraffic> busiest{};
  /// Streams that the node cannot hand over. A full list stands for all of its streams.
  std::vector<core::StreamId> corrupt{};
  bool is_upload_failing = false;  // A transfer would block its stream until uploads succeed.
  bool operator==(const NodeTraffic&) const = default;
};

struct NodeBalance {
  NodeMode mode = NodeMode::active;
  NodeTimeouts timeouts{};
  NodeTraffic traffic{};
  bool operator==(const NodeBalance&) const = default;
};

struct BalanceState {
  bool is_automatic = false;
  std::map<core::NodeId, NodeBalance> nodes;
  std::uint64_t moves = 0;  // Transfers that MoveStreams has started so far.
  bool operator==(const BalanceState&) const = default;

  NodeMode mode_of(core::NodeId node) const {
    const auto found = nodes.find(node);
    return found == nodes.end() ? NodeMode::active : found->second.mode;
  }
};

struct SetBalancing {
  core::Life life;
  bool is_automatic = false;
  bool operator==(const SetBalancing&) const = default;
};

/// not_found: the node is unknown or removed. changed_since: no other node could take the streams
/// of a node to drain, or a node to remove is live, is not recovered or owns streams. Removing a
/// node clears the pins to it.
struct SetNodeMode {
  core::Life life;
  core::NodeId node{};
  NodeMode mode = NodeMode::active;
  bool operator==(const SetNodeMode&) const = default;
};

struct ReportTimeouts {
  core::Life life;
  NodeTimeouts timeouts;
  bool operator==(const ReportTimeouts&) const = default;
};

struct ReportTraffic {
  core::Life life;
  NodeTraffic traffic;
  bool operator==(const ReportTraffic&) const = default;
};

struct StreamMove {
  core::StreamId stream{};
  core::NodeId from{};
  core::NodeId to{};
  std::uint64_t bytes_per_s = 0;  // Estimated. It counts as traffic of `to` from now on.
  bool operator==(const StreamMove&) const = default;
};

/// Starts one transfer for each stream that node `from` still owns and is not yet transferring.
/// Skips a move if its target is not live and active, or if it would break a pin of a node that is
/// not draining. outcome.value: the number of transfers started.
/// changed_since: BalanceState::moves is not `seen_moves`, so the plan is outdated.
struct MoveStreams {
  core::Life life;
  std::vector<StreamMove> moves;
  std::uint64_t seen_moves = 0;
  bool operator==(const MoveStreams&) const = default;
};

/// Pins a stream to `node`, or unpins it if `node` is empty. Balancing moves a pinned stream only
/// back to that node, or off a draining node. Failover ignores the pin and keeps it.
/// changed_since: the stream is neither on `node` nor on its way there.
struct PinStream {
  core::Life life;
  core::StreamId stream{};
  std::optional<core::NodeId> node{};
  bool operator==(const PinStream&) const = default;
};

}  // namespace stream
