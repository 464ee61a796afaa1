#include <gtest/gtest.h>

#include "base/core/backoff.h"
#include "base/core/encoding/size_unit.h"
#include "base/core/path.h"

namespace core {
namespace {

TEST(PathTest, ADirectoryContainsOnlyWholeComponents) {
  for (const char* outer : {"", "/", "/a", "/a/", "/a/bc"})
    EXPECT_TRUE(is_within("/a/bc", outer)) << outer;
  for (const char* other : {"a", "/a/b", "/a/bc/d"})
    EXPECT_FALSE(is_within("/a/bc", other)) << other;
}

TEST(SizeTextTest, ATableCellIsOneWordInMebibytesOrGibibytes) {
  EXPECT_EQ(size_text(1023), "1023 B");
  EXPECT_EQ(size_text(1536), "1.5 KiB");
  EXPECT_EQ(size_text(UINT64_MAX), "16384.0 PiB");
  EXPECT_EQ(size_text(1023, SizeStyle::column), "0.0MiB");
  EXPECT_EQ(size_text(2ULL << 40, SizeStyle::column), "2048.0GiB");
}

TEST(BackoffTest, DelaysDoubleUpToTheLimitUntilTheDeadline) {
  Random random(1);
  Backoff backoff({.first = Time(100), .longest = Time(400), .give_up_after = Time(900)}, Time(50));
  for (const int span : {100, 200, 400, 400}) {
    const Time delay = backoff.next(random);
    EXPECT_TRUE(delay >= Time(span / 2) && delay <= Time(span)) << span;
  }
  EXPECT_FALSE(backoff.has_given_up(Time(949)));
  EXPECT_TRUE(backoff.has_given_up(Time(950)));
}

}  // namespace
}  // namespace core
