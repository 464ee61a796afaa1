#include "tests/base/support/seeds.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

namespace sim {
namespace {

TEST(SeedsTest, TheCountsOfAllSeedsAreAdded) {
  Reached reached;
  const auto count = [](std::uint64_t seed, Reached& own) { own["a \"quoted\"\nevent"] += seed; };
  EXPECT_EQ(run_seeds({.first = 5, .count = 3}, reached, count), 3U);
  EXPECT_EQ(reached, (Reached{{"a \"quoted\"\nevent", 5 + 6 + 7}}));
}

TEST(SeedsTest, ARunContinuesAfterAFailureOrACrashAndListsThem) {
  const auto fail_some = [](std::uint64_t seed, Reached&) {
    if (seed == 3) std::raise(SIGKILL);
    EXPECT_NE(seed % 4, 2U);
  };
  const auto run_all = [&fail_some] {
    Reached reached;
    run_seeds({.first = 1, .count = 6}, reached, fail_some);
    const auto& result = *testing::UnitTest::GetInstance()->current_test_info()->result();
    std::fputs(result.GetTestPartResult(0).message(), stderr);
    std::_Exit(HasFailure() ? 1 : 0);
  };
  EXPECT_EXIT(run_all(), testing::ExitedWithCode(1), "3 of 6 seeds failed: 2 3 6");
}

}  // namespace
}  // namespace sim
