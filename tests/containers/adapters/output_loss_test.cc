#include "containers/adapters/docker/exec/output_loss.h"

#include <gtest/gtest.h>

namespace adapters::output_loss_test {

constexpr std::size_t kMegabyte = 1'000'000;

/// Reads `rest` bytes after a pause of ten seconds, in which the process was last seen at `alive`.
bool may_lose(std::chrono::milliseconds alive, std::size_t rest) {
  const core::Time resumed = std::chrono::seconds(10);
  OutputLoss loss;
  loss.on_read_end(core::Time(), kMegabyte);
  loss.on_safe(alive);
  loss.on_read_begin(resumed);
  loss.on_read_end(resumed, rest);
  return loss.is_possible();
}

TEST(OutputLossTest, OnlyALongPauseAfterTheExitWithAFullBufferCanLoseOutput) {
  using std::chrono::milliseconds;
  EXPECT_TRUE(may_lose(milliseconds(8000), kMegabyte));
  EXPECT_FALSE(may_lose(milliseconds(9800), kMegabyte)) << "the reader resumed in time";
  EXPECT_FALSE(may_lose(milliseconds(0), kMegabyte / 10)) << "Docker's buffer was not full";
  EXPECT_FALSE(may_lose(milliseconds(0), 10 * kMegabyte)) << "the process was still writing";
}

}  // namespace adapters::output_loss_test
