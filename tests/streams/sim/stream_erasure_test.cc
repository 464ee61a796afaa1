#include <string>

#include "tests/streams/sim/stream_node_world.h"

// Scripted erasure rounds on one node.

namespace sim {
namespace {
namespace stream_erasure_test {

using StreamErasureTest = StreamNodeWorld;

TEST_F(StreamErasureTest, ARoundWaitsForADueTrimThatAnOutageOfTheStoreDelays) {
  stream::CreateRequest limited;
  limited.name = "s";
  limited.at_ms = timers.wall_now();
  limited.config.content_type = "text/plain";
  limited.retention.max_bytes = 100;
  ASSERT_TRUE(world.run(kClient, node.create(limited)));
  store.faults().unreadable_prefix = "data/";  // A cut within an extent reads the object.
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(append("s", std::string(200, 'x')));

  const stream::Command begin = stream::BeginErasure{node.life(), timers.wall_now()};
  ASSERT_TRUE(world.run(kNode, node.proposer()->propose(begin)));
  world.run_for(seconds(10));
  ASSERT_EQ(view().find("s")->start, 0U);
  EXPECT_TRUE(view().erasure.is_running() && view().erasure.erased_wals.empty());

  store.faults().unreadable_prefix.clear();
  ASSERT_TRUE(world.run_until([this] { return !view().erasure.is_running(); }, seconds(30)));
  EXPECT_EQ(view().find("s")->start, 4U);
}

}  // namespace stream_erasure_test
}  // namespace
}  // namespace sim
