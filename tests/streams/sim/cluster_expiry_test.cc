#include "streams/model/features.h"
#include "tests/streams/sim/stream_cluster_world.h"

// What the end of a node does to the TTL of its streams: decision 13.

namespace sim {
namespace {

constexpr std::uint64_t kTtl = 100;
constexpr std::uint32_t kSlackMs = 10'000;

/// Two nodes. The second holds the lease; the first has a stream that it wrote to and one that is
/// closed, both unused for most of their TTL.
class ClusterExpiryTest : public StreamClusterWorld {
 protected:
  void begin() {
    for (const core::NodeId id : {kSecond, kFirst}) {
      node(id).options().engine.least_slack_ms = kSlackMs;
      start(id);
      world.run_for(seconds(2));
    }
    for (const char* name : kNames) {
      ASSERT_TRUE(StreamClient(world, timers, cluster).create(name, kTtl));
      world.run_for(milliseconds(10));
      if (owner(kFirst, name) != kFirst) transfer(name, kSecond, kFirst);
    }
    ASSERT_TRUE(client(kFirst).append("/open", "one"));
    began_ = world.now();
    world.run_for(seconds(80));
  }

  void read_both() {
    for (const char* name : kNames) ASSERT_TRUE(client(kFirst).read(name)) << name;
  }

  void restart() {
    node(kFirst).crash();
    start(kFirst);
  }

  /// Seconds since they were made.
  void expect_both_to_end_between(int least, int most) {
    world.run_for(began_ + seconds(least) - world.now());
    for (const char* name : kNames) EXPECT_NE(owner(kSecond, name), core::NodeId{}) << name;
    world.run_for(began_ + seconds(most) - world.now());
    for (const char* name : kNames) EXPECT_EQ(owner(kSecond, name), core::NodeId{}) << name;
  }

  static constexpr const char* kNames[] = {"/open", "/closed"};
  core::Time began_{0};
};

TEST_F(ClusterExpiryTest, ATakeoverGivesAStreamNoMoreThanASlack) {
  begin();
  node(kFirst).crash();
  expect_both_to_end_between(99, 112);
}

TEST_F(ClusterExpiryTest, ARestartGivesAStreamNoMoreThanASlack) {
  begin();
  restart();
  EXPECT_EQ(owner(kSecond, "/open"), kFirst);
  expect_both_to_end_between(99, 112);
}

TEST_F(ClusterExpiryTest, ACleanStopGivesAStreamNothing) {
  begin();
  for (const core::NodeId id : {kSecond, kFirst}) {
    node(id).stop();
    ASSERT_TRUE(world.run_until([&] { return node(id).is_down(); }));
  }
  start(kFirst);
  start(kSecond);
  expect_both_to_end_between(99, 102);
}

TEST_F(ClusterExpiryTest, NoUseThatWasAnsweredIsForgottenByATakeover) {
  begin();
  read_both();
  node(kFirst).crash();
  expect_both_to_end_between(179, 192);
}

TEST_F(ClusterExpiryTest, AUseThatTheLogCouldNotHearOfIsKnownToWhoTakesOver) {
  begin();
  node(kFirst).set_log_faults({.is_cut = true});
  read_both();
  node(kFirst).crash();
  expect_both_to_end_between(179, 192);
}

TEST_F(ClusterExpiryTest, AUseThatTheLogCouldNotHearOfOutlivesTwoDeathsInARow) {
  begin();
  node(kFirst).set_log_faults({.is_cut = true});
  read_both();
  node(kFirst).set_log_faults({});
  restart();
  node(kFirst).crash();
  expect_both_to_end_between(179, 192);
}

TEST_F(ClusterExpiryTest, AUseThatNoLogHearsOfIsNotAnswered) {
  begin();
  node(kFirst).set_log_faults({.is_cut = true});
  cluster.find(kFirst)->wal_objects().faults().is_cut = true;
  EXPECT_FALSE(client(kFirst).read("/closed"));
}

// P10: the others could not read the command.
TEST_F(ClusterExpiryTest, BeforeAnUpgradeIsFinalATakeoverBeginsEachTtlAnew) {
  node(kSecond).options().newest_format = stream::feature::kPlacementSlack.level - 1;
  begin();
  node(kFirst).crash();
  expect_both_to_end_between(179, 186);
}

// P16: nobody noted them, since nobody knew what time it was.
TEST_F(ClusterExpiryTest, UsesWhileClocksWereApartOutliveTheNodesThatSawThat) {
  begin();
  node(kThird).options().engine.least_slack_ms = kSlackMs;
  cluster.find(kThird)->timers().set_wall(timers.wall_now() - 86'400'000);
  start(kThird);
  world.run_for(seconds(100));
  read_both();
  for (int i = 0; i < 5; ++i) {  // The log is trimmed meanwhile.
    ASSERT_TRUE(client(kFirst).append("/open", "more"));
    world.run_for(milliseconds(200));
  }
  for (const core::NodeId id : {kFirst, kSecond, kThird}) node(id).crash();
  // To these two the third's word is only an old one now.
  start(kFirst);
  start(kSecond);
  expect_both_to_end_between(279, 300);
}

}  // namespace
}  // namespace sim
