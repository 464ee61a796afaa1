#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "sim/streams/cluster_run.h"
#include "tests/base/sim/setting.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/chains.h"

namespace sim {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kClusterSeeds = 20;
constexpr std::uint64_t kLargeSeeds = 1;
#else
constexpr std::uint64_t kClusterSeeds = 100;
constexpr std::uint64_t kLargeSeeds = 2;
#endif

// So many seeds come by everything that may happen.
constexpr std::uint64_t kSeedsForCoverage = 100;

/// `nodes`: 0 leaves it to the seed.
void run_seed(std::uint64_t seed, Reached& reached, std::size_t nodes = 0) {
  ClusterOptions options = ClusterOptions::draw(seed);
  if (nodes > 0) options.nodes = nodes;
  options.prints = setting("SIM_PRINT", 0) > 0;
  ClusterRun run(seed, options, wals_for_seed(seed, options.node.newest_format));
  const std::string broken = run.run();
  for (const auto& [what, times] : run.reached()) reached[what] += times;
  ASSERT_EQ(broken, "") << run.log_tail();
}

TEST(ClusterSimTest, AnyClusterKeepsItsPromises) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) { run_seed(seed, counts); };
  const std::uint64_t count = run_seeds(chosen_seeds(kClusterSeeds), reached, run_one);
  if (count < kSeedsForCoverage) return;
  for (const char* what : {"kill",         "pause",
                           "stop",         "log cut",
                           "objects cut",  "WAL cut",
                           "WAL hangs",    "cut off",
                           "store down",   "log down",
                           "fence",        "self-fence",
                           "give up",      "WAL seal",
                           "takeover",     "recovery of another",
                           "own recovery", "placement",
                           "transfer",     "transfer by takeover",
                           "redirect",     "many lease holders",
                           "upgrade"}) {
    EXPECT_GT(reached[what], 0u) << "no run came by this: " << what;
  }
}

/// Dozens of nodes: their beats race for places in the log, and hardly anybody asks an owner first.
TEST(ClusterSimTest, ALargeClusterKeepsThemToo) {
  Reached reached;
  run_seeds(first_seeds(setting("SIM_LARGE_SEEDS", kLargeSeeds)), reached,
            [](std::uint64_t seed, Reached& counts) { run_seed(seed, counts, 24 + seed % 13); });
}

TEST(ClusterSimTest, EqualSeedsGiveEqualClusters) {
  std::vector<std::uint64_t> traces;
  for (int i = 0; i < 2; ++i) {
    ClusterRun run(4, ClusterOptions::draw(4), make_chains);
    EXPECT_EQ(run.run(), "");
    traces.push_back(run.world().trace());
  }
  EXPECT_EQ(traces[0], traces[1]);
}

}  // namespace
}  // namespace sim
