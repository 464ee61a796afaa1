#include "containers/model/drives/mounts.h"

#include <gmock/gmock.h>

#include "base/log/entry.h"
#include "containers/model/drives/fence_plan.h"
#include "containers/model/handover/handover.h"
#include "containers/model/handover/reclaim.h"
#include "containers/model/state/features.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/state/stored_files.h"
#include "tests/containers/support/container_world.h"

namespace container::mounts_test {

using cmdlog::Verdict;
using core::Index;
using core::NodeId;

/// Node 2 has a writer on its managed mount.
class MountsTest : public testing::Test {
 protected:
  MountsTest() {
    world_.upgrade(feature::kStorageFencing.level);
    world_.apply(attach("first"));
    world_.apply(describe("first"));
    world_.deploy("shop", tests::stack({tests::writer("db", "db")}));
    run_ = world_.place("shop.db.1", 2);
  }

  Index version() const { return mount_of(world_.state(), NodeId{2}, "shared").version; }
  AttachMount attach(const std::string& client) const {
    return {world_.life(2), "shared", client, version()};
  }
  DescribeNode describe(const std::string& client) const {
    NodeFacts facts = tests::ContainerWorld::facts(2);
    facts.newest_format = feature::kStorageFencing.level;
    facts.drives.at("shared").client = client;
    return {world_.life(2), facts};
  }
  void request_fence() { world_.apply(RequestFence{world_.life(2), "shared", version()}); }
  CompleteFence complete() const { return {world_.lead(), NodeId{2}, "shared", version()}; }
  void confirm_stop() {
    world_.apply(ConfirmStopped{world_.life(2), run_, world_.state().leaving.at(run_).withdrawn});
  }
  Verdict verdict(const Command& command) { return world_.run(command).verdict; }
  bool has_drive() const {
    return world_.state().nodes.at(NodeId{2}).facts.drives.contains("shared");
  }

