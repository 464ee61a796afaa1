#include <gtest/gtest.h>

#include <set>

#include "tests/streams/sim/stream_cluster_world.h"

// Which nodes give up their streams when the store of the write-ahead logs is unavailable.

namespace sim {
namespace {

using Ids = std::set<std::uint64_t>;

constexpr core::Time kTimeout = seconds(30);

/// Three nodes with the default timeouts. Only the first one has a stream.
class ClusterOutageTest : public StreamClusterWorld {
 protected:
  void SetUp() override {
    for (const core::NodeId id : {kFirst, kSecond, kThird}) {
      node(id).options().heartbeat_interval = seconds(5);
      node(id).options().node_timeout = kTimeout;
      node(id).options().lease_ttl = seconds(10);
      node(id).on_give_up = [this, id](const core::Error&) { exited_.insert(raw(id)); };
    }
    start(kFirst);
    ASSERT_TRUE(client(kFirst).create("/a"));
    ASSERT_TRUE(client(kFirst).append("/a", "one"));
    start(kSecond);
    start(kThird);
    world.run_for(seconds(11));
  }

  LinkFaults& link(core::NodeId id) { return cluster.find(id)->wal_objects().faults(); }

  /// Starts a write on the first node that hangs until its link is restored.
  void stall_first() {
    link(kFirst).is_hung = true;
    node(kFirst).patience = milliseconds(100);
    ASSERT_FALSE(client(kFirst).append("/a", "two"));
    node(kFirst).patience = core::Time(0);
  }

  void expect_no_exit() {
    world.run_for(2 * kTimeout);
    ASSERT_EQ(exited_, Ids{});
    EXPECT_EQ(client(kFirst).text("/a"), "one two");
  }

  Ids exited_;
};

TEST_F(ClusterOutageTest, ANodeStaysIfAnotherNodesRetrySucceedsFirst) {
  link(kSecond).is_hung = link(kThird).is_hung = true;
  stall_first();
  world.run_for(kTimeout + seconds(3));
  link(kSecond).is_hung = false;
  world.run_for(seconds(19));
  link(kFirst).is_hung = link(kThird).is_hung = false;
  expect_no_exit();
}

// A write that was under way when the store went is retried until its outcome is known. Later
// writes are refused and fail, so the other nodes never have an old pending write.
TEST_F(ClusterOutageTest, ANodeStaysIfTheOtherNodesWritesFailInsteadOfHanging) {
  link(kSecond).is_cut = link(kThird).is_cut = true;
  stall_first();
  world.run_for(4 * kTimeout);
  link(kSecond).is_cut = link(kThird).is_cut = link(kFirst).is_hung = false;
  expect_no_exit();
}

TEST_F(ClusterOutageTest, ANodeStaysIfTheLastGoodHeartbeatPredatesTheOutage) {
  link(kSecond).is_hung = link(kThird).is_hung = true;
  stall_first();
  world.run_for(seconds(9));
  node(kThird).crash();
  world.run_for(2 * kTimeout);
  link(kSecond).is_hung = link(kFirst).is_hung = false;
  expect_no_exit();
}

TEST_F(ClusterOutageTest, ANodeWhoseWalAloneHangsGivesUpAtTheNodeTimeout) {
  stall_first();
  world.run_for(kTimeout - seconds(1));
  EXPECT_EQ(exited_, Ids{});
  world.run_for(seconds(2));
  EXPECT_EQ(exited_, Ids{1});
}

TEST_F(ClusterOutageTest, ANodeWhoseWalStillHangsAfterAnOutageGivesUp) {
  link(kSecond).is_hung = link(kThird).is_hung = true;
  stall_first();
  world.run_for(2 * kTimeout);
  link(kSecond).is_hung = link(kThird).is_hung = false;
  EXPECT_TRUE(world.run_until([&] { return !exited_.empty(); }, kTimeout + seconds(11)));
  EXPECT_EQ(exited_, Ids{1});
}

}  // namespace
}  // namespace sim
