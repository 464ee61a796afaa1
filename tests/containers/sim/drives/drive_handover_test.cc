#include <gmock/gmock.h>

#include "containers/model/apply/check_state.h"
#include "containers/model/drives/lossy_mounts.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/state/features.h"
#include "tests/containers/sim/container_node_world.h"

namespace sim::drive_handover_test {

using container::MountPhase;
using core::NodeId;
using std::chrono::seconds;
using testing::HasSubstr;

enum class FenceKind { none, command, client };

/// The writer starts on node 2, and node 1 leads.
class DriveHandoverTest : public ContainerNodeWorld {
 protected:
  void start(FenceKind fence) {
    if (fence != FenceKind::none) storage_.drives.insert("shared");
    for (const auto& one : hosts_) {
      if (fence == FenceKind::client) one->drives().manage("shared");
    }
    start_all();
    ASSERT_TRUE(wait([&] { return has_drive(1) && has_drive(2) && has_drive(3); }));
    deploy_writer();
    world_.run_for(seconds(6));
  }

  /// Lets every cache reach the storage.
  void TearDown() override {
    hang_everywhere(false);
    world_.run_for(seconds(35));
    if (storage_.covers("shared")) {
      EXPECT_EQ(find_late_write(hosts_, "shared"), "");
    }
    EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
    EXPECT_EQ(check_state(*view(3)), "");
    ContainerNodeWorld::TearDown();
  }

  void hang(std::uint32_t number, bool is_hung = true) {
    host(number).drives().set_hung("shared", is_hung);
  }
  void hang_everywhere(bool is_hung = true) {
    for (std::uint32_t i = 1; i <= 3; ++i) hang(i, is_hung);
  }
  void move(std::uint32_t to, const container::InstanceKey& key = kWriter) {
    propose(container::MoveInstance{key, view()->instances.at(key).epoch, NodeId{to}});
  }
  void set_drive_timeout(seconds timeout) {
    container::FailoverSettings settings = view()->settings;
    settings.drive_timeout_ms = 1000 * static_cast<std::uint64_t>(timeout.count());
    propose(container::SetFailoverSettings{.settings = settings});
  }
  void restart_daemon(std::uint32_t number) {
    host(number).kill_daemon();
    host(number).start_daemon();
  }

  container::ServiceSpec writer_spec() { return *find_spec(*view(), kWriter); }

  /// Returns once the service runs on node 2.
  container::InstanceKey deploy(const std::string& name, container::ServiceSpec service) {
    container::InstanceKey key{name, service.name, 1};
    container::StackSpec stack;
    stack.services[key.service] = std::move(service);
    propose(container::DeployStack{.name = name, .spec = stack, .source = {}, .variables = {}});
    world_.run_for(seconds(6));
    if (node_of(key) != 2) move(2, key);
    world_.run_for(seconds(6));
    EXPECT_EQ(node_of(key), 2U);
    return key;
  }

  /// The writer also gets a path on a second replicated drive.
  void start_with_second_drive() {
    for (const auto& one : hosts_) one->files().mounted["second"] = {"/second", true, "t"};
    start(FenceKind::command);
    container::ServiceSpec service = writer_spec();
    service.mounts.push_back(service.mounts.front());
    service.mounts.back().source = "second";
    service.mounts.back().target = "/second";
    deploy("shop", service);
  }

