#include <gtest/gtest.h>

#include "containers/model/reconcile/reconcile_plan.h"

namespace container {
namespace {
namespace one_off_plan_test {

using core::Errc;

/// A node with one one-off run, whose reports reach the view at once.
class OneOffPlanTest : public testing::Test {
 protected:
  OneOffPlanTest() {
    ServiceSpec& spec = state_.stacks["shop"].spec.services["task"];
    spec.name = "task";
    spec.runs_once = true;
    state_.nodes[self_] = NodeRow{.name = "b", .key = "k", .facts = {}};
    InstanceRow& row = state_.instances[run_.instance];
    row.version = state_.stacks["shop"].version = core::Index{3};
    row.node = self_;
    row.epoch = run_.epoch;
    tries_.on_image(run_);
  }

  Seen& seen() { return state_.instances.at(run_.instance).seen; }

  Found created(const std::string& id) const {
    Found found;
    found.id = found.start = id;
    found.run = run_;
    found.state = Found::State::created;
    return found;
  }

  /// The steps after every back-off has passed and the node has nothing more to report.
  std::vector<Step> steps(const std::vector<Found>& found) {
    now_ += std::chrono::minutes(2);
    tries_.observe(state_, self_, found, now_);
    const std::set<InstanceKey> busy;
    const std::map<std::string, Drive> drives;
    const ReconcileFacts facts{.state = state_,
                               .self = self_,
                               .fence = FenceState::open,
                               .found = found,
                               .busy = busy,
                               .drives = drives,
                               .now = now_,
                               .at_ms = at_ms_,
                               .attached = &attached_};
    for (const InstanceReport& report : plan_reconcile(facts, tries_).reports) seen() = report.seen;
    const ReconcilePlan plan = plan_reconcile(facts, tries_);
    EXPECT_TRUE(plan.reports.empty());
    return plan.steps;
  }

  void fail_start(const std::string& id, Errc code) {
    ASSERT_EQ(steps({created(id)}), start(id));
    const core::Error error{code, "refused"};
    tries_.on_start(run_, id);
    tries_.on_failure(run_, error, now_);
    tries_.on_start_failure(run_, id, error);
    tries_.on_image(run_);
  }

  int attempts_to_create(Errc code) {
    int attempts = 0;
    for (; attempts < 100 && !steps({}).empty(); ++attempts) {
      tries_.on_failure(run_, {code, "refused"}, now_);
    }
    return attempts;
  }

  std::vector<Step> start(const std::string& id) const { return {StartContainer{run_, id}}; }
  std::vector<Step> make() const { return {MakeContainer{run_}}; }

  const core::NodeId self_{2};
  const container::Run run_{{"shop", "task", 1}, 5};
  State state_;
  Tries tries_;
  core::Time now_{};
  core::WallMs at_ms_ = 0;
  std::set<std::string> attached_;
};

TEST_F(OneOffPlanTest, ARunThatAwaitsAClientStartsOnlyWhileOneIsAttachedToItsContainer) {
  state_.stacks["shop"].spec.services["task"].awaits_client = true;
  attached_ = {"earlier"};
  EXPECT_TRUE(steps({created("a")}).empty());
  attached_ = {"a"};
  EXPECT_EQ(steps({created("a")}), start("a"));
}

TEST_F(OneOffPlanTest, ARunWhoseClientDoesNotComeFailsAndNeverStarts) {
  state_.stacks["shop"].spec.services["task"].awaits_client = true;
  steps({created("a")});
  at_ms_ = 59'999;
  steps({created("a")});
  EXPECT_EQ(seen().state, RunState::preparing);
  at_ms_ = 60'000;
  steps({created("a")});
  EXPECT_EQ(seen().state, RunState::failed);
  attached_ = {"a"};
  EXPECT_TRUE(steps({created("a")}).empty());
}

TEST_F(OneOffPlanTest, AContainerWhoseNetworkWasMissingIsReplaced) {
  fail_start("a", Errc::not_found);
  EXPECT_TRUE(std::holds_alternative<RemoveContainer>(steps({created("a")}).at(0)));
  Found removing = created("a");
  removing.state = Found::State::ended;
  tries_.observe(state_, self_, {removing}, now_);
  EXPECT_EQ(steps({}), make());
  EXPECT_EQ(seen().state, RunState::preparing);
  EXPECT_EQ(steps({created("b")}), start("b"));
  EXPECT_EQ(seen().container, "b");
}

TEST_F(OneOffPlanTest, AStartThatNeverReachedDockerIsRetriedALimitedNumberOfTimes) {
  for (int attempt = 0; attempt < 9; ++attempt) fail_start("a", Errc::unavailable);
  EXPECT_TRUE(steps({created("a")}).empty());
  EXPECT_EQ(seen().state, RunState::failed);
}

TEST_F(OneOffPlanTest, AStartWithAnUnknownOutcomeIsNotRepeated) {
  fail_start("a", Errc::unknown);
  EXPECT_TRUE(steps({created("a")}).empty());
  EXPECT_EQ(seen().state, RunState::failed);
}

TEST_F(OneOffPlanTest, AContainerThatFailedInTheRuntimeIsNotReplaced) {
  fail_start("a", Errc::invalid);
  EXPECT_TRUE(steps({}).empty());
  EXPECT_EQ(seen().state, RunState::failed);
}

TEST_F(OneOffPlanTest, AContainerThatWasKilledBeforeItsStartIsReplaced) {
  EXPECT_EQ(steps({created("a")}), start("a"));
  EXPECT_EQ(steps({}), make());
}

TEST_F(OneOffPlanTest, AStartedContainerIsNeitherStartedAgainNorReplaced) {
  EXPECT_EQ(steps({created("a")}), start("a"));
  tries_.on_start(run_, "a");
  EXPECT_TRUE(steps({created("a")}).empty());
  EXPECT_TRUE(steps({}).empty());
  EXPECT_EQ(seen().state, RunState::failed);
}

TEST_F(OneOffPlanTest, ADelayedReportOfAnEarlierContainerAllowsNoSecondStart) {
  fail_start("a", Errc::not_found);
  EXPECT_EQ(steps({created("b")}), start("b"));
  tries_.on_start(run_, "b");
  seen().container = "a";
  EXPECT_TRUE(steps({}).empty());
  EXPECT_EQ(seen().state, RunState::failed);
}

TEST_F(OneOffPlanTest, AContainerOfAnEarlierProcessIsNotReplaced) {
  seen().container = "a";
  Found old = created("a");
  old.was_stopped = true;
  EXPECT_TRUE(std::holds_alternative<RemoveContainer>(steps({old}).at(0)));
  EXPECT_TRUE(steps({}).empty());
  EXPECT_EQ(seen().state, RunState::failed);
}

TEST_F(OneOffPlanTest, ALastingFailureEndsTheRunAfterThreeAttempts) {
  EXPECT_EQ(attempts_to_create(Errc::invalid), 3);
  EXPECT_EQ(seen().state, RunState::failed);
}

TEST_F(OneOffPlanTest, ATransientFailureEndsTheRunAfterNineAttempts) {
  EXPECT_EQ(attempts_to_create(Errc::unavailable), 9);
  EXPECT_EQ(seen().state, RunState::failed);
}

}  // namespace one_off_plan_test
}  // namespace
}  // namespace container
