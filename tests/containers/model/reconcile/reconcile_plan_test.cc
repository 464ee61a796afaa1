#include "containers/model/reconcile/reconcile_plan.h"

#include <gtest/gtest.h>

namespace container {
namespace {

using core::Index;
using core::NodeId;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr NodeId kSelf{2};
const InstanceKey kWeb{"shop", "web", 1};
const container::Run kRun{kWeb, 5};

/// A node that has one instance, shop.web.1 at epoch 5, and all that it needs.
class ReconcilePlanTest : public testing::Test {
 protected:
  ReconcilePlanTest() {
    ServiceSpec spec;
    spec.name = "web";
    spec.image = "web:1";
    spec.stop_grace_ms = 700;
    StackRow stack;
    stack.version = Index{3};
    stack.spec.services["web"] = spec;
    state_.stacks["shop"] = stack;
    state_.nodes[kSelf] = NodeRow{.name = "b", .key = "k", .facts = {}};
    InstanceRow row;
    row.version = Index{3};
    row.node = kSelf;
    row.epoch = 5;
    state_.instances[kWeb] = row;
  }

  ServiceSpec& web() { return state_.stacks.at("shop").spec.services.at("web"); }
  InstanceRow& row() { return state_.instances.at(kWeb); }

  static Found container(Found::State state, std::uint64_t epoch = 5) {
    Found found;
    found.id = "c" + std::to_string(epoch);
    found.run = {kWeb, epoch};
    found.start = "s" + std::to_string(epoch);
    found.state = state;
    return found;
  }

  ReconcilePlan plan(std::vector<Found> found, core::Time now = seconds(100)) {
    tries_.observe(state_, kSelf, found, now);
    return plan_reconcile({.state = state_,
                           .self = kSelf,
                           .fence = fence_,
                           .found = found,
                           .busy = busy_,
                           .drives = drives_,
                           .lasting_drives = lasting_drives_,
                           .has_guard = has_guard_,
                           .now = now,
                           .at_ms = 42},
                          tries_);
  }

  State state_;
  Tries tries_;
  FenceState fence_ = FenceState::open;
  std::set<InstanceKey> busy_;
  std::map<std::string, Drive> drives_;
  const std::map<std::string, Drive>* lasting_drives_ = nullptr;
  bool has_guard_ = true;
};

TEST_F(ReconcilePlanTest, ARunComesToBeInThreeSteps) {
  EXPECT_EQ(plan({}).steps, std::vector<Step>{PullImage{kRun}});
  tries_.on_image(kRun);
  EXPECT_EQ(plan({}).steps, std::vector<Step>{MakeContainer{kRun}});
  const std::vector<Step> start{StartContainer{.run = kRun, .id = "c5"}};
  EXPECT_EQ(plan({container(Found::State::created)}).steps, start);
  EXPECT_TRUE(plan({container(Found::State::running)}).steps.empty());
}

TEST_F(ReconcilePlanTest, NothingIsDoneAboutWhatIsBeingDoneAlready) {
  busy_.insert(kWeb);
  EXPECT_EQ(plan({}), ReconcilePlan());
}

// C06.
TEST_F(ReconcilePlanTest, AFencedNodeStopsAllAndStartsNothing) {
  fence_ = FenceState::closed;
  EXPECT_TRUE(plan({}).steps.empty());
  const std::vector<Step> stop{StopContainer{
      .run = {kWeb, 5}, .id = "c5", .start = "s5", .grace = milliseconds(700), .networks = {}}};
  EXPECT_EQ(plan({container(Found::State::running)}).steps, stop);
  EXPECT_TRUE(plan({container(Found::State::created)}).steps.empty());
}

// Q25: until it knows what became of its work.
TEST_F(ReconcilePlanTest, ANodeThatHasJustStartedLeavesEverythingAsItIs) {
  fence_ = FenceState::holding;
  EXPECT_EQ(plan({container(Found::State::running, 4)}), ReconcilePlan());
}

// Q08, Q11: exactly (instance, epoch) of the view.
TEST_F(ReconcilePlanTest, AnEarlierRunIsStoppedBeforeTheNextOneBegins) {
  const ReconcilePlan plan_now = plan({container(Found::State::running, 4)});
  ASSERT_EQ(plan_now.steps.size(), 1u);
  EXPECT_EQ(std::get<StopContainer>(plan_now.steps[0]).id, "c4");
}

TEST_F(ReconcilePlanTest, WhatTheViewGivesToNobodyHereIsStoppedAndRemoved) {
  row().node = NodeId{3};
  EXPECT_TRUE(
      std::holds_alternative<StopContainer>(plan({container(Found::State::running)}).steps.at(0)));
  EXPECT_TRUE(
      std::holds_alternative<RemoveContainer>(plan({container(Found::State::ended)}).steps.at(0)));
  state_.instances.clear();
  state_.stacks.clear();
  Found last = container(Found::State::ended);
  last.networks = {"shop_default"};
  const std::vector<Step> remove{
      RemoveContainer{.run = {kWeb, 5}, .id = "c5", .start = "s5", .networks = {"shop_default"}}};
  EXPECT_EQ(plan({last}).steps, remove);
}

/// The same instance with `restart: always`, in a stack that has the compose defaults.
class ComposeRestartTest : public ReconcilePlanTest {
 protected:
  ComposeRestartTest() {
    stack().has_compose_defaults = true;
    web().restart.when = RestartWhen::always;
  }

