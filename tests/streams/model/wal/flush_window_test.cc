#include "streams/model/wal/flush_window.h"

#include <gtest/gtest.h>

#include <functional>

namespace stream {
namespace {

using namespace std::chrono_literals;

/// Keeps the window full for 1,000 writes, and returns its mean size.
double mean_window(FlushWindow& window, const std::function<core::Time(int, int)>& latency) {
  constexpr int kWrites = 1000;
  std::size_t sum = 0;
  for (int write = 0; write < kWrites; ++write) {
    sum += window.size();
    window.note(latency(write, static_cast<int>(window.size())), window.size());
  }
  return static_cast<double>(sum) / kWrites;
}

TEST(FlushWindowTest, AStoreThatQueuesWritesGetsOneAtATimeUntilItRecovers) {
  FlushWindow window;
  window.note(20ms, 1);
  EXPECT_LT(mean_window(window, [](int, int depth) { return depth * 20ms; }), 1.3);
  EXPECT_GT(mean_window(window, [](int, int) { return 20ms; }), 7);
}

TEST(FlushWindowTest, ASmallWindowHoldsBackOnlySmallWrites) {
  FlushWindow window;
  window.note(20ms, 1);
  mean_window(window, [](int, int depth) { return depth * 20ms; });
  EXPECT_LE(window.limit_for(FlushWindow::kLargeWriteBytes - 1), 2u);
  EXPECT_EQ(window.limit_for(FlushWindow::kLargeWriteBytes), FlushWindow::kMaxSize);
}

TEST(FlushWindowTest, OccasionalSlowResponsesDoNotShrinkIt) {
  FlushWindow window;
  window.note(30ms, 1);
  const auto latency = [](int write, int) {
    return write % 5 == 0 ? 1000ms : 30ms + write % 9 * 1ms;
  };
  EXPECT_EQ(mean_window(window, latency), FlushWindow::kMaxSize);
}

TEST(FlushWindowTest, ItGrowsAgainIfTheStoreHasBecomeSlowerAtEveryDepth) {
  FlushWindow window;
  window.note(10ms, 1);
  (void)mean_window(window, [](int, int) { return 100ms; });
  EXPECT_EQ(window.size(), FlushWindow::kMaxSize);
}

}  // namespace
}  // namespace stream