  std::uint64_t node_of(const container::InstanceKey& key) {
    return core::raw(view()->instances.at(key).node);
  }
  bool has_drive(std::uint32_t number) {
    return view(3)->nodes.at(NodeId{number}).facts.drives.contains("shared");
  }
  container::MountRow mount(std::uint32_t number) {
    return mount_of(*view(3), NodeId{number}, "shared");
  }
  bool fails_over(seconds within = seconds(60)) {
    return world_.run_until([&] { return runs(1) || runs(3); }, within);
  }
  std::size_t starts() {
    std::size_t count = 0;
    for (const auto& one : hosts_) count += one->machine().spans().size();
    return count;
  }
  std::size_t fences() { return storage_.blocklist.size() + storage_.shut_out_of.size(); }
};

TEST_F(DriveHandoverTest, AMoveWaitsForASlowFlushAndFencesNothing) {
  start(FenceKind::client);
  host(2).drives().flush_takes = seconds(50);
  move(3);
  EXPECT_FALSE(fails_over(seconds(50)));
  EXPECT_TRUE(fails_over(seconds(3)));
  EXPECT_EQ(fences(), 0U);
}

TEST_F(DriveHandoverTest, AFlushThatKeepsFailingLeadsToAFence) {
  start(FenceKind::client);
  set_drive_timeout(seconds(10));
  host(2).drives().flush_fails = true;
  move(3);
  EXPECT_TRUE(fails_over());
  EXPECT_EQ(fences(), 1U);
}

TEST_F(DriveHandoverTest, AStopWithoutAFlushNeedsASuccessfulFence) {
  start(FenceKind::command);
  storage_.failure = core::Error{core::Errc::unavailable, "busy"};
  host(2).machine().is_blocked = [](std::size_t) { return false; };
  hang(2);
  EXPECT_FALSE(fails_over());
  EXPECT_FALSE(runs(2));
  storage_.failure.reset();
  EXPECT_TRUE(fails_over(seconds(10)));
}

TEST_F(DriveHandoverTest, AFenceReleasesAnUnkillableWriter) {
  start(FenceKind::command);
  hang(2);
  EXPECT_TRUE(fails_over(seconds(15)));
  EXPECT_EQ(mount(2).phase, MountPhase::fenced);
  ASSERT_EQ(view()->leaving.size(), 1U) << "the old container still exists";
  EXPECT_TRUE(view()->leaving.begin()->second.claims.empty());
}

TEST_F(DriveHandoverTest, AFenceWithdrawsEveryUserOfTheMountAndNoOtherInstance) {
  start(FenceKind::command);
  container::ServiceSpec service = writer_spec();
  service.mounts.front().read_only = true;
  const auto reader = deploy("reader", service);
  service.mounts.clear();
  const auto plain = deploy("plain", service);
  const std::uint64_t epoch = view()->instances.at(plain).epoch;
  host(2).machine().is_stuck = true;
  move(3);
  ASSERT_TRUE(wait([&] { return mount(2).phase != MountPhase::active; }));
  EXPECT_NE(view(3)->instances.at(reader).node, NodeId{2});
  EXPECT_TRUE(wait([&] { return node_of(kWriter) == 3; }));
  EXPECT_EQ(view()->instances.at(plain).epoch, epoch);
}

TEST_F(DriveHandoverTest, AFenceReleasesAGroupWhoseReaderStillRuns) {
  start(FenceKind::client);
  container::StackSpec stack;
  stack.resolved = container::resolve_behavior({.has_failover_defaults = true});
  container::ServiceSpec service = writer_spec();
  service.labels[kGroupLabel] = "shop";
  stack.services[service.name] = service;
  service.name = "reader";
  service.mounts.front().read_only = true;
  stack.services[service.name] = service;
  propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  world_.run_for(seconds(12));
  const container::InstanceKey reader{"shop", "reader", 1};
  ASSERT_EQ(node_of(reader), 2U);

  const std::size_t started = starts();
  host(2).machine().is_stuck = true;
  hang(2);
  EXPECT_TRUE(wait([&] { return starts() == started + 2; }));
  EXPECT_EQ(fences(), 1U);
  EXPECT_EQ(node_of(reader), node_of(kWriter));
  EXPECT_EQ(view()->leaving.size(), 2U) << "the old containers still exist";
}

TEST_F(DriveHandoverTest, AnUnkillableWriterIsFencedOnEachOfItsDrives) {
  storage_.drives = {"second"};
  start_with_second_drive();
  hang(2);
  EXPECT_TRUE(fails_over());
  EXPECT_EQ(fences(), 2U);
  world_.run_for(seconds(5));
  EXPECT_EQ(find_late_write(hosts_, "second"), "");
}

TEST_F(DriveHandoverTest, AFenceOfOneDriveDoesNotReleaseAnother) {
  start_with_second_drive();
  hang(2);
  EXPECT_FALSE(fails_over());
  hang(2, false);
  EXPECT_TRUE(fails_over());
}

TEST_F(DriveHandoverTest, WithoutAFenceAnUnkillableWriterStays) {
  start(FenceKind::none);
  hang(2);
  EXPECT_FALSE(fails_over());
  const auto handovers = host(1).daemon()->status().handovers;
  ASSERT_EQ(handovers.size(), 1U);
  EXPECT_THAT(handovers.begin()->second.why, HasSubstr("no storage fence"));
}

TEST_F(DriveHandoverTest, WithoutAFenceAStoppedWriterMovesAfterTheWaitAndCanWriteLate) {
  start(FenceKind::none);
  host(2).machine().is_blocked = [](std::size_t) { return false; };
  hang(2);
  ASSERT_TRUE(wait([&] { return !view()->leaving.empty(); }));
  EXPECT_FALSE(fails_over(seconds(5)));
  EXPECT_TRUE(fails_over(seconds(3)));
  world_.run_for(seconds(1));
  hang(2, false);
  EXPECT_THAT(find_late_write(hosts_, "shared"), HasSubstr("landed"));
}

TEST_F(DriveHandoverTest, ALeaderThatLosesTheStorageHasAnotherNodeFenceIt) {
  start(FenceKind::client);
  move(1);
  ASSERT_TRUE(wait([&] { return runs(1); }));
  hang(1);
  EXPECT_TRUE(world_.run_until([&] { return runs(2) || runs(3); }, seconds(15)));
  EXPECT_EQ(leader(), 1U);
}

TEST_F(DriveHandoverTest, ALeaderWithoutTheFenceDelegatesIt) {
  make_host(1, true);
  start(FenceKind::command);
  host(2).cut_power();
  EXPECT_TRUE(fails_over());
  EXPECT_EQ(fences(), 1U);
}

TEST_F(DriveHandoverTest, ANewLeaderCompletesAFence) {
  start(FenceKind::client);
  storage_.takes = seconds(5);
  hang(2);
  ASSERT_TRUE(wait([&] { return mount(2).phase == MountPhase::fencing; }));
  host(1).cut_power();
  EXPECT_TRUE(fails_over());
  EXPECT_TRUE(storage_.blocklist.contains(mount(2).client));
}

TEST_F(DriveHandoverTest, APartitionedNodeIsFencedAndReturnsWithANewClient) {
  start(FenceKind::client);
  const std::string before = mount(2).client;
  net_.set_isolated(NodeId{2}, true);
  hang(2);
  ASSERT_TRUE(fails_over());
  world_.run_for(seconds(1));
  net_.set_isolated(NodeId{2}, false);
  hang(2, false);
  EXPECT_TRUE(world_.run_until([&] { return has_drive(2); }, seconds(10)));
  EXPECT_NE(mount(2).client, before);
  // The node gets no writer until it has removed the container that survived its kill.
  EXPECT_TRUE(view()->nodes.at(NodeId{2}).facts.has_stuck_run);
  EXPECT_TRUE(world_.run_until([&] { return !view()->nodes.at(NodeId{2}).facts.has_stuck_run; },
                               seconds(5)));
  move(2);
  EXPECT_TRUE(wait([&] { return runs(2); }));
}

TEST_F(DriveHandoverTest, AVanishedMountIsFencedBeforeItsWriterRestarts) {
  start(FenceKind::client);
  const std::string before = mount(2).client;
  const std::size_t started = starts();
  storage_.takes = seconds(5);
  host(2).drives().lose_mount("shared");
  EXPECT_TRUE(wait([&] { return starts() > started; }));
  EXPECT_TRUE(storage_.blocklist.contains(before));
}

TEST_F(DriveHandoverTest, AnIdleManagedMountThatKeepsHangingIsReplaced) {
  start(FenceKind::client);
  set_drive_timeout(seconds(10));
  const std::string before = mount(3).client;
  hang(3);
  world_.run_for(seconds(19));
  EXPECT_EQ(fences(), 0U);
  EXPECT_TRUE(wait([&] { return storage_.blocklist.contains(before); }));
  hang(3, false);
  EXPECT_TRUE(wait([&] { return has_drive(3); }));
}

TEST_F(DriveHandoverTest, ConfirmDownDoesNotWaitForAFence) {
  start(FenceKind::client);
  storage_.failure = core::Error{core::Errc::unavailable, "busy"};
  host(2).cut_power();
  ASSERT_FALSE(fails_over(seconds(20)));
  propose(container::ConfirmDown{NodeId{2}, view()->nodes.at(NodeId{2}).flagged});
  EXPECT_TRUE(fails_over(seconds(3)));
}

TEST_F(DriveHandoverTest, AStallEverywhereRestartsNothingThoughNodesResumeApart) {
  start(FenceKind::client);
  const std::size_t before = starts();
  hang(2);
  world_.run_for(seconds(3));
  hang_everywhere();
  world_.run_for(seconds(30));
  restart_daemon(2);
  world_.run_for(seconds(30));
  hang(1, false);
  world_.run_for(seconds(20));
  hang_everywhere(false);
  world_.run_for(seconds(20));
  EXPECT_TRUE(runs(2));
  EXPECT_EQ(starts(), before);
  EXPECT_EQ(fences(), 0U);
}

TEST_F(DriveHandoverTest, AMoveDuringAStallEverywhereWaitsAndFencesNothing) {
  start(FenceKind::command);
  hang_everywhere();
  move(3);
  EXPECT_FALSE(fails_over());
  EXPECT_EQ(mount(2).phase, MountPhase::active);
  hang_everywhere(false);
  EXPECT_TRUE(fails_over(seconds(15)));
  EXPECT_EQ(fences(), 0U);
}

TEST_F(DriveHandoverTest, AHealthCheckThatFailsInAStallReplacesTheContainerOnlyLater) {
  start(FenceKind::none);
  container::ServiceSpec service = writer_spec();
  service.replaces_unhealthy = true;
  deploy("shop", service);
  const std::size_t before = starts();
  hang_everywhere();
  host(2).machine().make_unhealthy(host(2).machine().spans().back().id);
  world_.run_for(seconds(20));
  hang_everywhere(false);
  world_.run_for(seconds(30));
  EXPECT_EQ(starts(), before);
  EXPECT_TRUE(wait([&] { return starts() > before; }));
}

TEST_F(DriveHandoverTest, DaemonRestartsDoNotExtendTheDriveTimeout) {
  start(FenceKind::none);
  set_drive_timeout(seconds(20));
  hang_everywhere();
  for (int i = 0; i < 4; ++i) {
    EXPECT_TRUE(runs(2));
    restart_daemon(2);
    world_.run_for(seconds(6));
  }
  EXPECT_FALSE(runs(2));
}

TEST_F(DriveHandoverTest, SelfFencingAppliesDuringAStall) {
  start(FenceKind::none);
  hang_everywhere();
  net_.set_isolated(NodeId{2}, true);
  EXPECT_TRUE(world_.run_until([&] { return !runs(2); }, seconds(4)));
}

TEST_F(DriveHandoverTest, ARestartWithAnUndatedHungDriveEndsOnlyItsWriters) {
  start(FenceKind::none);
  const std::size_t writer = host(2).machine().spans().size() - 1;
  container::ServiceSpec service = writer_spec();
  service.mounts.clear();
  deploy("plain", service);
  host(2).drives().keeps_records = false;
  hang(2);
  restart_daemon(2);
  world_.run_for(seconds(20));
  EXPECT_TRUE(host(2).machine().spans().at(writer).ended);
  EXPECT_FALSE(host(2).machine().spans().at(writer + 1).ended);
}

TEST_F(DriveHandoverTest, BeforeTheUpgradeIsFinalizedAnUnflushedWriterWaits) {
  founding_level_ = container::feature::kStorageFencing.level - 1;
  make_host(1);
  start(FenceKind::command);
  hang(2);
  EXPECT_FALSE(fails_over());
  EXPECT_TRUE(view()->nodes.at(NodeId{2}).mounts.empty());
  propose(container::SetFormatLevel{.level = container::feature::kStorageFencing.level});
  EXPECT_TRUE(fails_over());
}

class LossyMountTest : public DriveHandoverTest {
 protected:
  void SetUp() override {
    start(FenceKind::client);
    container::ServiceSpec service = writer_spec();
    service.stop_grace_ms = 60'000;
    deploy("shop", service);
    host(2).drives().has_lossy_mounts = true;
  }

