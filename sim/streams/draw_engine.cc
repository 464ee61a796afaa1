#include "sim/streams/draw_engine.h"

#include <chrono>

namespace sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

void draw_engine(core::Random& random, drivers::EngineOptions& engine) {
  const bool tiny = random.chance(60);
  engine.log_cache_bytes = tiny ? 2000 : 10u << 20;
  engine.block_cache_bytes = random.chance(60) ? 4000 : 10u << 20;
  // One draw, so that the seeds of regression tests keep their scenarios.
  const std::uint64_t variant = random.below(3);
  if (variant == 0) engine.reads = drivers::ReadOptions::for_directory();
  if (variant == 1) engine.reads = {.request_bytes = 2'000, .gap_bytes = 200, .max_requests = 2};
  if (variant == 2) engine.cleanup_interval = seconds(1);
  if (variant != 0) engine.erase_within = seconds(4);
  engine.upload_bytes = 500u << random.below(8);
  engine.upload_interval = milliseconds(100 + random.below(1500));
  engine.object_bytes = random.chance(30) ? 3000 : 60'000;
  engine.small_object_bytes = 30'000;
  engine.compact_count = 2 + random.below(4);
  engine.sweep_interval = milliseconds(200 + random.below(800));
  engine.orphan_interval = seconds(2);
}

}  // namespace sim
