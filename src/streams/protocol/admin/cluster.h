#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/json/fields.h"

// The messages about the cluster, its nodes and the placement of streams.

namespace admin {

struct NodeReadiness {
  bool ready;
  bool fenced;
  core::Defaulted<std::string> reason{};
};

struct ClusterStatus {
  std::string cluster_id;
  std::uint64_t node_id;  // Of the node that responds.
  std::uint64_t node_epoch;
  std::uint64_t applied_index;
  core::Nullable<std::uint64_t> lease_holder;
  std::uint64_t nodes = 0;
  std::uint64_t streams;
  std::uint64_t objects = 0;
  std::uint64_t object_bytes = 0;
  std::uint64_t pending_transfers;
  std::uint64_t backlog_records = 0;  // Acknowledged, but not uploaded yet.
  std::uint64_t backlog_bytes = 0;
  core::Added<std::vector<std::string>> damage{};  // A line for each data object or stream.
  core::Added<std::uint32_t> format_level;
  core::Added<bool> kafka;                       // The node that responds has a Kafka listener.
  core::Added<std::int64_t> clock_doubted_ms{};  // A jump of the wall clock that is not accepted.
  core::Added<std::vector<std::string>> warnings{};
};

struct StreamNode {
  std::uint64_t id;
  std::uint64_t epoch;
  std::string address;
  std::uint64_t slots;
  std::uint64_t streams;
  std::uint64_t open_streams;
  std::uint64_t heartbeats;
  bool fenced;
  bool local;  // This is the node that responds.
  bool lease_holder;
  core::Added<core::OneOf<"active", "draining">> mode;
};

struct StreamNodeList {
  std::vector<StreamNode> nodes{};
  // An empty list would put a line above the table that `admin nodes` prints.
  core::Defaulted<std::vector<std::string>> warnings{};
};

/// An operator has abandoned the WAL of this incarnation.
struct WalLoss {
  std::string from_offset;
  std::uint64_t node;
  std::uint64_t epoch;
  std::int64_t at_ms;
};

/// Records that were abandoned with their data objects.
struct LostOffsets {
  std::string lost_from;
  std::string continue_at;
};

struct StreamStatus {
  std::string name;
  std::uint64_t id;
  std::uint64_t owner;
  core::OneOf<"open", "closed", "deleted"> state;  // Open: active on its owner.
  std::uint64_t epoch;
  std::string start_offset;
  std::string end_offset;
  bool closed;  // The stream accepts no more appends.
  std::string content_type;
  core::Nullable<std::uint64_t> pending_transfer;
  core::Added<core::Nullable<WalLoss>> loss{};
  core::Added<core::Nullable<std::uint64_t>> pinned_to;
  core::Added<std::vector<LostOffsets>> lost_ranges{};
};

/// The durations count from the start of the takeover, and are null until it has ended.
struct StreamFailover {
  std::uint64_t node;
  std::uint64_t epoch;
  std::string why;
  std::int64_t at_ms;
  core::Nullable<std::uint64_t> replayed_after_ms{};
  core::Nullable<std::uint64_t> stored_after_ms{};
  core::Nullable<std::uint64_t> released_after_ms{};
  std::uint64_t wal_records = 0;
  std::uint64_t wal_bytes = 0;
  std::uint64_t open_streams = 0;
  std::uint64_t placed_streams;
  std::string failure;
};

struct StreamFailoverList {
  std::vector<StreamFailover> failovers{};
};

struct TransferRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  static constexpr bool kRefusesNull = true;
  std::string stream;
  std::uint32_t to_node;
  std::optional<bool> pin{};  // The default is true.
};

inline constexpr std::uint32_t kMaxSlots = 1'000'000;

struct SlotsRequest {
  static constexpr bool kIgnoresUnknownFields = true;
  core::InRange<1, kMaxSlots, std::uint32_t> slots;
};

struct FinalizedUpgrade {
  bool done = true;
  std::uint32_t format_level;
};

struct AcceptedClock {
  bool done = true;
  std::int64_t was_doubted_by_ms;
};

}  // namespace admin
