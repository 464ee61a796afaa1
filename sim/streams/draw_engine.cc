#include "sim/streams/draw_engine.h"

#include <chrono>

namespace sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

void draw_engine(core::Random& random, drivers::EngineOptions& engine) {
  const bool tiny = random.chance(60);
  engine.log_cache_bytes = tiny ? 2000 : 10u << 20;
  engine.block_cache_bytes = random.chance(60) ? 4000 : 10u << 20;
  engine.readahead_blocks = random.below(3);
  engine.upload_bytes = 500u << random.below(8);
  engine.upload_interval = milliseconds(100 + random.below(1500));
  engine.object_bytes = random.chance(30) ? 3000 : 60'000;
  engine.small_object_bytes = 30'000;
  engine.compact_count = 2 + random.below(4);
  engine.sweep_interval = milliseconds(200 + random.below(800));
  engine.orphan_interval = seconds(2);
}

}  // namespace sim
