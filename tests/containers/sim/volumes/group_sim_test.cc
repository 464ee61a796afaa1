#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iostream>

#include "containers/model/reconcile/labels.h"
#include "tests/containers/sim/volumes/stack_operator.h"

namespace sim::group_sim_test {
namespace {

using std::chrono::seconds;
using testing::AllOf;
using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

/// A cluster whose default drive is `shared`. The images db and cache have a VOLUME.
class GroupSimTest : public testing::Test, protected StackOperator {
 protected:
  GroupSimTest() : StackOperator(1) {}

  void SetUp() override {
    ASSERT_TRUE(cluster.found());
    ASSERT_TRUE(cluster.post("/v1/settings/volumes", {{"default_drive", "shared"}}));
    cluster.world().run_for(seconds(1));
  }
  void TearDown() override {
    if (HasFailure()) std::cout << cluster.trace();
  }

  static Json service(const std::string& role, const std::vector<std::string>& kinds) {
    return marking_service("shop", role, kinds);
  }

  Json deploy_up(const Json& project) {
    const Response response = deploy("shop", project);
    EXPECT_TRUE(response) << response.error().context;
    EXPECT_EQ(settle(), "");
    return response.value_or(Json::object());
  }

  Json instance(const std::string& id) { return cluster.get("/v1/instances/" + id).value(); }
  std::uint32_t node_of(const std::string& id) {
    return static_cast<std::uint32_t>(instance(id).at("node").get<std::string>().back() - '0');
  }

  std::vector<std::string> locations() {
    std::vector<std::string> all;
    const Json listed = cluster.get("/v1/volumes").value();
    for (const Json& volume : listed.at("volumes")) all.push_back(volume.at("location"));
    return all;
  }

  void expect_survival(const std::string& id) {
    std::uint64_t moved = 0;
    EXPECT_EQ(lose_node(node_of(id), moved), "");
    EXPECT_EQ(moved, 1U);
  }

  std::vector<std::string> event_texts(const std::string& what) {
    std::vector<std::string> texts;
    const Json all = cluster.get("/v1/events?after=0&limit=1000").value();
    for (const Json& event : all.at("events")) {
      if (event.at("what") == what) texts.push_back(event.at("text"));
    }
    return texts;
  }
};

TEST_F(GroupSimTest, EverythingThatANewStackWritesIsOnTheDriveAndSurvives) {
  Json project = marking_project({{"api", service("api", {"shared", "bind"})},
                                  {"worker", service("worker", {"shared", "named"})},
                                  {"db", service("db", {"anonymous"})}});
  project["services"]["db"]["scale"] = 2;
  project["volumes"]["worker"]["name"] = "its-own-name";
  const Json response = deploy_up(project);
  EXPECT_EQ(response.at("survival").at("text"), "shop survives the loss of any one node");
  EXPECT_THAT(locations(), AllOf(testing::SizeIs(7), Each(StartsWith("drive:shared/shop/"))));
  expect_survival("shop.db.2");
  expect_survival("shop.api.1");
  EXPECT_EQ(node_of("shop.api.1"), node_of("shop.worker.1"));

  const Json before = instance("shop.db.1").at("container");
  deploy_up(project);
  EXPECT_EQ(instance("shop.db.1").at("container"), before);
}

TEST_F(GroupSimTest, TheGroupOfAnUnfenceableWriterGetsLocalVolumes) {
  Json project = marking_project({{"api", service("api", {"shared"})},
                                  {"worker", service("worker", {"shared", "named"})},
                                  {"db", service("db", {"named"})}});
  project["services"]["api"]["privileged"] = true;
  const Json response = deploy_up(project);
  EXPECT_THAT(response.at("warnings").dump(),
              AllOf(HasSubstr("service api is privileged"), HasSubstr("shop_shared, shop_worker")));
  EXPECT_EQ(response.at("survival").at("survives"), false);
  EXPECT_THAT(response.at("survival").dump(), Not(HasSubstr("shop_db")));

  project["services"]["db"]["privileged"] = true;
  const Response refused = deploy("shop", project);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("cannot guarantee that it stops"));
}

TEST_F(GroupSimTest, AnEarlierStackIsToldHowToShareAVolume) {
  Json project = marking_project(
      {{"api", service("api", {"shared"})}, {"worker", service("worker", {"shared"})}});
  project["volumes"]["shared"] = Json::object();
  project["x-clouduler"]["failover_defaults"] = false;
  const Response refused = deploy("shop", project);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context,
              AllOf(HasSubstr("SQLite"), HasSubstr("--failover-defaults")));
}

