#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "sim/containers/container_run.h"
#include "tests/base/sim/setting.h"
#include "tests/base/support/seeds.h"

namespace sim {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kSeeds = 5;
#else
constexpr std::uint64_t kSeeds = 40;
#endif

// So many seeds come by everything that may happen.
constexpr std::uint64_t kEnoughToReachAll = 40;

void run_with(std::uint64_t seed, ContainerRunOptions options, Reached& reached) {
  options.prints = setting("SIM_PRINT", 0) > 0;
  ContainerRun run(seed, options);
  const std::string broken = run.run();
  for (const auto& [what, times] : run.reached()) reached[what] += times;
  ASSERT_EQ(broken, "") << run.log_tail();
}

void run_seed(std::uint64_t seed, Reached& reached) {
  run_with(seed, ContainerRunOptions::draw(seed), reached);
}

void run_seed_with_problems(std::uint64_t seed, Reached& reached) {
  ContainerRunOptions options = ContainerRunOptions::draw(seed);
  options.length = std::chrono::seconds(20);
  options.checks_problems = true;
  run_with(seed, options, reached);
}

TEST(ContainerSimTest, ALastingFaultBecomesAProblemThatEndsAfterItsRepair) {
  Reached reached;
  if (run_seeds(chosen_seeds(kSeeds), reached, run_seed_with_problems) < kEnoughToReachAll) return;
  const auto is_lasting = [](const auto& entry) { return entry.first.starts_with("lasting: "); };
  EXPECT_GE(std::ranges::count_if(reached, is_lasting), 10);
}

// C01 to C12, Q01 to Q12, Q21 to Q29, Q40 to Q43: one copy that writes, whatever fails.
TEST(ContainerSimTest, AnyContainersHaveOneWriterAndRunInTheEnd) {
  Reached reached;
  if (run_seeds(chosen_seeds(kSeeds), reached, run_seed) < kEnoughToReachAll) return;
  for (const char* what : {"daemon killed",
                           "daemon paused",
                           "engine hangs",
                           "engine gone",
                           "guard killed",
                           "power cut",
                           "suspend",
                           "clock step",
                           "drive gone",
                           "cut off",
                           "one way cut",
                           "link cut",
                           "slow link",
                           "election",
                           "deploy",
                           "move",
                           "drain",
                           "settings",
                           "node-unreachable",
                           "node-reachable",
                           "run-given-up",
                           "instance-placed",
                           "emergency",
                           "followed",
                           "drive-reclaimed",
                           "slow disk",
                           "write failed",
                           "log hangs",
                           "snapshot installed",
                           "promote",
                           "demote",
                           "node-removed",
                           "slow engine",
                           "upgrade",
                           "network turned on",
                           "network turned off",
                           "network full",
                           "network fenced",
                           "network tools fail",
                           "network tools slow",
                           "tunnel blocked",
                           "tunnel key changed",
                           "packet through a tunnel",
                           "address reused",
                           "suspect",
                           "floating IP changed",
                           "floating-ip-moved"}) {
    EXPECT_GT(reached[what], 0u) << "no run came by this: " << what;
  }
  for (const char* what :
       {"restart", "scale", "bad image", "serving run", "update rolled_back", "update completed",
        "two containers of an instance", "one-off completed", "one-off failed",
        "instance-unhealthy", "drive hangs", "drive stalls everywhere", "drive-fenced",
        "drive-attached", "compose defaults"}) {
    EXPECT_GT(reached[what], 0u) << "no run reached this: " << what;
  }
}

TEST(ContainerSimTest, EqualSeedsGiveEqualContainers) {
  std::vector<std::uint64_t> traces;
  for (int i = 0; i < 2; ++i) {
    ContainerRun run(4, ContainerRunOptions::draw(4));
    EXPECT_EQ(run.run(), "");
    traces.push_back(run.world().trace());
  }
  EXPECT_EQ(traces[0], traces[1]);
}

}  // namespace
}  // namespace sim
