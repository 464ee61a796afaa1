#include "containers/model/rollout/stop_order.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "containers/model/reconcile/reconcile_plan.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

/// `web` on node 1 depends on `api` on node 2, which depends on the writer `db` on node 3.
class StopOrderTest : public testing::Test {
 protected:
  void run_stack(bool has_compose_defaults = true) {
    world_.upgrade();
    StackSpec spec =
        tests::stack({tests::service("web"), tests::service("api"), tests::writer("db", "db")});
    spec.has_compose_defaults = has_compose_defaults;
    spec.services.at("web").depends_on = {{.service = "api"}};
    spec.services.at("api").depends_on = {{.service = "db"}};
    for (auto& [name, service] : spec.services) service.stop_grace_ms = 2'000;
    world_.deploy("shop", spec);
    runs_ = {world_.place("shop.web.1", 1), world_.place("shop.api.1", 2),
             world_.place("shop.db.1", 3)};
  }

  void remove_stack() {
    run_stack();
    world_.apply(RemoveStack{.name = "shop"});
  }

  /// Whether the node signals its container.
  bool stops(std::uint32_t node, core::Time now = {}) {
    Found found;
    found.run = runs_.at(node - 1);
    const std::vector<Found> containers{found};
    const std::set<InstanceKey> busy;
    orders_[node].look(world_.state(), core::NodeId{node}, now);
    const ReconcilePlan plan = plan_reconcile({.state = world_.state(),
                                               .self = core::NodeId{node},
                                               .fence = fence_,
                                               .found = containers,
                                               .busy = busy,
                                               .drives = drives_,
                                               .lasting_drives = &drives_,
                                               .has_guard = has_guard_,
                                               .now = now,
                                               .stop_order = &orders_[node]},
                                              Tries());
    EXPECT_EQ(plan.steps.empty(), plan.look_again.has_value());
    return !plan.steps.empty();
  }

  std::vector<bool> stopping() { return {stops(1), stops(2), stops(3)}; }

  void confirm(std::uint32_t node) {
    const container::Run& run = runs_.at(node - 1);
    world_.apply(ConfirmStopped{world_.life(node), run, world_.state().leaving.at(run).withdrawn});
  }

  tests::ContainerWorld world_;
  std::vector<container::Run> runs_;
  std::map<std::uint32_t, StopOrder> orders_;
  std::map<std::string, Drive> drives_ = tests::ContainerWorld::facts(3).drives;
  FenceState fence_ = FenceState::open;
  bool has_guard_ = true;
};

TEST_F(StopOrderTest, ARemovedStackStopsDependentsFirst) {
  remove_stack();
  EXPECT_THAT(stopping(), testing::ElementsAre(true, false, false));
  confirm(1);
  EXPECT_TRUE(stops(2));
  EXPECT_FALSE(stops(3));
  confirm(2);
  EXPECT_TRUE(stops(3));
}

TEST_F(StopOrderTest, AStoppedStackStopsDependentsFirstAlsoPastAServiceThatHasEnded) {
  run_stack();
  world_.apply(SetStopped{.stack = "shop", .is_stopped = true});
  confirm(2);
  EXPECT_FALSE(stops(3));
  confirm(1);
  EXPECT_TRUE(stops(3));
}

TEST_F(StopOrderTest, WithoutTheComposeDefaultsAllStopAtOnce) {
  run_stack(false);
  world_.apply(RemoveStack{.name = "shop"});
  EXPECT_THAT(stopping(), testing::Each(true));
}

TEST_F(StopOrderTest, TheWaitEndsAfterTheGracePeriodsOfTheChain) {
  remove_stack();
  EXPECT_FALSE(stops(3));
  EXPECT_FALSE(stops(3, std::chrono::milliseconds(13'999)));
  EXPECT_TRUE(stops(3, std::chrono::seconds(14)));
}

TEST_F(StopOrderTest, NoRunWaitsForAnUnreachableNodeOrOnOne) {
  remove_stack();
  world_.set_reachable(2, false);
  EXPECT_TRUE(stops(2));
  confirm(1);
  EXPECT_TRUE(stops(3));
}

TEST_F(StopOrderTest, FencingDoesNotWait) {
  remove_stack();
  fence_ = FenceState::closed;
  EXPECT_THAT(stopping(), testing::Each(true));
  fence_ = FenceState::open;
  has_guard_ = false;
  EXPECT_THAT(stopping(), testing::ElementsAre(true, false, true));
  has_guard_ = true;
  drives_.clear();
  EXPECT_THAT(stopping(), testing::ElementsAre(true, false, true));
}

}  // namespace
}  // namespace container
