#pragma once

#include <cstdint>

#include "streams/model/state/view.h"

namespace stream {

/// By how much each generation raises the epochs of all streams.
inline constexpr std::uint64_t kStreamEpochsPerGeneration = 1'000;

/// How a restore or a recovery continues from a state that clients may be ahead of.
struct Continuation {
  std::uint64_t generations = 1;  // By how many generations the state is behind.
  /// Random if other clusters may continue from the same state, as from a backup. Otherwise 0.
  std::uint64_t branch = 0;
  bool loses_writes = false;  // Acknowledged records or requests may be missing.
  core::WallMs now_ms = 0;
};

/// Changes `view` so that no producer ID, producer epoch, leader epoch, group member or ETag that a
/// client got from a later state is mistaken for a current one. Works at every format level.
/// `view.archive.generation` must still be the old one.
void retire_client_identities(View& view, const Continuation& continuation);

}  // namespace stream
