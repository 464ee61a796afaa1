#include <algorithm>

#include "tests/streams/sim/stream_cluster_world.h"

namespace sim {
namespace {

class ClusterTransfersTest : public StreamClusterWorld {
 protected:
  ~ClusterTransfersTest() override { world.kill(kClient); }

  ports::Task<void> append_for_ever(stream::AppendRequest request) {
    for (;;) {
      (void)co_await node(kFirst).append(request);
      co_await world.pass(milliseconds(1));
    }
  }
};

// Each transfer is requested and cancelled twice, at random times around the owner's slow release.
TEST_F(ClusterTransfersTest, AppendsAfterCancelledTransfersSurviveACrash) {
  node(kFirst).options().engine.upload_interval = std::chrono::hours(1);
  start(kFirst);
  std::vector<std::string> names;
  while (names.size() < 200) {
    names.push_back("/" + std::to_string(names.size()));
    ASSERT_TRUE(client(kFirst).create(names.back()));
    ASSERT_TRUE(client(kFirst).append(names.back(), "a"));
  }
  start(kSecond);
  node(kFirst).set_log_faults({.most_latency = milliseconds(40)});
  for (const std::string& name : names) {
    for (const core::NodeId to : {kSecond, kFirst, kSecond, kFirst}) {
      ASSERT_TRUE(world.run(kClient, node(kSecond).transfer(name, to)));
      world.run_for(milliseconds(world.random().below(30)));
    }
    world.run_for(milliseconds(200));
  }
  for (const std::string& name : names) {
    ASSERT_TRUE(client(owner(kSecond, name)).append(name, "b"));
  }
  node(kFirst).crash();
  world.run_for(seconds(10));
  for (const std::string& name : names) ASSERT_EQ(client(kSecond).text(name), "a b") << name;
}

TEST_F(ClusterTransfersTest, AStreamThatReturnsAfterADelayedReleaseIsNotReleasedAgain) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/s"));
  start(kSecond);
  node(kFirst).set_log_faults({.late_requests = 100, .late_by = milliseconds(100)});
  ASSERT_TRUE(world.run(kClient, node(kSecond).transfer("/s", kSecond)).value());
  ASSERT_TRUE(world.run_until([&] { return owner(kSecond, "/s") == kSecond; }, seconds(1)));
  ASSERT_TRUE(said("streams could not be handed over"));
  node(kFirst).set_log_faults({});
  world.run_for(milliseconds(5));
  transfer("/s", kSecond, kFirst);
  const auto epoch = [&] { return raw(view(kFirst).find(*view(kFirst).names.find("/s"))->epoch); };
  const std::uint64_t returned = epoch();
  world.run_for(seconds(1));
  EXPECT_TRUE(client(kFirst).append("/s", "a"));
  EXPECT_EQ(epoch(), returned);
}

// Found by KafkaGroupSimTest, seed 26.
TEST_F(ClusterTransfersTest, ACancelledTransferOfABusyStreamDoesNotBlockLaterTransfers) {
  start(kFirst);
  for (const char* name : {"/busy", "/quiet"}) ASSERT_TRUE(client(kFirst).create(name));
  start(kSecond);
  cluster.find(kFirst)->wal_objects().faults().delay = milliseconds(100);
  for (int i = 0; i < 4; ++i) {
    world.spawn(kClient, append_for_ever(client(kFirst).request("/busy", "x")));
    world.run_for(milliseconds(130));
  }
  // The second request cancels the first while the node waits for the stream's appends.
  for (const core::NodeId to : {kSecond, kFirst}) {
    ASSERT_TRUE(world.run(kClient, node(kFirst).transfer("/busy", to)).value());
  }
  transfer("/quiet", kFirst, kSecond);
  EXPECT_EQ(owner(kSecond, "/busy"), kFirst);
}

TEST_F(ClusterTransfersTest, UploadsThatFollowEachOtherWithoutAPauseDoNotBlockATransfer) {
  node(kFirst).options().engine.upload_bytes = 1;
  start(kFirst);
  for (const char* name : {"/busy", "/quiet"}) ASSERT_TRUE(client(kFirst).create(name));
  start(kSecond);
  store.faults().least_latency = store.faults().most_latency = milliseconds(200);
  world.spawn(kClient, append_for_ever(client(kFirst).request("/busy", "x")));
  world.run_for(milliseconds(500));
  ASSERT_TRUE(client(kFirst).append("/quiet", "not uploaded yet"));
  transfer("/quiet", kFirst, kSecond);
}

}  // namespace
}  // namespace sim
