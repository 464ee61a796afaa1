#include <gtest/gtest.h>

#include "containers/model/schedule/schedule.h"
#include "containers/model/schedule/standby.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::NodeId;

/// Rule Q44: who has an image or can pull it. The stack has two services on one network.
class ScheduleImagesTest : public testing::Test {
 protected:
  ScheduleImagesTest() {
    StackSpec spec = tests::stack({tests::service("db"), tests::service("web")});
    spec.networks["default"] = {};
    for (auto& [name, service] : spec.services) {
      service.image = name;
      service.most_per_node = 1;
      service.networks = {{.network = "default", .aliases = {}}};
    }
    world_.deploy("shop", spec);
  }

  void lack(std::uint32_t node) {
    NodeFacts facts = tests::ContainerWorld::facts(node);
    facts.lacked_images = {"web"};
    world_.apply(DescribeNode{.life = world_.life(node), .facts = facts});
  }
  void report(const std::string& id, RunState state, const std::string& container = "") {
    const InstanceReport said{world_.run_of(id),
                              {.state = state, .container = container, .why = ""}};
    world_.apply(ReportInstances{.life = world_.life(where()), .reports = {said}});
  }
  std::uint32_t where() { return static_cast<std::uint32_t>(world_.row("shop.web.1").node); }
  std::uint32_t schedule() {
    for (const Command& command : plan_schedule(world_.state(), 7)) world_.apply(command);
    return where();
  }

  tests::ContainerWorld world_;
};

TEST_F(ScheduleImagesTest, NodesThatFailedAtAnImageComeLast) {
  lack(1);
  lack(2);
  EXPECT_EQ(schedule(), 3u);
  const auto standby = standby_of(world_.state(), {"shop", "web", 1}, NodeId{1});
  EXPECT_EQ(standby, NodeId{3});
}

TEST_F(ScheduleImagesTest, WhatWaitsForItsImageTriesEachNodeOnceAndStaysWithTheLast) {
  std::set<std::uint32_t> tried;
  for (int round = 0; round < 3; ++round) {
    tried.insert(schedule());
    lack(where());
    report("shop.web.1", RunState::waiting);
  }
  EXPECT_EQ(tried, (std::set<std::uint32_t>{1, 2, 3}));
  EXPECT_TRUE(plan_schedule(world_.state(), 7).empty());
}

TEST_F(ScheduleImagesTest, AnOperatorHasItTriedThereAllTheSame) {
  lack(1);
  ASSERT_NE(schedule(), 1u);
  const container::Run run = world_.run_of("shop.web.1");
  world_.apply(MoveInstance{.instance = run.instance, .epoch = run.epoch, .to = NodeId{1}});
  EXPECT_EQ(schedule(), 1u);
}

TEST_F(ScheduleImagesTest, WhatRunsIsNotMovedForTheImageOfAnother) {
  lack(schedule());
  report("shop.db.1", RunState::running, "c0ffee");
  report("shop.web.1", RunState::waiting);
  EXPECT_TRUE(plan_schedule(world_.state(), 7).empty());
}

}  // namespace
}  // namespace container
