#include <gtest/gtest.h>

#include "tests/streams/sim/scale/steady_load.h"

namespace sim {
namespace {

TEST(BucketUseTest, ALightLoadRewritesEachByteAFewTimesAndNeedsFewRequests) {
  const BucketUse use =
      SteadyCluster().run({.duration = std::chrono::minutes(30), .appends_per_s = 10});
  EXPECT_LT(use.uploads_per_stored_byte(), 6.0);
  EXPECT_LT(use.requests_without_wal_writes() * 48, 260'000U);
  EXPECT_LT(use.stored_objects, 40U);
}

}  // namespace
}  // namespace sim
