#pragma once

#include <cstdint>
#include <string_view>

#include "streams/model/state/view.h"

namespace stream {

// Which streams are compacted by key, and with which settings.

enum class Compaction : std::uint8_t {
  off,          // The stream is no partition of a topic whose cleanup.policy includes compact.
  not_enabled,  // The topic predates kKeyCompaction, and the operator has not enabled compaction.
  on,
};

Compaction compaction_of(const View& view, core::StreamId id);

/// Whether the topic was created at kKeyCompaction or later.
bool is_new_topic(const View& view, std::string_view topic);

/// A topic's settings for the cleaner, with Kafka's defaults.
struct CleanerRules {
  core::WallMs delete_retention_ms = 0;
  core::WallMs min_lag_ms = 0;
  core::WallMs max_lag_ms = 0;
  core::WallMs segment_ms = 0;
  std::uint64_t segment_bytes = 0;
  double min_dirty_ratio = 0;
  bool operator==(const CleanerRules&) const = default;
};

CleanerRules cleaner_rules(const TopicSettings& settings);

/// Returns an empty CleanerRow if the stream has none.
const CleanerRow& cleaner_row(const StreamRow& row);

/// The cleaner leaves the records before this offset alone, because the stream inherits them from
/// its parent or one of its forks inherits them. The stream must exist.
core::Offset fork_floor(const View& view, core::StreamId id);

}  // namespace stream
