#include "base/core/result.h"

#include <gtest/gtest.h>

namespace core {
namespace {

TEST(ResultTest, RewordingKeepsTheTypedMembers) {
  Error error = redirect("http://b:4437").error();
  error.cause = Cause::access_refused;
  error.status = 307;
  const Error reworded = fail(error, "other words").error();
  EXPECT_EQ(reworded.context, "other words");
  EXPECT_EQ(reworded.code, Errc::elsewhere);
  EXPECT_EQ(reworded.cause, Cause::access_refused);
  EXPECT_EQ(reworded.status, 307);
  EXPECT_EQ(reworded.address(), "http://b:4437");
}

TEST(ResultTest, ProblemAndRemedyMayContainSemicolons) {
  const Error error = fail(Errc::full, "a; b", "c; d").error();
  EXPECT_EQ(error.context, "a; b; c; d");
  EXPECT_EQ(error.problem(), "a; b");
  EXPECT_EQ(error.remedy(), "c; d");
  EXPECT_EQ(fail(error, "x: " + error.context).error().problem(), "x: a; b");
}

TEST(ResultTest, WithoutARemedyTheProblemIsTheWholeContext) {
  const Error replaced = fail(fail(Errc::full, "problem", "remedy").error(), "a; b").error();
  for (const Error& error :
       {Error(Errc::full, "a; b"), fail(Errc::full, "a; b", "").error(), replaced}) {
    EXPECT_EQ(error.problem(), "a; b");
    EXPECT_EQ(error.remedy(), "");
    EXPECT_EQ(error.address(), "");
  }
}

}  // namespace
}  // namespace core
