#include "streams/adapters/files/write_steps.h"

#include <gtest/gtest.h>

#include <string>

namespace adapters {
namespace {

using Sizes = std::vector<std::size_t>;

/// In MiB, of a file whose syncs take so long; the last one's time goes for all that follow.
Sizes steps_of(std::size_t mib, std::deque<int> syncs_ms) {
  WriteSteps steps({core::Bytes(std::string(mib << 20, 'x'))});
  Sizes sizes;
  while (!steps.is_done()) {
    sizes.push_back(steps.next().at(0).size() >> 20);
    steps.on_synced(std::chrono::milliseconds(syncs_ms.front()));
    if (syncs_ms.size() > 1) syncs_ms.pop_front();
  }
  return sizes;
}

TEST(WriteStepsTest, WhatAnAppendMayWaitForIsSyncedOnce) {
  EXPECT_EQ(steps_of(12, {1}), Sizes{12});
}

TEST(WriteStepsTest, AQuickDiskIsGivenLittleAtATime) {
  EXPECT_EQ(steps_of(16, {2}), Sizes(16, 1));
}

TEST(WriteStepsTest, ASlowDiskIsSyncedAFewTimes) {
  EXPECT_EQ(steps_of(64, {30}), (Sizes{1, 2, 4, 8, 16, 32, 1}));
}

TEST(WriteStepsTest, AMomentsSlownessIsForgotten) {
  EXPECT_EQ(steps_of(13, {30, 30, 2}), (Sizes{1, 2, 4, 2, 1, 1, 1, 1}));
}

}  // namespace
}  // namespace adapters