  tests::ContainerWorld world_;
  container::Run run_;
};

TEST_F(MountsTest, ANodeOffersADriveOnlyThroughTheAttachedClient) {
  world_.run(describe("second"));
  EXPECT_FALSE(has_drive());
  world_.run(describe("first"));
  EXPECT_TRUE(has_drive());
  request_fence();
  world_.run(describe("first"));
  EXPECT_FALSE(has_drive());
}

TEST_F(MountsTest, ClaimsEndOnlyAfterTheFenceIsComplete) {
  request_fence();
  const ReleaseFencedClaims release{world_.lead(), run_};
  EXPECT_EQ(verdict(release), Verdict::redundant);
  EXPECT_EQ(verdict(world_.placing("shop.db.1", 3)), Verdict::changed_since);
  world_.apply(complete());
  world_.apply(release);
  EXPECT_EQ(verdict(world_.placing("shop.db.1", 3)), Verdict::applied);
}

TEST_F(MountsTest, OnlyANewClientIsAttachedAndOnlyAfterTheOldUsersHaveStopped) {
  EXPECT_EQ(verdict(attach("second")), Verdict::changed_since);
  request_fence();
  world_.apply(complete());
  world_.apply(ReleaseFencedClaims{world_.lead(), run_});
  EXPECT_EQ(verdict(attach("second")), Verdict::changed_since);
  confirm_stop();
  EXPECT_EQ(verdict(attach("first")), Verdict::changed_since);
  EXPECT_EQ(verdict(attach("second")), Verdict::applied);
}

TEST_F(MountsTest, AJobStaysCompletedWhenItsMountIsFenced) {
  Seen seen;
  seen.state = RunState::completed;
  world_.apply(ReportInstances{world_.life(2), {{run_, seen}}});
  request_fence();
  EXPECT_TRUE(is_completed(world_.row("shop.db.1")));
  EXPECT_EQ(world_.row("shop.db.1").seen, seen);
}

TEST_F(MountsTest, CommandsAboutAnEarlierMountAreRejected) {
  const RequestFence early{world_.life(2), "shared", version()};
  request_fence();
  const CompleteFence late = complete();
  confirm_stop();
  world_.apply(attach("second"));
  EXPECT_EQ(verdict(early), Verdict::changed_since);
  request_fence();
  EXPECT_EQ(verdict(late), Verdict::changed_since);
}

TEST_F(MountsTest, TheLeaderBeginsAFenceOnlyWhileTheNodeIsUnreachable) {
  const BeginFence begin{world_.lead(), NodeId{2}, "shared", world_.set_reachable(2, false)};
  world_.set_reachable(2, true);
  EXPECT_EQ(verdict(begin), Verdict::changed_since);
  EXPECT_EQ(verdict(BeginFence{world_.lead(), NodeId{9}, "shared"}), Verdict::not_found);
  EXPECT_EQ(verdict(BeginFence{world_.lead(), NodeId{2}, ""}), Verdict::invalid);
}

TEST_F(MountsTest, AForcedRecoveryFencesKnownClientsEvenWithoutKnownWriters) {
  world_.withdraw("shop.db.1");
  confirm_stop();
  world_.fall_back_to(3);
  world_.set_reachable(2, false);
  const HandoverPlan plan = plan_handover(world_.state(), {}, std::chrono::minutes(1), 0);
  for (const Command& command : plan.commands) world_.apply(command);
  EXPECT_THAT(due_fences(world_.state()),
              testing::ElementsAre(FenceTarget{NodeId{2}, "shared", version()}));
}

TEST_F(MountsTest, AForcedRecoveryWaitsForADriveTimeoutThatANodeMayStillUse) {
  world_.apply(SetFailoverSettings{.settings = {.drive_timeout_ms = 3'600'000}});
  world_.apply(SetFailoverSettings{.settings = {.drive_timeout_ms = 1'000}});
  EXPECT_GT(longest_hold(world_.state()), std::chrono::hours(1));
  for (std::uint32_t node = 1; node <= 3; ++node) {
    world_.apply(AcknowledgeSettings{world_.life(node), world_.state().settings_version});
  }
  EXPECT_LT(longest_hold(world_.state()), std::chrono::minutes(2));
}

TEST_F(MountsTest, OnlyAWriterOnADriveWithoutAFenceGetsAWarning) {
  StackSpec stack = tests::stack({tests::writer("db", "db")});
  EXPECT_EQ(drive_warnings(world_.state(), stack).size(), 1U);
  StackSpec reader = stack;
  reader.services.at("db").mounts.front().read_only = true;
  EXPECT_TRUE(drive_warnings(world_.state(), reader).empty());
  DescribeNode able = describe("first");
  able.facts.fences = {"shared"};
  world_.apply(able);
  EXPECT_TRUE(drive_warnings(world_.state(), stack).empty());
}

TEST_F(MountsTest, ADriveThatNoNodeHasGetsAWarning) {
  StackSpec stack = tests::stack({tests::writer("db", "db")});
  Mount& mount = stack.services.at("db").mounts.front();
  mount.source = "shard";
  for (const bool read_only : {false, true}) {
    mount.read_only = read_only;
    EXPECT_THAT(drive_warnings(world_.state(), stack),
                testing::ElementsAre(testing::HasSubstr("no node has a usable drive named shard")));
  }
}

TEST(StoredMountsTest, TheCommandsOfLevel8KeepTheirEncoding) {
  const core::Life life{NodeId{2}, core::Epoch{3}};
  const std::vector<Command> commands{
      AttachMount{life, "shared", "192.0.2.2:0/17", Index{4}, 5},
      RequestFence{life, "shared", Index{6}, FenceCause::mount_lost, 7},
      BeginFence{Index{8}, NodeId{2}, "shared", Index{9}, 10},
      CompleteFence{Index{8}, NodeId{2}, "shared", Index{11}, 12},
      ReleaseFencedClaims{Index{8}, {{"shop", "db", 1}, 13}},
      SetFailoverSettings{.settings = {.drive_timeout_ms = 14'000}}};
  ASSERT_EQ(commands.at(4).index(), 51U);  // stored_volumes_test.cc has the later kinds.
  Words written;
  for (const Command& command : commands) {
    EXPECT_EQ(format_of(command), 8U);
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
  }
  const Words kept = tests::entries_in(
      tests::golden("containers/container_commands_8.bin", tests::file_of(written)));
  ASSERT_EQ(written, kept);
  for (std::size_t i = 0; i < kept.size(); ++i) {
    const auto read = cmdlog::decode_entry<Command>(cmdlog::Service::container, kept[i]);
    EXPECT_TRUE(read && *read == commands[i]) << "entry " << i;
  }
}

TEST_F(MountsTest, ASnapshotOfLevel8KeepsItsEncoding) {
  world_.apply(SetFailoverSettings{.settings = {.drive_timeout_ms = 600'000}});
  world_.deploy("other", tests::stack({tests::writer("db", "other")}));
  world_.place("other.db.1", 3);
  world_.apply(RequestFence{world_.life(3), "shared"});
  State state = world_.state();
  state.events.clear();  // Their texts may be reworded.
  for (auto& [id, node] : state.nodes) node.facts.newest_format = feature::kStorageFencing.level;
  const std::string written = tests::file_of(tests::snapshot_of(state));
  const std::string kept = tests::golden("containers/container_snapshot_8.bin", written);
  EXPECT_EQ(written, kept);
  const auto read = decode_snapshot(tests::entries_in(kept));
  EXPECT_TRUE(read && *read == state);
}

}  // namespace container::mounts_test
