#include "streams/node/admin/problem_watch.h"

#include <gmock/gmock.h>

#include <map>
#include <optional>
#include <set>
#include <string>

#include "tests/streams/sim/stream_cluster_world.h"

namespace sim {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;

class ProblemWatchTest : public StreamClusterWorld {
 protected:
  static constexpr core::WallMs kDayMs = 86'400'000;

  void SetUp() override {
    node(kFirst).options().engine.backlog_bytes = 100'000;
    start_watched(kFirst);
    ASSERT_TRUE(client(kFirst).create("/a"));
    start_watched(kSecond);
    expect_recovery();
  }

  void TearDown() override {
    for (const core::NodeId id : {kFirst, kSecond}) node(id).crash();
  }

  void start_watched(core::NodeId id) {
    start(id);
    watches[id].emplace(*node(id).node(), [this] { return certificate_ends_ms; });
    world.spawn(id, watches[id]->run());
  }

  /// The IDs of the problems, without the notices.
  std::set<std::string> problems(core::NodeId id) {
    std::set<std::string> ids;
    for (const cluster::Problem& problem : watches[id]->problems()) {
      if (problem.severity != cluster::Severity::notice) ids.insert(problem.id());
    }
    return ids;
  }

  std::string state_of_second() {
    return node_state(view(kFirst), watches[kFirst]->evidence(), kSecond);
  }

  void expect_problem(core::NodeId id, const std::string& problem) {
    world.run_until([&] { return problems(id).contains(problem); }, seconds(60));
    world.run_for(seconds(20));
    EXPECT_THAT(problems(id), Contains(problem));
  }

  void expect_recovery() {
    world.run_for(seconds(20));
    EXPECT_THAT(problems(kFirst), IsEmpty());
    EXPECT_THAT(problems(kSecond), IsEmpty());
  }

  void record_backup(core::WallMs days_ago) {
    drivers::Proposer& proposer = *node(kFirst).proposer();
    const core::Life life = node(kFirst).life();
    const core::WallMs at_ms = timers.wall_now() - days_ago * kDayMs;
    const stream::Command begin = stream::BeginBackup{.life = life, .at_ms = at_ms};
    const core::Index index{world.run(kFirst, proposer.propose(begin)).value().value};
    world.run_for(seconds(1));
    const stream::Command end =
        stream::EndBackup{life, index,
                          stream::CompletedBackup{
                              .id = "id", .location = "/b", .began_ms = at_ms, .ended_ms = at_ms}};
    ASSERT_TRUE(world.run(kFirst, proposer.propose(end)).value().holds());
  }

