#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/json/fields.h"

// The messages about key compaction.

namespace admin {

struct PartitionCompaction {
  std::uint64_t partition;
  std::uint64_t owner;
  std::uint64_t start_offset;
  std::uint64_t fork_offset;  // A fork shares the records before this offset.
  std::uint64_t compacted_offset;
  std::uint64_t end_offset;
  std::uint64_t stored_bytes;
  std::uint64_t backlog_bytes;
  bool requested;
  bool in_transaction;
};

struct TopicCompaction {
  std::string topic;
  core::OneOf<"on", "off", "not_enabled"> compaction;
  std::uint64_t stored_bytes = 0;
  std::uint64_t backlog_bytes = 0;
  bool requested = false;
  std::int64_t min_lag_ms;
  // A list of topics omits these two.
  core::Defaulted<std::vector<PartitionCompaction>> partitions{};
  core::Defaulted<std::uint64_t> applied_index{};
};

struct CompactedTopicPage {
  bool available;  // The format level supports key compaction.
  bool enabled_for_all;
  std::vector<TopicCompaction> topics{};
  core::Defaulted<std::string> next_start_after{};
};

/// Unlike those of PartitionCompaction, these amounts include the records that are not uploaded.
struct OwnedPartition {
  std::uint64_t partition;
  std::uint64_t end_offset;
  std::uint64_t stored_bytes;
  core::Nullable<std::string> error{};
};

struct OwnerCompaction {
  std::uint64_t node;
  std::uint64_t failures;  // The node's failed runs on all topics.
  std::vector<OwnedPartition> partitions;
};

/// Has exactly one of its fields.
struct EnableCompactionRequest {
  static constexpr bool kRefusesNull = true;
  std::optional<std::string> topic{};
  std::optional<bool> all{};
};

struct CompactionRequest {
  std::string topic;
};

struct RequestedCompaction {
  std::uint64_t request_index;
};

}  // namespace admin
