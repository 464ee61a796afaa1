#include "streams/model/wal/flush_gather.h"

#include <gtest/gtest.h>

namespace stream {
namespace {

using namespace std::chrono_literals;

TEST(FlushGatherTest, AWriteWaitsForMostOfTheAcknowledgedClients) {
  FlushGather gather;
  gather.note(100ms, 10ms, 12, 5);
  EXPECT_TRUE(gather.holds(100ms, 5));
  EXPECT_TRUE(gather.holds(103ms, 13));
  EXPECT_FALSE(gather.holds(104ms, 14));
  EXPECT_FALSE(gather.holds(104ms, 1));
}

TEST(FlushGatherTest, FewClientsAndFastStoresNeverWait) {
  FlushGather gather;
  gather.note(100ms, 10ms, 4, 3);
  EXPECT_FALSE(gather.holds(100ms, 3));
  gather.note(100ms, 1ms, 100, 100);
  EXPECT_FALSE(gather.holds(100ms, 100));
}

TEST(FlushGatherTest, ClientsThatDoNotReturnRarelyDelayAWriteAndOnlyByOneLatency) {
  FlushGather gather;
  int delayed = 0;
  for (core::Time now{0}; now < 1000s; now += 1s) {
    gather.note(now, 10ms, 20, 20);
    delayed += gather.holds(now, 20) ? 1 : 0;
    ASSERT_FALSE(gather.holds(now + 10ms, 21));
  }
  EXPECT_GT(delayed, 0);
  EXPECT_LT(delayed, 20);
}

}  // namespace
}  // namespace stream
