#include <gtest/gtest.h>

#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "sim/streams/cluster_run.h"
#include "tests/base/sim/setting.h"
#include "tests/streams/sim/chains.h"

namespace sim {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kClusterSeeds = 20;
constexpr std::uint64_t kLargeSeeds = 1;
#else
constexpr std::uint64_t kClusterSeeds = 200;
constexpr std::uint64_t kLargeSeeds = 2;
#endif

// So many seeds come by everything that may happen.
constexpr std::uint64_t kSeedsForCoverage = 100;

using Reached = std::map<std::string, std::uint64_t>;

/// `nodes`: 0 leaves it to the seed.
void run_seed(std::uint64_t seed, Reached& reached, std::size_t nodes = 0) {
  ClusterOptions options = ClusterOptions::draw(seed);
  if (nodes > 0) options.nodes = nodes;
  options.prints = setting("SIM_PRINT", 0) > 0;
  ClusterRun run(seed, options, make_chains);
  const std::string broken = run.run();
  for (const auto& [what, times] : run.reached()) reached[what] += times;
  ASSERT_EQ(broken, "") << "to repeat: SIM_SEED=" << seed
                        << " build/release/streams_sim_test --gtest_filter='*"
                        << (nodes > 0 ? "LargeCluster" : "AnyCluster") << "*'\n"
                        << run.log_tail();
}

TEST(ClusterSimTest, AnyClusterKeepsItsPromises) {
  Reached reached;
  const std::uint64_t only = setting("SIM_SEED", 0);
  if (only > 0) return run_seed(only, reached);
  const std::uint64_t count = setting("SIM_SEEDS", kClusterSeeds);
  const std::uint64_t first = setting("SIM_FIRST", 1);
  for (std::uint64_t seed = first; seed < first + count && !HasFatalFailure(); ++seed) {
    run_seed(seed, reached);
  }
  if (HasFatalFailure() || count < kSeedsForCoverage) return;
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
                           "redirect",     "many lease holders"}) {
    EXPECT_GT(reached[what], 0u) << "no run came by this: " << what;
  }
  if (setting("SIM_PRINT_REACHED", 0) == 0) return;
  for (const auto& [what, times] : reached) std::cout << times << " " << what << "\n";
}

/// Dozens of nodes: their beats race for places in the log, and hardly anybody asks an owner first.
TEST(ClusterSimTest, ALargeClusterKeepsThemToo) {
  Reached reached;
  const std::uint64_t only = setting("SIM_SEED", 0);
  const std::uint64_t first = only > 0 ? only : setting("SIM_FIRST", 1);
  const std::uint64_t count = only > 0 ? 1 : setting("SIM_LARGE_SEEDS", kLargeSeeds);
  for (std::uint64_t seed = first; seed < first + count && !HasFatalFailure(); ++seed) {
    run_seed(seed, reached, 24 + seed % 13);
  }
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
