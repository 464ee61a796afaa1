#include "containers/model/reconcile/without_engine.h"

#include <gtest/gtest.h>

namespace container {
namespace {
namespace without_engine_test {

using core::Index;
using core::NodeId;

const InstanceKey kWeb{"shop", "web", 1};
const container::Run kRun{kWeb, 5};

/// A node that has one instance, shop.web.1 at epoch 5.
class WithoutEngineTest : public testing::Test {
 protected:
  WithoutEngineTest() {
    InstanceRow row;
    row.node = NodeId{2};
    row.epoch = 5;
    row.seen.state = RunState::running;
    state_.instances[kWeb] = row;
  }

  WithoutEnginePlan plan(const std::vector<GuardedStart>& starts) {
    return plan_without_engine(
        {.state = state_, .self = NodeId{2}, .starts = starts, .busy = busy_, .at_ms = 42});
  }

  State state_;
  std::set<InstanceKey> busy_;
};

TEST_F(WithoutEngineTest, WhatRunsGoesOn) {
  EXPECT_EQ(plan({{.start = "s", .run = kRun, .may_run = true}}), WithoutEnginePlan());
}

// It might be started again while another node has it.
TEST_F(WithoutEngineTest, WhatHasEndedIsClosedBeforeAnybodyIsTold) {
  const WithoutEnginePlan closing = plan({{.start = "s", .run = kRun}});
  EXPECT_EQ(closing.close, std::vector<std::string>{"s"});
  EXPECT_TRUE(closing.reports.empty());
  const WithoutEnginePlan closed = plan({{.start = "s", .run = kRun, .is_closed = true}});
  ASSERT_EQ(closed.reports.size(), 1u);
  EXPECT_EQ(closed.reports[0].seen.state, RunState::stopped);
  state_.instances[kWeb].seen = closed.reports[0].seen;
  EXPECT_EQ(plan({{.start = "s", .run = kRun, .is_closed = true}}), WithoutEnginePlan());
}

TEST_F(WithoutEngineTest, AStepUnderWayMayStillStartIt) {
  busy_.insert(kWeb);
  EXPECT_EQ(plan({}), WithoutEnginePlan());
}

TEST_F(WithoutEngineTest, WhatWasTakenAwayIsKilledAndThenConfirmed) {
  state_.instances.clear();
  state_.leaving[kRun] = {.node = NodeId{2}, .withdrawn = Index{9}, .claims = {}, .grace_ms = 300};
  const WithoutEnginePlan killing = plan({{.start = "s", .run = kRun, .may_run = true}});
  EXPECT_EQ(killing.close, std::vector<std::string>{"s"});
  EXPECT_TRUE(killing.stopped.empty());
  EXPECT_TRUE(
      plan({{.start = "s", .run = kRun, .may_run = true, .is_closed = true}}).stopped.empty());
  const std::vector<StoppedRun> stopped{{.run = kRun, .withdrawn = Index{9}}};
  EXPECT_EQ(plan({{.start = "s", .run = kRun, .is_closed = true}}).stopped, stopped);
}

}  // namespace without_engine_test
}  // namespace
}  // namespace container