  std::optional<core::WallMs> certificate_ends_ms;
  std::map<core::NodeId, std::optional<drivers::ProblemWatch>> watches;
};

TEST_F(ProblemWatchTest, AFailedNodeStaysAProblemAfterItsFailover) {
  node(kSecond).crash();
  ASSERT_TRUE(world.run_until([&] { return !problems(kFirst).empty(); }, seconds(1)));
  EXPECT_THAT(problems(kFirst), ElementsAre("node-unresponsive:2"));
  world.run_for(seconds(60));
  EXPECT_THAT(problems(kFirst), ElementsAre("node-down:2"));
  EXPECT_EQ(state_of_second(), "fenced");
  EXPECT_LT(watches[kFirst]->problems().front().since_ms, timers.wall_now() - 50'000);
  start_watched(kSecond);
  expect_recovery();
}

TEST_F(ProblemWatchTest, ATakeoverThatCannotReadTheWalIsStuck) {
  cluster.find(kSecond)->wal_objects().faults().is_cut = true;
  node(kFirst).crash();
  expect_problem(kSecond, "takeover-stuck:1");
  EXPECT_THAT(stream::warnings_in(watches[kSecond]->find()),
              ElementsAre(testing::StartsWith("node 1 at epoch 1 is not recovered yet: ")));
  cluster.find(kSecond)->wal_objects().faults() = {};
  world.run_for(seconds(20));
  EXPECT_THAT(problems(kSecond), ElementsAre("node-down:1"));
}

TEST_F(ProblemWatchTest, WithoutTheMetadataStoreTheOtherNodesAreUnknown) {
  for (const core::NodeId id : {kFirst, kSecond}) node(id).set_log_faults({.is_cut = true});
  expect_problem(kFirst, "metadata-failing:1");
  EXPECT_THAT(problems(kFirst), Contains("view-stale:1"));
  EXPECT_EQ(state_of_second(), "unknown");
  for (const core::NodeId id : {kFirst, kSecond}) node(id).set_log_faults({});
  expect_recovery();
}

TEST_F(ProblemWatchTest, AFullMetadataStoreIsAProblemUntilItTakesACommand) {
  node(kFirst).set_log_faults({.is_full = true});
  EXPECT_FALSE(client(kFirst).create("/b"));
  expect_problem(kFirst, "metadata-full:1");
  node(kFirst).set_log_faults({});
  EXPECT_TRUE(client(kFirst).create("/b"));
  expect_recovery();
}

TEST_F(ProblemWatchTest, AnIdleClusterNoticesAnObjectStoreThatFailsOrHangs) {
  for (const LinkFaults& fault : {LinkFaults{.is_cut = true}, LinkFaults{.is_hung = true}}) {
    cluster.find(kSecond)->objects().faults() = fault;
    expect_problem(kSecond, "object-store-failing:2");
    cluster.find(kSecond)->objects().faults() = {};
    expect_recovery();
  }
}

TEST_F(ProblemWatchTest, FailingUploadsAreAProblemOnEveryNode) {
  cluster.find(kFirst)->objects().faults().is_cut = true;
  ASSERT_TRUE(client(kFirst).append("/a", std::string(60'000, 'x')));
  expect_problem(kFirst, "upload-failing:1");
  EXPECT_THAT(problems(kFirst), Contains("upload-backlog:1"));
  EXPECT_THAT(problems(kSecond), Contains("upload-failing:1"));
  cluster.find(kFirst)->objects().faults() = {};
  expect_recovery();
}

TEST_F(ProblemWatchTest, TheProblemOfAFullStoreEndsWithoutAnotherAppend) {
  store.faults().is_full = true;
  EXPECT_FALSE(client(kFirst).append("/a", "text"));
  (void)client(kFirst).create("/b");
  expect_problem(kFirst, "wal-full:1");
  expect_problem(kFirst, "object-store-full:1");
  store.faults() = {};
  expect_recovery();
}

TEST_F(ProblemWatchTest, AWrongClockIsAProblemUntilItIsCorrected) {
  cluster.find(kSecond)->timers().set_wall(timers.wall_now() + kDayMs);
  expect_problem(kSecond, "clock-jumped:2");
  node(kSecond).engine()->accept_clock();
  expect_problem(kFirst, "clocks-differ:1");
  cluster.find(kSecond)->timers().set_wall(timers.wall_now());
  world.run_for(seconds(20));
  node(kSecond).engine()->accept_clock();
  expect_recovery();
}

TEST_F(ProblemWatchTest, ACertificateIsAProblemFromTwoWeeksBeforeItExpires) {
  certificate_ends_ms = timers.wall_now() + 15 * kDayMs;
  EXPECT_THAT(problems(kFirst), IsEmpty());
  certificate_ends_ms = timers.wall_now() + 13 * kDayMs;
  EXPECT_THAT(problems(kFirst), ElementsAre("certificate-expiring:1"));
  certificate_ends_ms = timers.wall_now();
  EXPECT_THAT(problems(kFirst), ElementsAre("certificate-expired:1"));
}

TEST_F(ProblemWatchTest, ABackupIsOverdueAfterTwiceItsUsualInterval) {
  for (const core::WallMs days_ago : {19, 18, 17}) record_backup(days_ago);
  EXPECT_THAT(problems(kFirst), ElementsAre("backup-overdue"));
  record_backup(10);
  EXPECT_THAT(problems(kFirst), ElementsAre("backup-overdue"));
  record_backup(3);  // Half of the intervals are now a week long.
  EXPECT_THAT(problems(kFirst), IsEmpty());
}

}  // namespace
}  // namespace sim
