#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "sim/streams/stream_run.h"
#include "tests/base/sim/setting.h"
#include "tests/base/support/seeds.h"

namespace sim {
namespace {
namespace engine_sim_test {

// As many as a build has time for. The sanitizers (and all clang builds have them) make each run
// several times slower.
#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kSeeds = 25;
constexpr std::uint64_t kCrashes = 15;
#else
constexpr std::uint64_t kSeeds = 100;
constexpr std::uint64_t kCrashes = 60;
#endif

/// What a hundred runs must have come by.
const std::vector<std::string> kAll{
    "clock step",     "bit rot in an object",    "bit rot in a log", "told of damage",
    "producers lost", "a lost producer went on", "segment linked",   "upgrade"};

void run_with(RunOptions options, std::uint64_t seed, Reached& reached) {
  options.prints = setting("SIM_PRINT", 0) > 0;
  StreamRun run(seed, options);
  const std::string broken = run.run();
  for (const auto& [what, times] : run.reached()) reached[what] += times;
  reached["segment linked"] += run.segments().links_tried();
  ASSERT_EQ(broken, "") << run.log_tail();
}

void run_without_upgrade(std::uint64_t seed) {
  RunOptions options = RunOptions::draw(seed);
  options.node.newest_format = cluster::kNewestFormat;
  Reached reached;
  run_with(options, seed, reached);
}

TEST(EngineSimTest, AnyRunKeepsItsPromises) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) {
    run_with(RunOptions::draw(seed), seed, counts);
  };
  const std::uint64_t count = run_seeds(chosen_seeds(kSeeds), reached, run_one);
  if (count < 100) return;
  for (const std::string& what : kAll) {
    EXPECT_GT(reached[what], 0u) << "no run came by this: " << what;
  }
}

TEST(EngineSimTest, RejectedMergesDoNotDelayABacklogOfTinyObjects) {
  run_without_upgrade(1102);
  run_without_upgrade(1406);
}

TEST(EngineSimTest, ALargeErasureEndsInTheTimeThatItsRateLimitAllows) {
  run_without_upgrade(2024);
}

// P16: its first life cannot tell the log what time it is, and its second finds another clock.
TEST(EngineSimTest, NothingThatExpiresIsMadeBeforeTheLogKnowsTheTime) {
  run_without_upgrade(802);
}

TEST(EngineSimTest, EqualSeedsGiveEqualRuns) {
  RunOptions options = RunOptions::draw(7);
  options.length = std::chrono::milliseconds(1500);
  std::vector<std::uint64_t> traces;
  for (int i = 0; i < 2; ++i) {
    StreamRun run(7, options);
    EXPECT_EQ(run.run(), "");
    traces.push_back(run.world().trace());
  }
  EXPECT_EQ(traces[0], traces[1]);
}

/// A short life of two streams, with everything that happens in one.
RunOptions short_run() {
  RunOptions options;
  options.length = std::chrono::milliseconds(400);
  options.has_mishaps = false;
  options.node.engine.log_cache_bytes = 3000;
  options.node.engine.block_cache_bytes = 4000;
  options.node.engine.upload_bytes = 2000;
  options.node.engine.upload_interval = std::chrono::milliseconds(60);
  options.node.engine.object_bytes = 20'000;
  options.node.engine.small_object_bytes = 20'000;
  options.node.engine.compact_count = 3;
  options.node.engine.sweep_interval = std::chrono::milliseconds(90);
  options.node.engine.orphan_interval = std::chrono::seconds(2);
  options.node.proposer.snapshot_entries = 40;
  options.node.proposer.kept_entries = 10;
  options.wal.max_in_flight = 3;
  options.clients.ttl_streams = 0;
  options.clients.producers = 1;
  options.clients.most_pause = std::chrono::milliseconds(25);
  options.clients.forks = 60;
  options.clients.trims = 60;
  options.clients.deletes = 5;
  return options;
}

TEST(EngineSimTest, ACrashAtAnyStepLosesNothing) {
  const RunOptions options = short_run();
  std::uint64_t steps = 0;
  {
    StreamRun calm(3, options);
    calm.begin();
    calm.world().run_for(options.length);
    steps = calm.world().steps();
    calm.settle();
    ASSERT_EQ(calm.verdict(), "");
  }
  // Every step is far too many for each build; SIM_STRIDE=1 takes them all.
  const std::uint64_t stride = setting("SIM_STRIDE", steps / setting("SIM_CRASHES", kCrashes) + 1);
  const std::uint64_t only = setting("SIM_STEP", 0);
  for (std::uint64_t step = 1; step < steps && !HasFatalFailure(); step += stride) {
    if (only > 0) step = only;
    StreamRun run(3, options);
    run.world().at_step(step, [&run] {
      run.node().crash();
      run.node().start();
    });
    const std::string broken = run.run();
    ASSERT_EQ(broken, "") << "to repeat: SIM_STEP=" << step
                          << " build/release/streams_sim_test --gtest_filter='*AtAnyStep*'\n"
                          << run.log_tail();
    if (only > 0) break;
  }
}

}  // namespace engine_sim_test
}  // namespace
}  // namespace sim
