#include "containers/model/schedule/network_moves.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/core/encoding/duration.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace network_moves_test {

using core::NodeId;
using testing::ElementsAre;
using testing::IsEmpty;
using tests::cluster_stack;
using tests::networked;
using namespace std::chrono_literals;

class NetworkMovesTest : public testing::Test {
 protected:
  /// Deploys services whose instances all run on node 3.
  void deploy(const std::vector<ServiceSpec>& services) {
    world_.deploy("shop", cluster_stack(services));
    for (const ServiceSpec& service : services) {
      for (std::uint32_t slot = 1; slot <= service.replicas; ++slot) {
        world_.start(text_of(InstanceKey{"shop", service.name, slot}), 3);
      }
    }
  }

  void report_unreached(std::uint32_t node, const std::vector<NodeId>& others) {
    world_.change_facts(node, [&](NodeFacts& facts) { facts.network.unreached = others; });
  }

  void block_node_3(bool is_blocked = true) {
    const auto others = is_blocked ? std::vector{NodeId{3}} : std::vector<NodeId>();
    report_unreached(1, others);
    report_unreached(2, others);
  }

  /// Lets time pass, applies the moves that are then due, and returns their instances.
  Words after(core::Time time) {
    EXPECT_THAT(moves_.look(world_.state(), now_, 0), IsEmpty());
    now_ += time;
    Words moved;
    for (const MoveInstance& move : moves_.look(world_.state(), now_, 0)) {
      world_.apply(move);
      moved.push_back(text_of(move.instance));
    }
    return moved;
  }

  tests::NetworkWorld world_;
  NetworkMoves moves_;
  core::Time now_{};
  const core::Time timeout_ = core::from_ms(world_.state().settings.node_timeout_ms);
};

TEST_F(NetworkMovesTest, OneInstanceOfEachServiceLeavesAfterTheNodeTimeout) {
  deploy({networked("db"), networked("web", 2)});
  block_node_3();
  EXPECT_THAT(after(timeout_ - 1s), IsEmpty());
  EXPECT_THAT(after(1s), ElementsAre("shop.db.1", "shop.web.1"));
  EXPECT_THAT(after(timeout_), IsEmpty());
}

TEST_F(NetworkMovesTest, ATunnelThatRecoversRestartsTheTimeout) {
  deploy({networked("web")});
  for (int i = 0; i < 3; ++i) {
    block_node_3();
    EXPECT_THAT(after(timeout_ - 1s), IsEmpty());
    block_node_3(false);
    EXPECT_THAT(after(1s), IsEmpty());
  }
}

TEST_F(NetworkMovesTest, NothingMovesWithoutAConnectedMajority) {
  deploy({networked("web")});
  report_unreached(1, {NodeId{2}, NodeId{3}});
  report_unreached(2, {NodeId{1}, NodeId{3}});
  report_unreached(3, {NodeId{1}, NodeId{2}});
  EXPECT_THAT(after(2 * timeout_), IsEmpty());
  world_.set_reachable(2, false);
  EXPECT_THAT(after(2 * timeout_), IsEmpty());
}

TEST_F(NetworkMovesTest, InstancesStayWithANeighborThatHasLocalData) {
  ServiceSpec db = networked("db", 1, {"back"});
  db.mounts.push_back(
      {.kind = MountKind::bind, .source = "/srv/db", .path = "", .target = "/data", .content = {}});
  deploy({db, networked("api", 1, {"back", "front"}), networked("aproxy", 1, {"front"}),
          networked("other")});
  block_node_3();
  EXPECT_THAT(after(timeout_), ElementsAre("shop.other.1"));
}

TEST_F(NetworkMovesTest, AnInstanceThatFitsNowhereElseKeepsRunning) {
  ServiceSpec web = networked("web");
  web.constraints = {{.key = "node.name", .value = "c"}};
  deploy({web});
  block_node_3();
  EXPECT_THAT(after(timeout_), IsEmpty());
}

TEST_F(NetworkMovesTest, WaitingInstancesLeaveAHostThatLacksTheNetwork) {
  world_.deploy("shop", cluster_stack({networked("web", 2)}));
  world_.place("shop.web.1", 1);
  world_.place("shop.web.2", 3);
  world_.change_facts(3, [](NodeFacts& facts) { facts.network = {.missing = "another daemon"}; });
  EXPECT_THAT(after(timeout_), ElementsAre("shop.web.2"));
}

}  // namespace network_moves_test
}  // namespace
}  // namespace container
