#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "sim/streams/recovery/abandon_process.h"
#include "streams/node/archive/length_recorder.h"
#include "tests/streams/sim/stream_node_world.h"

namespace sim {
namespace {
namespace wal_loss_test {

class WalLossTest : public StreamNodeWorld {
 protected:
  WalLossTest() {
    node.options().engine.upload_interval = seconds(600);
    node.options().engine.object_bytes = 1'000;
    crash_and_restart();
    EXPECT_TRUE(create("a"));
  }

  AppendStatus send(const std::string& producer, std::uint64_t sequence) {
    return append(request("a", "x", stream::ProducerClaim{producer, 0, sequence})).value().status;
  }

  bool abandon(core::Life life) { return run_abandon_wal(world, log, wals, life).has_value(); }

  /// Crashes the node as soon as it has committed one object, and abandons all its WALs.
  void lose_wals_after_one_upload() {
    const core::Offset end = view().find("a")->end;
    ASSERT_TRUE(world.run_until([&] { return view().find("a")->end > end; }));
    const cluster::Nodes nodes = view().nodes;
    node.crash();
    for (const cluster::LifeRow& row : nodes.lives) {
      wals.lose(row.life);
      ASSERT_TRUE(abandon(row.life));
    }
    node.start();
    wait_until_up();
  }

  void check_partial_upload(bool is_replayed) {
    constexpr std::uint64_t kRecords = 1'100;  // More than one object takes.
    node.options().engine.upload_records = 10 * kRecords;
    ASSERT_EQ(send("early", 0), AppendStatus::appended);
    ASSERT_TRUE(stop());
    node.start();
    wait_until_up();
    for (std::uint64_t i = 0; i < kRecords; ++i) ASSERT_EQ(send("busy", i), AppendStatus::appended);
    ASSERT_EQ(send("early", 1), AppendStatus::appended);
    ASSERT_EQ(send("late", 0), AppendStatus::appended);
    ASSERT_TRUE(close("a"));
    if (is_replayed) crash_and_restart();
    ASSERT_NO_FATAL_FAILURE(lose_wals_after_one_upload());
    const std::uint64_t kept = view().find("a")->end - 1;
    ASSERT_LT(kept, kRecords);
    EXPECT_EQ(send("busy", kept - 1), AppendStatus::duplicate);
    EXPECT_EQ(send("busy", kept), AppendStatus::appended);
    EXPECT_EQ(send("early", 0), AppendStatus::duplicate);
    EXPECT_EQ(send("early", 1), AppendStatus::appended);
    EXPECT_EQ(send("late", 0), AppendStatus::appended);
  }
};

TEST_F(WalLossTest, AFullObjectStoresNoStateOfLaterRecords) {
  check_partial_upload(false);
}

TEST_F(WalLossTest, AFullObjectStoresNoStateOfLaterReplayedRecords) {
  check_partial_upload(true);
}

TEST_F(WalLossTest, AnIntactWalMayBeAbandonedOnlyOnceTheRecordsThatItContinuesAre) {
  const core::Life first = node.life();
  ASSERT_TRUE(append("a", "one"));
  crash_and_restart();
  ASSERT_TRUE(append("a", "two"));
  node.crash();
  wals.lose(first);
  EXPECT_FALSE(abandon(node.life()));
  ASSERT_TRUE(abandon(first));
  ASSERT_TRUE(abandon(node.life()));
  node.start();
  wait_until_up();
  ASSERT_TRUE(append("a", "three"));
  EXPECT_EQ(text("a"), "three");
}

TEST_F(WalLossTest, TheStoreHasOneCurrentLengthForEachUnrecoveredWal) {
  for (int i = 0; i < 6; ++i) {
    if (i == 2) crash_and_restart();
    if (i == 4) {
      ASSERT_TRUE(stop());
      node.start();
      wait_until_up();
    }
    ASSERT_TRUE(append("a", "x"));
    world.run_for(node.options().heartbeat_interval + seconds(2));
    stream::LengthMarkers expected;
    for (const cluster::LifeRow& row : view().nodes.lives)
      expected.insert({row.life, row.wal_length});
    const auto stored =
        world.run(kClient, drivers::list_length_markers(store, view().nodes.cluster.identity));
    EXPECT_EQ(stored.value(), expected) << i;
    EXPECT_EQ(marked_length(*stored, node.life()), node.engine()->status().wal().length) << i;
  }
}

TEST_F(WalLossTest, ALastingFailureToStoreALengthIsLoggedOnce) {
  const auto logged = std::make_shared<int>(0);
  node.log_line = [logged](const std::string& line) {
    if (line.find("updating the log archive failed") != std::string::npos) *logged += 1;
  };
  crash_and_restart();
  ASSERT_TRUE(append("a", "x"));
  const core::Time recorded = node.options().heartbeat_interval + seconds(5);
  world.run_for(recorded);
  store.faults().is_read_only = true;
  world.run_for(recorded);
  ASSERT_EQ(*logged, 0);
  ASSERT_TRUE(append("a", "y"));
  world.run_for(recorded);
  EXPECT_EQ(*logged, 1);
}

}  // namespace wal_loss_test
}  // namespace
}  // namespace sim
