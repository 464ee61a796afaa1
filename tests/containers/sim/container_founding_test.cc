#include <gtest/gtest.h>

#include <algorithm>

#include "tests/containers/sim/container_node_world.h"

namespace sim {
namespace {

using ContainerFoundingTest = ContainerNodeWorld;

// A repeated FoundCluster would have this release's fields, at which nodes of an earlier release
// stop.
TEST_F(ContainerFoundingTest, ARestartedFirstNodeDoesNotProposeFoundClusterAgain) {
  ASSERT_NO_FATAL_FAILURE(start_all());
  host(1).kill_daemon();
  host(1).start_daemon();
  ASSERT_TRUE(wait([&] { return host(1).daemon()->life().has_value(); }));

  auto& log = dynamic_cast<ports::CommandLog&>(host(1).consensus());
  const auto entries = world_.run(core::NodeId{1}, log.read(core::Index{}, 1000));
  ASSERT_TRUE(entries);
  const auto has_first_key = [](const ports::LogEntry& entry) {
    return entry.payload.find("\x42k1") != std::string::npos;  // As a CBOR byte string.
  };
  EXPECT_EQ(std::ranges::count_if(*entries, has_first_key), 1);
}

}  // namespace
}  // namespace sim