  StackSpec& stack() { return state_.stacks.at("shop").spec; }

  /// The steps once the back-off after an exit has passed.
  std::vector<Step> steps_after_exit() {
    const std::vector<Found> ended{container(Found::State::ended)};
    plan(ended, seconds(100));
    return plan(ended, seconds(101)).steps;
  }

  const std::vector<Step> replace_{
      RemoveContainer{.run = kRun, .id = "c5", .start = "s5", .networks = {}}};
};

TEST_F(ComposeRestartTest, TheContainerThatExitedStartsAgain) {
  const std::vector<Step> rerun{StartContainer{.run = kRun, .id = "c5", .rerun = "s5"}};
  EXPECT_EQ(steps_after_exit(), rerun);
}

TEST_F(ComposeRestartTest, OlderStacksAndSwarmStacksGetANewContainer) {
  stack().is_swarm = true;
  EXPECT_EQ(steps_after_exit(), replace_);
  stack().is_swarm = stack().has_compose_defaults = false;
  EXPECT_EQ(steps_after_exit(), replace_);
}

TEST_F(ComposeRestartTest, TheUserOfADriveGetsANewContainer) {
  web().mounts.resize(1);
  web().mounts[0].kind = MountKind::drive;
  web().mounts[0].source = "shared";
  drives_["shared"] = {};
  EXPECT_EQ(steps_after_exit(), replace_);
}

TEST_F(ComposeRestartTest, TheOwnerOfASharedNetworkNamespaceGetsANewContainer) {
  stack().services["sidecar"].network_mode = "service:web";
  EXPECT_EQ(steps_after_exit(), replace_);
}

TEST_F(ComposeRestartTest, EachExitOfOneContainerCountsOnceTowardTheLimit) {
  web().restart = {.when = RestartWhen::failed, .most_attempts = 3};
  Found found = container(Found::State::ended);
  found.exit_code = 1;
  for (core::Time now = seconds(100); found.reruns < 10; now += seconds(60)) {
    plan({found}, now);
    if (plan({found}, now + seconds(59)).steps.empty()) break;
    // Lists that began before the start had ended show the old count.
    found.state = Found::State::running;
    found.ran_for = {};
    plan({found}, now + seconds(59));
    found.state = Found::State::ended;
    found.ran_for = now;  // The engine counts from the creation.
    plan({found}, now + seconds(59));
    found.reruns += 1;
  }
  EXPECT_EQ(found.reruns, 3U);
}

TEST_F(ReconcilePlanTest, TheGracePeriodOfComposeAppliesUnlessTheClusterHasItsOwn) {
  web().stop_grace_ms.reset();
  Found found = container(Found::State::running);
  EXPECT_EQ(stop_time_of(state_, found), seconds(30));
  found.has_compose_grace = true;
  EXPECT_EQ(stop_time_of(state_, found), seconds(10));
  EXPECT_EQ(grace_of(state_, kRun), seconds(30));
  for (const std::uint64_t grace_ms : {1'000U, 20'000U, 60'000U}) {
    state_.settings.stop_grace_ms = grace_ms;
    EXPECT_EQ(stop_time_of(state_, found), core::from_ms(grace_ms));
  }
}

// Q40: the view has withdrawn it, and nothing of it is left.
TEST_F(ReconcilePlanTest, AStopIsConfirmedOnceNothingOfTheRunIsLeft) {
  row().node = {};
  state_.leaving[{kWeb, 5}] =
      LeavingRow{.node = kSelf, .withdrawn = Index{9}, .claims = {}, .grace_ms = 300};
  const ReconcilePlan stopping = plan({container(Found::State::running)});
  EXPECT_TRUE(stopping.stopped.empty());
  EXPECT_EQ(std::get<StopContainer>(stopping.steps.at(0)).grace, milliseconds(300));
  const std::vector<StoppedRun> stopped{{.run = {kWeb, 5}, .withdrawn = Index{9}}};
  EXPECT_EQ(plan({}).stopped, stopped);
  fence_ = FenceState::closed;
  EXPECT_EQ(plan({}).stopped, stopped);
  busy_.insert(kWeb);
  EXPECT_TRUE(plan({}).stopped.empty());
}

// Q40: a fence's stop confirms nothing.
TEST_F(ReconcilePlanTest, WhatWasNotWithdrawnIsNotConfirmed) {
  fence_ = FenceState::closed;
  EXPECT_TRUE(plan({}).stopped.empty());
}

TEST_F(ReconcilePlanTest, ARunningContainerIsReportedOnce) {
  const ReconcilePlan first = plan({container(Found::State::running)});
  ASSERT_EQ(first.reports.size(), 1u);
  EXPECT_EQ(first.reports[0].seen.state, RunState::running);
  EXPECT_EQ(first.reports[0].seen.container, "c5");
  EXPECT_EQ(first.reports[0].seen.at_ms, 42);
  row().seen = first.reports[0].seen;
  EXPECT_TRUE(plan({container(Found::State::running)}).reports.empty());
}

TEST_F(ReconcilePlanTest, HealthIsWhatTheEngineSays) {
  Found found = container(Found::State::running);
  found.health = Found::Health::starting;
  EXPECT_EQ(plan({found}).reports.at(0).seen.state, RunState::starting);
  found.health = Found::Health::unhealthy;
  EXPECT_EQ(plan({found}).reports.at(0).seen.state, RunState::unhealthy);
}

TEST_F(ReconcilePlanTest, AContainerThatEndedIsRestartedAfterAWhileThatGrows) {
  web().restart.when = RestartWhen::always;
  Found ended = container(Found::State::ended);
  ended.exit_code = 1;
  const ReconcilePlan waiting = plan({ended});
  EXPECT_TRUE(waiting.steps.empty());
  EXPECT_EQ(waiting.look_again, seconds(100) + milliseconds(200));
  EXPECT_EQ(waiting.reports.at(0).seen.why, "the container exited with code 1");
  EXPECT_TRUE(std::holds_alternative<RemoveContainer>(plan({ended}, seconds(101)).steps.at(0)));

  ended.start = "another";
  EXPECT_EQ(plan({ended}, seconds(102)).look_again, seconds(102) + milliseconds(400));
}

TEST_F(ReconcilePlanTest, APolicyCountsItsAttempts) {
  web().restart = {.when = RestartWhen::failed, .most_attempts = 1};
  Found ended = container(Found::State::ended);
  ended.exit_code = 7;
  EXPECT_EQ(plan({ended}).reports.at(0).seen.state, RunState::waiting);
  ended.start = "another";
  const ReconcilePlan over = plan({ended}, seconds(101));
  EXPECT_EQ(over.reports.at(0).seen.state, RunState::failed);
  EXPECT_EQ(over.reports.at(0).seen.exit_code, 7);
  EXPECT_TRUE(over.steps.empty());
}

// Q43.
TEST_F(ReconcilePlanTest, WhatHasCompletedIsNotRunAgain) {
  web().restart.when = RestartWhen::failed;
  EXPECT_EQ(plan({container(Found::State::ended)}).reports.at(0).seen.state, RunState::completed);
  row().completed = row().version;
  EXPECT_EQ(plan({container(Found::State::ended)}), ReconcilePlan());
  EXPECT_EQ(plan({}), ReconcilePlan());
}

// Q43: neither an exit nor a reason to wait.
TEST_F(ReconcilePlanTest, WhatAFenceStoppedIsMadeAnewAtOnce) {
  web().restart.when = RestartWhen::never;
  Found stopped = container(Found::State::ended);
  stopped.was_stopped = true;
  const ReconcilePlan again = plan({stopped});
  EXPECT_TRUE(std::holds_alternative<RemoveContainer>(again.steps.at(0)));
  EXPECT_TRUE(again.reports.empty());
  tries_.on_image({kWeb, 5});
  EXPECT_EQ(plan({}).steps, std::vector<Step>{MakeContainer{kRun}});
}

// Its engine may be about to die of the same.
TEST_F(ReconcilePlanTest, AKillIsNotFinalBeforeItIsKnownWhoseItWas) {
  Found killed = container(Found::State::ended);
  killed.exit_code = 137;
  killed.is_uncertain = true;
  EXPECT_EQ(plan({killed}), ReconcilePlan());
  killed.is_uncertain = false;
  EXPECT_EQ(plan({killed}).reports.at(0).seen.state, RunState::failed);
}

TEST_F(ReconcilePlanTest, WhatAnOutdatedRunCompletesWasNotAskedOfTheNewVersion) {
  row().is_outdated = true;
  EXPECT_EQ(plan({container(Found::State::ended)}).reports.at(0).seen.state, RunState::stopped);
}

TEST_F(ReconcilePlanTest, AContainerWhoseNetworkIsGoneIsMadeAnew) {
  const Found made = container(Found::State::created);
  EXPECT_TRUE(std::holds_alternative<StartContainer>(plan({made}).steps.at(0)));
  tries_.on_failure(kRun, {core::Errc::not_found, "network shop_default not found"}, seconds(100));
  EXPECT_TRUE(std::holds_alternative<RemoveContainer>(plan({made}, seconds(101)).steps.at(0)));
  Found next = made;
  next.start = "another";
  EXPECT_TRUE(std::holds_alternative<StartContainer>(plan({next}, seconds(102)).steps.at(0)));
}

// The next process of the node knows from the container how often it was restarted before.
TEST_F(ReconcilePlanTest, AttemptsCountOnWhenTheDaemonIsRestarted) {
  web().restart = {.when = RestartWhen::failed, .most_attempts = 2, .window_ms = 60'000};
  Found ended = container(Found::State::ended);
  ended.exit_code = 1;
  ended.restarts = 2;
  EXPECT_EQ(plan({ended}).reports.at(0).seen.state, RunState::failed);
  tries_ = Tries();
  ended.ran_for = seconds(61);
  EXPECT_EQ(plan({ended}).reports.at(0).seen.state, RunState::waiting) << "it had come up";
}

TEST_F(ReconcilePlanTest, WhoWasUpForTheWindowHadComeUpAlsoIfNobodyLooked) {
  web().restart = {.when = RestartWhen::failed, .most_attempts = 1, .window_ms = 2000};
  Found found = container(Found::State::running);
  found.exit_code = 1;
  for (int i = 0; i < 5; ++i) {
    found.start = std::to_string(i);
    found.state = Found::State::running;
    plan({found}, seconds(100 + 10 * i));
    found.state = Found::State::ended;
    EXPECT_NE(plan({found}, seconds(103 + 10 * i)).reports.at(0).seen.state, RunState::failed);
  }
}

// Q19.
TEST_F(ReconcilePlanTest, AContainerThatKeepsEndingFillsNoLog) {
  web().restart.when = RestartWhen::always;
  int reports = 0;
  core::Time now = seconds(100);
  for (int i = 0; i < 60; ++i) {
    Found found = container(Found::State::running);
    found.start = std::to_string(i);
    for (const Found::State state : {Found::State::running, Found::State::ended}) {
      found.state = state;
      found.exit_code = state == Found::State::ended ? 1 : 0;
      const ReconcilePlan step = plan({found}, now += seconds(1));
      reports += static_cast<int>(step.reports.size());
      if (!step.reports.empty()) row().seen = step.reports[0].seen;
    }
  }
  EXPECT_LE(reports, 10);
}

// Q42: nothing starts on an empty folder.
TEST_F(ReconcilePlanTest, AMissingDriveMeansNoStart) {
  Mount mount{
      .kind = MountKind::drive, .source = "fast", .path = "", .target = "/d", .content = {}};
  web().mounts.push_back(mount);
  const ReconcilePlan waiting = plan({});
  EXPECT_TRUE(waiting.steps.empty());
  EXPECT_EQ(waiting.reports.at(0).seen.why,
            "drive fast is unavailable on this node; check that it is mounted");
  drives_["fast"] = {};
  EXPECT_EQ(plan({}).steps.size(), 1u);
}

TEST_F(ReconcilePlanTest, WhoWritesToADriveThatIsLostStops) {
  Mount mount{
      .kind = MountKind::drive, .source = "fast", .path = "", .target = "/d", .content = {}};
  web().mounts.push_back(mount);
  const std::map<std::string, Drive> hangs{{"fast", {}}};
  lasting_drives_ = &hangs;
  EXPECT_TRUE(plan({container(Found::State::running)}).steps.empty());
  lasting_drives_ = &drives_;
  EXPECT_TRUE(
      std::holds_alternative<StopContainer>(plan({container(Found::State::running)}).steps.at(0)));
  web().mounts[0].read_only = true;
  EXPECT_TRUE(plan({container(Found::State::running)}).steps.empty());
}

// Q07, Q22.
TEST_F(ReconcilePlanTest, WithoutAGuardNothingWritesToAReplicatedDrive) {
  row().claims.push_back({.drive = "shared", .path = "data"});
  has_guard_ = false;
  EXPECT_TRUE(plan({}).steps.empty());
  EXPECT_TRUE(
      std::holds_alternative<StopContainer>(plan({container(Found::State::running)}).steps.at(0)));
  has_guard_ = true;
  EXPECT_TRUE(plan({container(Found::State::running)}).steps.empty());
}

// Q14.
TEST_F(ReconcilePlanTest, AServiceWaitsForWhatItDependsOnWhereverThatRuns) {
  web().depends_on.push_back({.service = "db", .until = AwaitUntil::healthy});
  state_.stacks.at("shop").spec.services["db"].name = "db";
  EXPECT_EQ(plan({}).reports.at(0).seen.why, "waiting for service db, which has no instances");
  InstanceRow& db = state_.instances[{"shop", "db", 1}];
  db.node = NodeId{3};
  db.seen.state = RunState::starting;
  EXPECT_EQ(plan({}).reports.at(0).seen.why, "waiting for shop.db.1 to be healthy");
  db.seen.state = RunState::running;
  NodeFacts& facts = state_.nodes[NodeId{3}].facts;
  EXPECT_TRUE(plan({}).steps.empty());  // Q43: without its Docker nobody knows how it is.
  facts.has_engine = true;
  EXPECT_EQ(plan({}).steps, std::vector<Step>{PullImage{kRun}});
}

TEST_F(ReconcilePlanTest, WhatIsNotRequiredIsWaitedForOnlyUntilItHasFailed) {
  web().depends_on = {{.service = "db", .until = AwaitUntil::healthy, .is_required = false}};
  InstanceRow& db = state_.instances[{"shop", "db", 1}];
  db.seen.state = RunState::starting;
  EXPECT_TRUE(plan({}).steps.empty());
  db.seen.state = RunState::unhealthy;
  EXPECT_EQ(plan({}).steps, std::vector<Step>{PullImage{kRun}});
}

// Q30.
TEST_F(ReconcilePlanTest, NoWriterStartsBesideWhatTheClusterHasGivenUp) {
  row().claims = {{.drive = "shared", .path = "a"}};
  Found old = container(Found::State::running);
  old.run = {{"gone", "db", 1}, 2};
  EXPECT_EQ(plan({old}).reports.at(0).seen.why,
            "an old container of gone.db.1 has not stopped on this node");
  old.is_dead = true;
  EXPECT_EQ(plan({old}).steps.back(), Step{PullImage{kRun}});
}

// Q35: the guard has killed it, whatever a hung engine says.
TEST_F(ReconcilePlanTest, WhatTheGuardKilledIsGoneAlthoughTheEngineShowsIt) {
  Found dead = container(Found::State::running);
  dead.is_dead = true;
  EXPECT_TRUE(std::holds_alternative<RemoveContainer>(plan({dead}).steps.at(0)));
  row().node = {};
  state_.leaving[{kWeb, 5}] =
      LeavingRow{.node = kSelf, .withdrawn = Index{9}, .claims = {}, .grace_ms = 300};
  EXPECT_EQ(plan({dead}).stopped.size(), 1u);
}

TEST_F(ReconcilePlanTest, AFailedStepIsTriedAgainLaterAndTold) {
  tries_.on_failure({kWeb, 5}, {core::Errc::invalid, "port 80 is taken"}, seconds(100));
  const ReconcilePlan waiting = plan({});
  EXPECT_TRUE(waiting.steps.empty());
  EXPECT_EQ(waiting.reports.at(0).seen.why, "port 80 is taken");
  EXPECT_EQ(waiting.look_again, seconds(100) + milliseconds(200));
  EXPECT_EQ(plan({}, seconds(101)).steps.size(), 1u);
}

// C15.
TEST_F(ReconcilePlanTest, AServiceWithoutAGraceHasTheClusters) {
  state_.settings.stop_grace_ms = 9000;
  EXPECT_EQ(grace_of(state_, {kWeb, 5}), milliseconds(700));
  web().stop_grace_ms.reset();
  EXPECT_EQ(grace_of(state_, {kWeb, 5}), milliseconds(9000));
}

}  // namespace
}  // namespace container
