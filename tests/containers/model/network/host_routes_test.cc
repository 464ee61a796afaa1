#include "containers/model/network/host_routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/network/deploy_choice.h"
#include "containers/model/network/network_plan.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/network/node_health.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace host_routes_test {

using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using tests::subnet;

class HostRoutesTest : public testing::Test {
 protected:
  HostRoutesTest() { world_.deploy("shop", tests::cluster_stack({tests::networked("web")})); }

  void add_route(const char* destination, bool is_on_link = false) {
    world_.change_facts(2, [&](NodeFacts& facts) {
      facts.network.routes.push_back({subnet(destination), is_on_link});
    });
  }

  void expect_conflict() const {
    EXPECT_THAT(NetworkHealth(world_.state()).problem(NodeId{2}),
                HasSubstr("overlaps network shop_default"));
    EXPECT_THAT(plan_network(world_.state(), NodeId{2}).subnets, IsEmpty());
  }

  tests::NetworkWorld world_;
};

TEST_F(HostRoutesTest, AWiderRouteIsNoConflictForAnExistingNetwork) {
  add_route("10.0.0.0/8");
  add_route("10.84.0.0/21", true);
  EXPECT_EQ(NetworkHealth(world_.state()).problem(NodeId{2}), "");
  EXPECT_THAT(plan_network(world_.state(), NodeId{2}).subnets, ElementsAre(subnet("10.84.0.0/22")));
  EXPECT_THAT(warnings_of(network_problems(world_.state())), IsEmpty());
}

TEST_F(HostRoutesTest, AnEqualRouteIsAConflict) {
  add_route("10.84.0.0/22");
  expect_conflict();
}

TEST_F(HostRoutesTest, AWiderRouteIsAConflictIfTheSubnetHasTheAddressOfANode) {
  add_route("10.0.0.0/8");
  world_.change_facts(3, [](NodeFacts& facts) { facts.address = "10.84.1.7:8421"; });
  expect_conflict();
}

TEST_F(HostRoutesTest, ARouteOverTheWholeRangeOnlyWarnsAndNarrowerOnesAreStillAvoided) {
  add_route("10.0.0.0/8", true);
  add_route("10.84.0.0/20");
  StackSpec spec = tests::parsed_stack({tests::networked("web")});
  EXPECT_THAT(choose_network(world_.state(), "blog", spec).warnings,
              ElementsAre(HasSubstr("the route to 10.0.0.0/8 on node b covers network.range")));
  world_.deploy("blog", spec);
  EXPECT_EQ(world_.network("blog_default").subnet, subnet("10.84.16.0/22"));
  EXPECT_THAT(choose_network(world_.state(), "blog", spec).warnings, IsEmpty());
}

TEST_F(HostRoutesTest, NoSubnetIsTakenFromTheLocalNetworkOfANode) {
  add_route("10.0.0.0/8", true);
  world_.change_facts(2, [](NodeFacts& facts) { facts.address = "10.1.1.1:8421"; });
  EXPECT_EQ(world_.run(CreateNetwork{.name = "edge"}).verdict, cmdlog::Verdict::invalid);
}

TEST(HostRoutesBeforeUpgradeTest, AWiderRouteBlocksNewSubnetsAndNodesOfEarlierReleases) {
  tests::ContainerWorld world;
  world.upgrade(feature::kComposeParity.level - 1);
  world.apply(SetNetworkSettings{.settings = new_cluster_network_settings()});
  world.apply(CreateNetwork{.name = "before"});
  NodeFacts facts = world.state().nodes.at(NodeId{2}).facts;
  facts.network = {.public_key = "key", .routes = {{subnet("10.0.0.0/8"), false}}};
  world.apply(DescribeNode{.life = world.life(2), .facts = facts});
  EXPECT_EQ(world.run(CreateNetwork{.name = "edge"}).verdict, cmdlog::Verdict::invalid);
  EXPECT_THAT(NetworkHealth(world.state()).problem(NodeId{2}), HasSubstr("overlaps"));
  facts.newest_format = feature::kComposeParity.level;
  world.apply(DescribeNode{.life = world.life(2), .facts = facts});
  EXPECT_EQ(NetworkHealth(world.state()).problem(NodeId{2}), "");
  EXPECT_FALSE(world.state().network.networks.at("before").has_compose_name);
}

}  // namespace host_routes_test
}  // namespace
}  // namespace container
