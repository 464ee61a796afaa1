#include "tests/streams/sim/kafka/kafka_world.h"

namespace sim::kafka_clocks_test {
namespace {

constexpr core::WallMs kDayMs = 86'400'000;

class KafkaClocksTest : public KafkaTest {
 protected:
  ~KafkaClocksTest() override { node.crash(); }

  void restart_after(core::WallMs downtime_ms) {
    world.run_for(seconds(1));
    node.crash();
    timers.set_wall(timers.wall_now() + downtime_ms);
    restart();
    world.spawn(kNode, groups->janitor.run());
    find();
  }

  void believe_clock() {
    node.engine()->accept_clock();
    world.run_for(seconds(5));
  }
};

TEST_F(KafkaClocksTest, OffsetsThatAreCommittedAfterADowntimeGetTheirFullRetention) {
  ASSERT_EQ(create("t"), kafka::ErrorCode::none);
  restart_after(10 * kDayMs);
  ASSERT_EQ(commit("", -1, 5), kafka::ErrorCode::none);
  believe_clock();
  EXPECT_EQ(committed(), 5);
  timers.set_wall(timers.wall_now() + 8 * kDayMs);
  world.run_for(seconds(1));
  believe_clock();
  EXPECT_EQ(committed(), -1);
}

TEST_F(KafkaClocksTest, OffsetsWithADateInTheFutureExpireFromTheCorrection) {
  ASSERT_EQ(create("t"), kafka::ErrorCode::none);
  restart_after(400 * kDayMs);
  ASSERT_EQ(commit("", -1, 5), kafka::ErrorCode::none);
  timers.set_wall(timers.wall_now() - 400 * kDayMs);
  world.run_for(seconds(5));
  EXPECT_EQ(committed(), 5);
  timers.set_wall(timers.wall_now() + 8 * kDayMs);
  world.run_for(seconds(1));
  believe_clock();
  EXPECT_EQ(committed(), -1);
}

}  // namespace
}  // namespace sim::kafka_clocks_test
