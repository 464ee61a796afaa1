#include <set>

#include "base/log/entry.h"
#include "streams/model/state/machine.h"
#include "tests/streams/sim/stream_cluster_world.h"

// Rule P02: nodes that die again and again, and whoever recovers them as well.

namespace sim {
namespace {

class ClusterDeathsTest : public StreamClusterWorld {
 protected:
  ClusterDeathsTest() {
    for (const core::NodeId id : {kFirst, kSecond, kThird}) {
      node(id).options().engine.upload_interval = seconds(900);  // All is in logs alone.
    }
    log.on_entry = [this](const ports::LogEntry& entry) {
      const auto command =
          cmdlog::decode_entry<stream::Command>(stream::Machine::kService, entry.payload);
      ASSERT_TRUE(command);
      const auto* one = std::get_if<cluster::RecoverLife>(&*command);
      if (one != nullptr && one->ended.node == kFirst) recovered.insert(one->ended);
    };
  }

  /// Creates the stream, appends the number of each life to it, and is dead afterwards.
  void live_and_die(core::NodeId id, const std::string& name, int lives) {
    for (int life = 1; life <= lives; ++life) {
      start(id);
      if (life == 1) {
        ASSERT_TRUE(client(id).create(name));
      }
      ASSERT_TRUE(client(id).append(name, std::to_string(life)));
      node(id).crash();
    }
  }

  std::set<core::Life> recovered;  // Of node 1, as the log has been told.
};

TEST_F(ClusterDeathsTest, ANodeThatDiesThreeTimesWhileItRecoversLosesNothing) {
  live_and_die(kFirst, "/a", 2);
  node(kSecond).options().node_timeout = seconds(900);  // Nobody takes over.
  start(kSecond);
  cluster.find(kFirst)->wal_objects().faults().delay = milliseconds(20);
  for (const std::uint64_t epoch : {3u, 4u, 5u}) {
    node(kFirst).start();
    const auto has_registered = [&] {
      return view(kSecond).nodes.find(kFirst)->epoch == core::Epoch{epoch};
    };
    ASSERT_TRUE(world.run_until(has_registered, seconds(20)));
    world.run_for(milliseconds(60));  // Into the first log.
    ASSERT_EQ(node(kFirst).state(), StreamNode::State::starting) << "it has recovered already";
    node(kFirst).crash();
  }
  start(kFirst);
  EXPECT_EQ(node(kFirst).life().epoch, core::Epoch{6});
  EXPECT_EQ(client(kFirst).text("/a"), "1 2");
  ASSERT_TRUE(client(kFirst).append("/a", "3"));
  EXPECT_EQ(client(kFirst).text("/a"), "1 2 3");
}

/// Whoever takes over dies each time that it has told of one more log.
TEST_F(ClusterDeathsTest, ATakeoverOutlivesThreeDeathsOfThoseWhoTakeOver) {
  live_and_die(kFirst, "/a", 4);
  ASSERT_TRUE(recovered.empty());
  start(kSecond);
  start(kThird);
  for (const std::size_t done : {1u, 2u, 3u}) {
    ASSERT_TRUE(world.run_until([&] { return recovered.size() == done; }, seconds(60))) << done;
    const core::NodeId dying = lease.holder()->node;
    node(dying).crash();
    start(dying);
  }
  for (const core::NodeId id : {kSecond, kThird}) {
    ASSERT_TRUE(world.run_until([&] { return owner(id, "/a") != kFirst; }, seconds(60)));
  }
  EXPECT_EQ(recovered.size(), 4u);
  StreamClient anywhere(world, timers, cluster);
  EXPECT_EQ(anywhere.text("/a"), "1 2 3 4");
  EXPECT_TRUE(anywhere.append("/a", "5"));
  EXPECT_EQ(anywhere.text("/a"), "1 2 3 4 5");
}

}  // namespace
}  // namespace sim