  bool is_killed() {
    const auto runs = world_.run(NodeId{2}, host(2).daemon()->node_ports().guard->list());
    return std::ranges::any_of(runs.value(), &ports::FenceGuard::Watched::is_killed);
  }
  core::Time lifetime() { return lossy_writers_lifetime(view()->nodes.at(NodeId{2})); }
};

TEST_F(LossyMountTest, AWriterThatHasLostTheDriveGetsNoGracePeriod) {
  hang(2);
  world_.run_for(lifetime());
  EXPECT_TRUE(is_killed());
}

TEST_F(LossyMountTest, AWriterOfAnotherMountKeepsItsGracePeriod) {
  host(2).drives().has_lossy_mounts = false;
  hang(2);
  world_.run_for(lifetime());
  EXPECT_FALSE(is_killed());
}

TEST_F(LossyMountTest, AStallOnAllNodesKillsTheWriterOnlyIfTheQuorumIsLostToo) {
  hang_everywhere();
  world_.run_for(seconds(60));
  EXPECT_FALSE(is_killed());
  const core::Time limit = lifetime();
  for (const std::uint32_t other : {1U, 3U}) host(other).kill_daemon();
  world_.run_for(limit);
  EXPECT_TRUE(is_killed());
  for (const std::uint32_t other : {1U, 3U}) host(other).start_daemon();
}

}  // namespace sim::drive_handover_test
