#include <memory>

#include "tests/streams/sim/stream_node_world.h"

// What a node must not keep for ever.

namespace sim {
namespace {

using StreamMemoryTest = StreamNodeWorld;

TEST_F(StreamMemoryTest, ARemovalThatMayHappenYetKeepsNoOldViewOfAllStreams) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(create("/b"));
  const std::weak_ptr<const stream::View> before = node.proposer()->view();
  node.set_log_faults({.lost_requests = 100});
  const auto removed = world.run(kClient, node.remove("/a"));
  ASSERT_FALSE(removed);
  EXPECT_EQ(removed.error().code, core::Errc::unknown);
  node.set_log_faults({});
  ASSERT_TRUE(create("/c"));
  ASSERT_TRUE(append("/a", "still here"));
  const stream::ViewPtr kept = before.lock();
  EXPECT_TRUE(kept == nullptr || kept == node.proposer()->view());
  EXPECT_FALSE(node.engine()->context().in_doubt.empty());
  EXPECT_TRUE(stop());
}

}  // namespace
}  // namespace sim
