#pragma once

#include <cstdint>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"

namespace stream {

// An erasure round takes the records that were removed before it out of all WALs and data objects
// (docs/internals/erasure.md). Its commands are invalid below kErasure.

struct ErasureState {
  bool has_removals = false;          // Records were removed since the last round began.
  core::WallMs pending_since_ms = 0;  // When the first of those removals was noticed; 0: not yet.
  std::uint64_t round = 0;            // The number of the last round that began.
  std::uint64_t finished_round = 0;
  // Of the running round:
  core::WallMs began_ms = 0;
  core::WallMs oldest_ms = 0;               // The time of its oldest removal.
  std::vector<core::NodeId> erased_wals{};  // The nodes that have reported, ascending.
  bool operator==(const ErasureState&) const = default;

  bool is_running() const { return finished_round < round; }
};

/// Dates the removals since the last round began, unless they have a date.
struct ScheduleErasure {
  core::Life life;
  core::WallMs at_ms = 0;
  bool operator==(const ScheduleErasure&) const = default;
};

/// Begins a round, which replaces a running one. outcome.value: the round's number.
struct BeginErasure {
  core::Life life;
  core::WallMs at_ms = 0;
  bool operator==(const BeginErasure&) const = default;
};

/// The node's WALs have no record from before the round. changed_since: it is not running.
struct ReportErasedWal {
  core::Life life;
  std::uint64_t round = 0;
  bool operator==(const ReportErasedWal&) const = default;
};

/// changed_since: the round is not running.
struct FinishErasure {
  core::Life life;
  std::uint64_t round = 0;
  bool operator==(const FinishErasure&) const = default;
};

}  // namespace stream
