#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "sim/streams/cluster_run.h"
#include "tests/base/sim/setting.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/chains.h"

// The cluster simulation with losses of the database. docs/internals/simulation.md lists its
// checks.

namespace sim {
namespace {
namespace recovery_sim_test {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kSeeds = 5;
#else
constexpr std::uint64_t kSeeds = 30;
#endif

// This many seeds reach every event in kEvents.
constexpr std::uint64_t kEnoughToReachAll = 30;

constexpr const char* kEvents[] = {
    "database dropped",
    "database rolled back",
    "database rolled back to an earlier generation",
    "loss right after an acknowledgement",
    "entries lost",
    "old primary is gone",
    "old primary writes after the recovery",
    "request to a superseded node",
    "old node stopped by the marker",
    "old node stopped by the seal",
    "recovery killed",
    "recovery failed and was retried",
    "generation skipped",
    "repeated recovery",
    "recovery of a single node",
    "recovery from a periodic snapshot",
    "recovery from a pruned archive",
    "last entry from a WAL",
    "last entry from the archive",
    "last entry from the database",
    "merge",
    "deletion",
    "transfer",
    "takeover",
    "store down",
};

TEST(RecoverySimTest, NoAcknowledgedChangeIsLostWithTheDatabase) {  // P26, P27, P28, P29, P30
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) {
    ClusterOptions options = ClusterOptions::draw_with_disasters(seed);
    options.prints = setting("SIM_PRINT", 0) > 0;
    ClusterRun run(seed, options, wals_for_seed(seed, options.node.newest_format));
    ASSERT_EQ(run.run(), "") << run.log_tail();
    for (const auto& [what, times] : run.reached()) counts[what] += times;
  };
  const std::uint64_t count = run_seeds(chosen_seeds(kSeeds), reached, run_one);
  if (count < kEnoughToReachAll) return;
  for (const char* event : kEvents) EXPECT_GT(reached[event], 0u) << "no run reached: " << event;
}

TEST(RecoverySimTest, EqualSeedsGiveEqualRecoveries) {
  std::vector<std::uint64_t> traces;
  for (int i = 0; i < 2; ++i) {
    ClusterRun run(4, ClusterOptions::draw_with_disasters(4), make_chains);
    EXPECT_EQ(run.run(), "");
    EXPECT_GT(run.reached().count("first recovery"), 0u);
    traces.push_back(run.world().trace());
  }
  EXPECT_EQ(traces[0], traces[1]);
}

}  // namespace recovery_sim_test
}  // namespace
}  // namespace sim
