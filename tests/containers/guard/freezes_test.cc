#include "containers/guard/freezes.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace guard::freezes_test {
namespace {

using std::chrono::seconds;

TEST(GuardFreezesTest, AFreezeEndsAtItsDeadlineAndALateThawReportsThat) {
  const auto freezes = std::make_unique<Freezes>();
  ASSERT_EQ(freezes->freeze("a", seconds(10), seconds(5), seconds(1)), Verdict::done);
  ASSERT_EQ(freezes->freeze("b", seconds(20), seconds(5), seconds(1)), Verdict::done);
  EXPECT_EQ(freezes->next_due(), seconds(10));
  std::string thawed;
  freezes->pass(seconds(10), [&thawed](std::string_view run) { thawed += run; });
  EXPECT_EQ(thawed, "a");
  EXPECT_EQ(freezes->thaw("a", seconds(11)), Verdict::past);
  EXPECT_EQ(freezes->thaw("b", seconds(11)), Verdict::done);
  EXPECT_EQ(freezes->next_due(), std::nullopt);
  EXPECT_FALSE(freezes->is_recovering("a", seconds(15)));
  EXPECT_TRUE(freezes->is_recovering("b", seconds(15)));
}

TEST(GuardFreezesTest, AnEntryIsReusedOnlyAfterItsRecovery) {
  const auto freezes = std::make_unique<Freezes>();
  EXPECT_EQ(freezes->freeze("a", seconds(1), seconds(5), seconds(1)), Verdict::past);
  for (std::size_t i = 0; i < Freezes::kMaxRuns; ++i) {
    ASSERT_EQ(freezes->freeze(std::to_string(i), seconds(10), seconds(5), seconds(1)),
              Verdict::done);
  }
  freezes->pass(seconds(10), [](std::string_view) {});
  EXPECT_EQ(freezes->freeze("a", seconds(30), seconds(5), seconds(14)), Verdict::full);
  EXPECT_EQ(freezes->freeze("a", seconds(30), seconds(5), seconds(15)), Verdict::done);
  EXPECT_TRUE(freezes->is_frozen("a"));
}

}  // namespace
}  // namespace guard::freezes_test