TEST_F(GroupSimTest, AnEarlierStackIsWarnedOfAnImageVolumeInsideItsVolume) {
  Json project = marking_project({{"db", service("db", {})}});
  project["services"]["db"]["volumes"] = {"db:/db"};
  project["x-clouduler"]["failover_defaults"] = false;
  deploy_up(project);
  EXPECT_THAT(cluster.get("/v1/stacks/shop")->at("warnings").dump(),
              HasSubstr("keeps /db/image in a volume of its own, so volume shop_db"));
  EXPECT_EQ(cluster.get("/v1/stacks/shop/survival")->at("survives"), false);
}

TEST_F(GroupSimTest, AReaderThatIsConstrainedElsewhereGetsAWarning) {
  Json project =
      marking_project({{"api", service("api", {"named"})}, {"worker", service("worker", {})}});
  project["services"]["worker"]["volumes"] = {"api:/read:ro"};
  project["services"]["worker"]["deploy"]["placement"]["constraints"] = {"node.name == n2"};
  EXPECT_THAT(deploy_up(project).at("warnings").dump(), Not(HasSubstr("another node")));
  EXPECT_EQ(node_of("shop.api.1"), 2U);

  project["services"]["api"]["deploy"]["placement"]["constraints"] = {"node.name == n3"};
  EXPECT_THAT(deploy_up(project).at("warnings").dump(),
              HasSubstr("worker can read /read on another node"));
}

TEST_F(GroupSimTest, AOneOffRunNeedsConsentAndHoldsItsGroupOnTheNode) {
  deploy_up(marking_project({{"api", service("api", {"named"})}}));
  ASSERT_TRUE(cluster.post("/v1/instances/shop.api.1/move", {{"to", "n3"}}));
  ASSERT_EQ(settle(), "");
  // The marks have one series for each service.
  for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
    cluster.host(node).machine().on_started = [](const SimMachine::Span&) {};
  }
  const Response refused = cluster.post("/v1/services/shop.api/run");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("--allow-second-writer"));
  const Response run = cluster.post("/v1/services/shop.api/run", {{"allow_second_writer", true}});
  ASSERT_TRUE(run) << run.error().context;
  cluster.world().run_for(seconds(5));
  EXPECT_EQ(instance(run->at("id")).at("state"), "running");
  EXPECT_EQ(node_of(run->at("id")), 3U);
  const Response move = cluster.post("/v1/instances/shop.api.1/move", {{"to", "n1"}});
  ASSERT_FALSE(move);
  EXPECT_THAT(move.error().context, HasSubstr("a one-off run uses its volumes"));
}

TEST_F(GroupSimTest, AStoppedContainerStaysStoppedThroughARebootAndStillFailsOver) {
  deploy_up(marking_project({{"api", service("api", {"named"})}}));
  const std::uint32_t node = node_of("shop.api.1");
  SimMachine& machine = cluster.host(node).machine();
  const auto id = instance("shop.api.1").at("container").get<std::string>();
  machine.stop_as_user(id);
  cluster.world().run_for(seconds(20));
  EXPECT_THAT(checker.running(), ElementsAre());
  EXPECT_EQ(instance("shop.api.1").at("stopped_by_user"), true);
  EXPECT_THAT(event_texts("instance-stopped"), testing::SizeIs(1));
  ASSERT_TRUE(machine.start_as_user(id));
  EXPECT_EQ(settle(), "");
  EXPECT_EQ(instance("shop.api.1").at("container"), id);

  machine.stop_as_user(id);
  cluster.world().run_for(seconds(5));
  cluster.cut_power(node);
  cluster.start_all();
  cluster.world().run_for(seconds(20));
  ASSERT_EQ(node_of("shop.api.1"), node);
  EXPECT_THAT(checker.running(), ElementsAre());
  EXPECT_THAT(machine.all_containers(), testing::SizeIs(1)) << "for a later `docker start`";

  cluster.cut_power(node);
  cluster.world().run_for(seconds(40));
  EXPECT_THAT(checker.running(), ElementsAre("shop.api.1"));
}

