#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "streams/model/features.h"
#include "streams/model/leadership/leaders.h"
#include "streams/model/state/rollback_audit.h"
#include "streams/model/state/snapshot.h"
#include "tests/base/support/golden.h"
#include "tests/streams/model/balance/balance_world.h"
#include "tests/streams/model/state/entry_file.h"
#include "tests/streams/support/random_commands.h"

namespace stream {
namespace {
namespace leadership_test {

using cmdlog::Verdict;
using core::Epoch;
using core::NodeId;

constexpr core::StreamId kStream{1};

/// Three brokers. Node 3 owns the only stream.
class LeadershipTest : public testing::Test, public BalanceWorld {
 protected:
  LeadershipTest() : BalanceWorld(0, feature::kOpeningAhead.level) {
    for (const std::uint32_t id : {1u, 2u, 3u}) {
      register_broker(id);
      run(tests::open_wal(life(id)));
    }
    create(3, 1);
  }

  void register_broker(std::uint32_t id) {
    run(cluster::RegisterNode{.node = NodeId{id},
                              .address = "http://n",
                              .newest_format = feature::kOpeningAhead.level,
                              .kafka = "n:9092"});
  }
  void restart_owner() {
    const core::Life old = life(3);
    register_broker(3);
    run(AdoptLife{old, life(3)});
    run(tests::open_wal(life(3)));
  }
  void take_over() {
    recover(3);
    run(ReleaseStreams{life(1), life(3), {{kStream, row().epoch, 0, false}}});
    run(PlaceStreams{life(1), life(3), {kStream}});
  }
  Verdict open(std::uint32_t id, std::uint64_t epoch, core::Offset start = 0) {
    return run(OpenStreams{life(id), {{kStream, Epoch{epoch}, start}}}).verdict;
  }
  const StreamRow& row() const { return *view.find(kStream); }
  std::string leader() const {
    const StreamLeader found = leader_of(view, row());
    return std::to_string(raw(found.node)) + " at " + std::to_string(raw(found.epoch));
  }
};

TEST_F(LeadershipTest, ANewStreamIsOpenUnlessItHasEndedOrItsOwnerHasNoWal) {
  EXPECT_TRUE(row().open);
  run(CreateStream{.life = life(1), .name = "ended", .closed = true});
  EXPECT_FALSE(view.find("ended")->open);
  register_broker(2);
  EXPECT_FALSE(view.find(create(2, 1).at(0))->open);
  EXPECT_EQ(open(2, 1), Verdict::invalid);
}

TEST_F(LeadershipTest, AnEarlierFormatLevelOpensNothingAheadAndStoresNoStandIn) {
  view.nodes.cluster.format_level = feature::kOpeningAhead.level - 1;
  EXPECT_FALSE(view.find(create(3, 1).at(0))->open);
  EXPECT_EQ(open(3, 2), Verdict::invalid);
  fence(3);
  EXPECT_TRUE(view.stand_ins.empty());
}

TEST_F(LeadershipTest, OnlyTheOwnerOpensAStreamAndOnlyOnceForEachEpoch) {
  restart_owner();
  EXPECT_EQ(open(1, 2), Verdict::redundant);
  EXPECT_EQ(open(3, 1), Verdict::redundant);
  EXPECT_EQ(open(3, 4), Verdict::redundant);
  EXPECT_EQ(open(3, 2, 7), Verdict::applied);
  EXPECT_EQ(row().epochs, (std::vector<EpochStart>{{Epoch{1}, 0}, {Epoch{2}, 7}}));
  EXPECT_EQ(open(3, 3), Verdict::redundant);
  run(ReleaseStream{life(3), kStream, Epoch{2}});
  EXPECT_EQ(open(3, 2, 7), Verdict::redundant) << "a delayed copy of the first command";
  view.streams.mutate(kStream).end = 7;
  EXPECT_EQ(open(3, 3, 6), Verdict::redundant);
  EXPECT_EQ(open(3, 3, 7), Verdict::applied);
}

TEST_F(LeadershipTest, RecordsOfAnEpochThatWasNeverOpenedRevealARollback) {
  restart_owner();
  EXPECT_NE(why_entry_is_ahead(view, life(3), kStream, Epoch{2}), "");
  open(3, 2);
  EXPECT_EQ(why_entry_is_ahead(view, life(3), kStream, Epoch{2}), "");
}

TEST_F(LeadershipTest, AStandInThatReceivesTheStreamKeepsItsEpoch) {
  fence(3);
  EXPECT_EQ(leader(), "1 at 2");
  take_over();
  EXPECT_EQ(row().opened_by, life(1));
  EXPECT_EQ(leader(), "1 at 2");
}

TEST_F(LeadershipTest, EachFurtherLeaderHasTheNextEpoch) {
  fence(3);
  fence(1);
  EXPECT_EQ(leader(), "2 at 3");
  register_broker(1);
  EXPECT_EQ(leader(), "2 at 3");
  restart_owner();
  EXPECT_EQ(leader(), "3 at 4");
}

TEST_F(LeadershipTest, OpeningsAndStandInsAreStoredAsInTheGoldenFiles) {
  const Command command = OpenStreams{life(3), {{kStream, Epoch{2}, 7}}};
  const std::string entry = cmdlog::encode_entry(cmdlog::Service::stream, command);
  const std::string entries = entry_file::file_of(std::vector<Command>{command});
  EXPECT_EQ(tests::golden("streams/commands_2_opening.bin", entries), entries);
  EXPECT_TRUE(cmdlog::decode_entry<Command>(cmdlog::Service::stream, entry).value() == command);

  fence(3);
  SnapshotWriter writer(std::make_shared<const View>(view), 100);
  ASSERT_TRUE(writer.step(10));
  const std::string file = entry_file::file_of(std::move(writer).finish());
  EXPECT_EQ(tests::golden("streams/snapshot_2_stand_in.bin", file), file);
  EXPECT_TRUE(decode_snapshot(entry_file::entries_in(file)).value() == view);
}

TEST(LeaderEpochsTest, NoCommandChangesALeaderWithoutRaisingItsEpoch) {
  std::uint64_t changes = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    core::Random random(seed);
    View view;
    std::map<core::StreamId, StreamLeader> leaders;
    for (int step = 0; step < 1'500; ++step) {
      (void)stream::apply(view, tests::random_command(random, view));
      if (!opens_ahead(view)) continue;
      for (const auto& [id, row] : view.streams) {
        const StreamLeader now = leader_of(view, row);
        const StreamLeader before = std::exchange(leaders.try_emplace(id, now).first->second, now);
        ASSERT_TRUE(now == before || now.epoch > before.epoch)
            << "seed " << seed << ", step " << step;
        changes += now.node == before.node ? 0 : 1;
      }
    }
  }
  EXPECT_GT(changes, 100u);
}

}  // namespace leadership_test
}  // namespace
}  // namespace stream
