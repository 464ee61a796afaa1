#pragma once

#include <memory>

#include "base/core/random.h"
#include "sim/streams/cluster.h"
#include "streams/adapters/chain/chain_store.h"
#include "streams/adapters/segments/segment_wal_store.h"
#include "streams/model/features.h"

namespace sim {

/// The write-ahead logs that clusters have: chains of objects in the store.
inline std::unique_ptr<ports::WalStore> make_chains(ports::ObjectStore& store,
                                                    ports::Timers& timers, core::Random random) {
  adapters::ChainOptions options;
  options.max_in_flight = 1 + random.below(adapters::kMaxChainDepth);
  if (random.chance(50)) options.least_hedge_delay = core::Time(1);
  options.backoff.longest = std::chrono::milliseconds(300);
  options.backoff.give_up_after = std::chrono::seconds(3);
  return std::make_unique<adapters::ChainStore>(store, timers, random, "sim://wal", options);
}

/// The WALs of a cluster on Ceph. Segments are small, so that records often span them.
inline std::unique_ptr<ports::WalStore> make_segments(ports::SegmentStore& store,
                                                      ports::Timers& timers, core::Random random) {
  adapters::SegmentWalOptions options;
  options.max_segment_bytes = 4096;
  options.segment_bytes = 1 + random.below(options.max_segment_bytes);
  options.backoff.longest = std::chrono::milliseconds(300);
  options.backoff.give_up_after = std::chrono::seconds(3);
  return std::make_unique<adapters::SegmentWalStore>(store, timers, random, "sim://wal", options);
}

/// True for every third seed that begins at the format level of segment WALs.
inline bool has_segment_wals(std::uint64_t seed, std::uint32_t format_level) {
  return seed % 3 == 0 && format_level >= stream::feature::kSegmentWal.level;
}

inline WalMaker wals_for_seed(std::uint64_t seed, std::uint32_t format_level) {
  return has_segment_wals(seed, format_level) ? WalMaker(make_segments) : WalMaker(make_chains);
}

}  // namespace sim
