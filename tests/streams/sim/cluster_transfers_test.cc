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
