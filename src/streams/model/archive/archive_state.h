#pragma once

#include <cstdint>

#include "base/core/ids.h"

namespace stream {

// The log archive is a copy of the command log in the object store (docs/internals/recovery.md).

/// Each recovery starts a generation. Generation N assigns log indexes and stream, object and
/// producer IDs above N times kIdsPerGeneration, and node epochs above N times
/// kEpochsPerGeneration. It therefore reuses no number that a lost entry assigned.
inline constexpr std::uint64_t kIdsPerGeneration = 1'000'000'000'000;
inline constexpr std::uint64_t kEpochsPerGeneration = 1'000'000;

/// How much of the log is known to be archived. The archive itself may be further.
struct ArchiveState {
  std::uint64_t generation = 0;
  core::Index begins{};        // Entries up to here are never archived; 0 for a new cluster.
  core::Index upto{};          // The entries from `begins` to here are archived.
  core::Index snapshot{};      // The newest archived snapshot; 0 if there is none.
  std::uint64_t segments = 0;  // Reports of archived entries since that snapshot.
  bool operator==(const ArchiveState&) const = default;

  /// Whether the archived entries continue a known state: the empty one or a snapshot.
  bool has_base() const { return begins == core::Index{} || snapshot != core::Index{}; }
};

/// Reports that the entries up to `upto` and a snapshot at `snapshot` are archived. Lower values
/// than the known ones are ignored. invalid: one of them is not before this entry.
struct NoteArchived {
  core::Life life;
  core::Index upto{};
  core::Index snapshot{};
  bool operator==(const NoteArchived&) const = default;
};

}  // namespace stream