TEST_F(GroupSimTest, ARestartedNetworkOwnerGetsItsNeighborReplaced) {
  Json project = marking_project({{"api", service("api", {})}, {"worker", service("worker", {})}});
  project["services"]["worker"]["network_mode"] = "service:api";
  deploy_up(project);
  SimMachine& machine = cluster.host(node_of("shop.api.1")).machine();
  const auto owner = instance("shop.api.1").at("container").get<std::string>();
  const Json neighbor = instance("shop.worker.1").at("container");
  machine.stop_as_user(owner);
  cluster.world().run_for(seconds(10));
  EXPECT_EQ(instance("shop.worker.1").at("container"), neighbor);
  ASSERT_TRUE(machine.start_as_user(owner));
  cluster.world().run_for(seconds(20));
  EXPECT_EQ(settle(), "");
  EXPECT_EQ(instance("shop.api.1").at("container"), owner);
  EXPECT_NE(instance("shop.worker.1").at("container"), neighbor);
}

TEST_F(GroupSimTest, AnAnonymousVolumeOnTheDriveDoesNotPreventARebalance) {
  deploy_up(marking_project({{"api", service("api", {"anonymous"})}}));
  EXPECT_THAT(cluster.get("/v1/rebalance").value().at("pinned"), testing::IsEmpty());
}

TEST_F(GroupSimTest, AnUnfenceableServiceIsNotAdvisedToUseTheDrive) {
  Json project = marking_project({{"db", service("db", {})}});
  project["services"]["db"]["privileged"] = true;
  deploy_up(project);
  EXPECT_THAT(cluster.get("/v1/stacks/shop").value().dump(),
              HasSubstr("It cannot write to a replicated drive, because it"));
}

TEST_F(GroupSimTest, AMovedImageVolumeIsNotReportedAsLeftBehindUnderItsName) {
  Json project = marking_project({{"db", service("db", {})}});
  project["x-clouduler"]["failover_defaults"] = false;
  deploy_up(project);
  const Json name = cluster.get("/v1/volumes").value().at("volumes").at(0).at("name");
  ASSERT_TRUE(cluster.post("/v1/volume-jobs",
                           {{"kind", "move"}, {"volume", name}, {"to", "drive:shared"}}));
  // The node can take 30 s to report that the old copy has another name.
  for (int polls = 0; polls < 600; ++polls) {
    cluster.world().run_for(std::chrono::milliseconds(100));
    ASSERT_THAT(cluster.get("/v1/stacks/shop").value().dump(),
                Not(HasSubstr("volume rm " + name.get<std::string>() + " ")));
  }
  EXPECT_THAT(locations(), testing::Contains(StartsWith("drive:")));
}

TEST_F(GroupSimTest, CrashesAreCountedAndReportedAlthoughTheContainerRecovers) {
  Json project = marking_project({{"api", service("api", {})}});
  project["x-clouduler"] = {{"compose_defaults", false}, {"failover_defaults", false}};
  deploy_up(project);
  for (int crashes = 0; crashes < 3; ++crashes) {
    cluster.host(node_of("shop.api.1")).machine().end(instance("shop.api.1").at("container"), 9);
    cluster.world().run_for(seconds(20));
  }
  const Json api = instance("shop.api.1");
  EXPECT_EQ(api.at("state"), "running");
  EXPECT_EQ(api.at("total_restarts"), 3);
  EXPECT_EQ(api.at("last_exit_code"), 9);
  EXPECT_THAT(event_texts("instance-restarted"),
              ElementsAre(HasSubstr("(restart 1)"), HasSubstr("(restart 2)")));
}

TEST_F(GroupSimTest, AfterAColdStartAServiceWaitsForItsDependency) {
  Json project = marking_project({{"api", service("api", {})}, {"worker", service("worker", {})}});
  project["services"]["api"]["depends_on"] = {"worker"};
  project["services"]["api"]["deploy"]["placement"]["constraints"] = {"node.name == n1"};
  project["services"]["worker"]["deploy"]["placement"]["constraints"] = {"node.name == n2"};
  deploy_up(project);
  ASSERT_TRUE(cluster.post("/v1/settings/failover", {{"node_timeout", "5m"}}));
  for (const std::uint32_t node : {1U, 2U, 3U}) cluster.cut_power(node);
  cluster.start_all();
  cluster.cut_power(2);
  cluster.world().run_for(seconds(30));
  EXPECT_THAT(checker.running(), ElementsAre());
  cluster.start_all();
  EXPECT_EQ(settle(), "");
}

}  // namespace
}  // namespace sim::group_sim_test
