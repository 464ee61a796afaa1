#include <gmock/gmock.h>

#include <algorithm>
#include <iostream>

#include "containers/model/state/features.h"
#include "containers/service/api/json/volumes_json.h"
#include "tests/containers/sim/volumes/stack_operator.h"

// Short forms of the random histories that found faults.

namespace sim::volume_regression_test {
namespace {

using Json = ApiCluster::Json;
using testing::HasSubstr;

class VolumeScriptTest : public testing::Test, protected StackOperator {
 protected:
  VolumeScriptTest() : StackOperator(1) {}

  void SetUp() override { ASSERT_TRUE(cluster.found()); }
  void TearDown() override {
    EXPECT_EQ(settle(), "");
    if (HasFailure()) std::cout << cluster.trace();
  }

  /// Each service has an anonymous volume.
  static Json project_with(const std::vector<std::string>& names) {
    Json services;
    for (const std::string& name : names) {
      services[name] = marking_service("shop", role_of(name), {"anonymous"});
    }
    return marking_project(services);
  }

  /// Returns the stack's version.
  Json deploy_up(const Json& project) {
    const Response response = deploy("shop", project);
    EXPECT_TRUE(response);
    EXPECT_EQ(settle(), "");
    return response.value_or(Json::object()).value("version", Json());
  }

  /// Returns the refusal; empty: the request was accepted, and the cluster has settled.
  std::string post(const std::string& target, const Json& body = {}) {
    const Response response = cluster.post(target, body);
    return response ? settle() : response.error().context;
  }

  std::string volume_at(const std::string& target) {
    const Json listed = cluster.get("/v1/volumes").value();
    for (const Json& volume : listed.at("volumes")) {
      if (volume.value("target", Json()) != target || volume.at("used_by").empty()) continue;
      return volume.at("name").get<std::string>();
    }
    return "";
  }

  void move(const std::string& target, const std::string& to) {
    EXPECT_EQ(
        post("/v1/volume-jobs", {{"kind", "move"}, {"volume", volume_at(target)}, {"to", to}}), "");
  }

  core::FileTree saved_backup() {
    EXPECT_TRUE(cluster.post("/v1/backup/now"));
    return cluster.backups().back().made.files;
  }
};

// Seed 16.
TEST_F(VolumeScriptTest, AMovedVolumeFromBeforeVolumeRowsIsFoundWithoutItsDefaultDrive) {
  cluster.format_level = container::feature::kOperations.level;
  ASSERT_TRUE(cluster.found());
  ASSERT_EQ(post("/v1/settings/volumes", {{"default_drive", "shared"}}), "");
  const Json project = marking_project({{"db", marking_service("shop", "db", {"named"})}});
  deploy_up(project);
  ASSERT_EQ(post("/v1/cluster/finalize-upgrade"), "");
  const Json job{{"kind", "move"}, {"volume", "drive:shared/shop/db"}, {"to", "drive:other"}};
  ASSERT_EQ(post("/v1/volume-jobs", job), "");
  ASSERT_TRUE(cluster.change(core::HttpMethod::remove, "/v1/stacks/shop"));
  ASSERT_EQ(post("/v1/settings/volumes", {{"default_drive", ""}}), "");
  deploy_up(project);
}

// Seed 72. The first node still reports the volume with the earlier service, which has no spec.
TEST_F(VolumeScriptTest, AVolumeThatMovesBackAfterARenameIsListedWithTheNewService) {
  deploy_up(project_with({"db"}));
  const auto home = cluster.get("/v1/instances/shop.db.1").value().at("node").get<std::string>();
  move("/db/anonymous", home == "n1" ? "n2" : "n1");
  deploy_up(project_with({"db-a"}));
  const Json job{{"kind", "move"}, {"volume", volume_at("/db/anonymous")}, {"to", home}};
  ASSERT_TRUE(cluster.post("/v1/volume-jobs", job));
  const auto is_misreported = [this] {
    const auto view = cluster.host(1).daemon()->view();
    return std::ranges::any_of(
        drivers::listed_instance_volumes(*view, "shop"), [](const auto& volume) {
          return volume.state == "in-use" && volume.instance != "shop.db-a.1";
        });
  };
  EXPECT_FALSE(cluster.world().run_until(is_misreported, std::chrono::seconds(30)));
  EXPECT_EQ(cluster.get("/v1/instances/shop.db-a.1").value().at("node"), home);
}

TEST_F(VolumeScriptTest, ARollbackAsksAboutAServiceThatWasRenamedAndThenRemoved) {
  const Json version = deploy_up(project_with({"db", "api"}));
  deploy_up(project_with({"db-a", "api"}));
  deploy_up(project_with({"api"}));
  const Json request{{"version", version}};
  EXPECT_THAT(post("/v1/stacks/shop/rollback", request), HasSubstr("db may be its successor"));
  EXPECT_TRUE(change_with_advice(core::HttpMethod::post, "/v1/stacks/shop/rollback", request));
}

TEST_F(VolumeScriptTest, TheStartAfterARestoreAsksAboutAServiceThatWasRenamedAndThenRemoved) {
  deploy_up(project_with({"db", "api"}));
  const core::FileTree backup = saved_backup();
  deploy_up(project_with({"db-a", "api"}));
  deploy_up(project_with({"api"}));
  ASSERT_TRUE(cluster.restore(backup));
  EXPECT_EQ(settle(), "");
  EXPECT_THAT(post("/v1/stacks/shop/start"), HasSubstr("db may be its successor"));
  EXPECT_TRUE(change_with_advice(core::HttpMethod::post, "/v1/stacks/shop/start", {}));
}

TEST_F(VolumeScriptTest, OnlyOneMachineEverGetsAVolumeWithADriver) {
  Json project = project_with({"db"});
  Json& web = project["services"]["web"];
  web = {
      {"image", project["services"]["db"]["image"]}, {"volumes", {"share:/share"}}, {"scale", 3}};
  project["volumes"]["share"] = {{"driver", "plugin"}, {"driver_opts", {{"size", "1"}}}};
  project["services"].erase("db");
  deploy_up(project);
  const auto holders = [this] {
    std::vector<std::uint32_t> nodes;
    for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
      if (cluster.host(node).machine().volumes.contains("shop_share")) nodes.push_back(node);
    }
    return nodes;
  };
  const std::uint32_t home = holders().at(0);
  const ports::VolumeConfig volume = cluster.host(home).machine().volumes.at("shop_share");
  EXPECT_EQ(volume.driver, "plugin");
  EXPECT_EQ(volume.driver_options.at("size"), "1");
  cluster.cut_power(home);
  cluster.world().run_for(std::chrono::minutes(2));
  cluster.start_all();
  EXPECT_EQ(settle(), "");
  EXPECT_THAT(holders(), testing::ElementsAre(home));
}

TEST_F(VolumeScriptTest, ARestoreUndoesARenameWithoutStoppingTheStack) {
  deploy_up(project_with({"db"}));
  const core::FileTree backup = saved_backup();
  deploy_up(project_with({"db-a"}));
  ASSERT_TRUE(cluster.restore(backup));
  EXPECT_EQ(settle(), "");
  EXPECT_THAT(checker.running(), testing::ElementsAre("shop.db.1"));
}

TEST_F(VolumeScriptTest, ReplicasNeverShareAnInstanceVolumeThatIsOrWasOnADrive) {
  deploy_up(project_with({"db"}));
  for (const char* target : {"/db/anonymous", "/db/image"}) {
    move(target, "n2");
    move(target, "drive:ssd");
    Json scaled = project_with({"db"});
    scaled["services"]["db"]["deploy"]["replicas"] = 2;
    const Response refused = deploy("shop", scaled);
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().context, HasSubstr(volume_at(target) + " --to n2` first"));
    move(target, "n2");
  }
  EXPECT_EQ(post("/v1/services/shop.db/scale", {{"replicas", 2}}), "");
  deploy_up(project_with({"db"}));
  EXPECT_EQ(post("/v1/services/shop.db/scale", {{"replicas", 2}}), "");
}

TEST_F(VolumeScriptTest, ARollbackToAnEarlierNameTakesOverAnInstanceVolumeOnADrive) {
  deploy_up(project_with({"api"}));
  move("/api/anonymous", "drive:shared");
  const Json version = cluster.get("/v1/stacks/shop").value().at("version");
  deploy_up(project_with({"api-a"}));
  EXPECT_EQ(post("/v1/stacks/shop/rollback", {{"version", version}}), "");
  deploy_up(project_with({"api"}));
}

// Seed 104.
TEST_F(VolumeScriptTest, ARollbackDoesNotReturnToAnImageVolumeThatWasOnADriveAndIsLeftBehind) {
  deploy_up(marking_project({{"db", marking_service("shop", "db", {})}}));
  move("/db/image", "drive:shared");
  const Json version = cluster.get("/v1/stacks/shop").value().at("version");
  for (const char* name : {"db", "db-a"}) {
    Json project = marking_project({{name, marking_service("shop", "db", {})}});
    project["services"][name]["environment"]["RELEASE"] = "2";
    deploy_up(project);
  }
  move("/db/image", "n2");
  checker.allow_failover(2);
  EXPECT_EQ(post("/v1/nodes/n2", {{"availability", "drained"}}), "");
  EXPECT_EQ(post("/v1/nodes/n2", {{"availability", "active"}}), "");
  const std::string current = volume_at("/db/image");
  EXPECT_EQ(post("/v1/stacks/shop/rollback", {{"version", version}}), "");
  EXPECT_EQ(volume_at("/db/image"), current);
}

TEST_F(VolumeScriptTest, ARedeployOfARemovedStackReportsThatABindMayFollowItsSource) {
  const Json project = marking_project({{"api", marking_service("shop", "api", {"bind"})}});
  deploy_up(project);
  ASSERT_TRUE(cluster.change(core::HttpMethod::remove, "/v1/stacks/shop"));
  ASSERT_EQ(settle(), "");
  EXPECT_THAT(deploy("shop", project, "changed").value_or(Json()).dump(),
              HasSubstr("the new files replace its data unless that was modified"));
}

// Seed 8.
TEST_F(VolumeScriptTest, ARenamedServiceFindsTheVolumesOfARemovedStackAfterARestore) {
  deploy_up(project_with({"db"}));
  ASSERT_TRUE(cluster.change(core::HttpMethod::remove, "/v1/stacks/shop"));
  ASSERT_EQ(settle(), "");
  ASSERT_EQ(rebuild(), "");
  deploy_up(project_with({"db-a"}));
}

// Seeds 15, 42 and 50.
TEST_F(VolumeScriptTest, AServiceThatJoinsAGroupDoesNotPullAnotherAwayFromItsImageVolume) {
  Json project = project_with({"api"});
  project["services"]["cache"] = marking_service("shop", "cache", {});
  deploy_up(project);
  move("/api/anonymous", "n1");
  move("/cache/image", "n2");
  for (Json& service : project["services"]) service.erase("network_mode");
  const std::string advice = "volume move " + volume_at("/cache/image") + " --to n1";
  const Response joined = cluster.change(core::HttpMethod::put, "/v1/stacks/shop",
                                         {{"compose", project.dump()}, {"cluster_network", false}});
  ASSERT_FALSE(joined);
  EXPECT_THAT(joined.error().context, HasSubstr(advice));

  project["services"]["api"]["deploy"]["replicas"] = 0;
  deploy_up(project);
  const Json one{{"replicas", 1}};
  EXPECT_THAT(post("/v1/services/shop.api/scale", one), HasSubstr(advice));
  EXPECT_TRUE(change_with_advice(core::HttpMethod::post, "/v1/services/shop.api/scale", one));
}

// Seeds 9, 64 and 113.
TEST_F(VolumeScriptTest, AServiceThatMissedItsGroupsMoveReturnsOnlyAfterAnotherMove) {
  Json project = project_with({"api", "worker"});
  for (Json& service : project["services"]) service.erase("network_mode");
  deploy_up(project);
  move("/api/anonymous", "n1");
  Json fewer = project;
  fewer["services"].erase("worker");
  deploy_up(fewer);
  move("/api/anonymous", "n2");
  ASSERT_EQ(rebuild(), "");
  deploy_up(project);
  EXPECT_THAT(cluster.trace(), HasSubstr("shop.api.1 must run on node n1, where shop.worker.1"));
}

// Seed 665.
TEST_F(VolumeScriptTest, TheAdvisedMoveAvoidsANodeThatHasItsOwnCopyOfTheVolume) {
  Json project = marking_project({{"db", marking_service("shop", "db", {"anonymous"})},
                                  {"worker", marking_service("shop", "worker", {"named"})}});
  for (Json& service : project["services"]) service.erase("network_mode");
  deploy_up(project);
  move("/db/anonymous", "n1");
  Json fewer = project;
  fewer["services"].erase("db");
  deploy_up(fewer);
  EXPECT_EQ(post("/v1/volume-jobs", {{"kind", "move"}, {"volume", "shop_worker"}, {"to", "n2"}}),
            "");
  for (const std::string node : {"n2", "n3"}) {
    EXPECT_EQ(post("/v1/nodes/" + node, {{"availability", "paused"}}), "");
  }
  EXPECT_EQ(post("/v1/services/shop.worker/scale", {{"replicas", 2}}), "");
  ASSERT_EQ(cluster.get("/v1/instances/shop.worker.2").value().at("node"), "n1");
  EXPECT_EQ(post("/v1/nodes/n2", {{"availability", "active"}}), "");
  ASSERT_EQ(rebuild(), "");
  deploy_up(project);
  EXPECT_THAT(cluster.trace(), HasSubstr("shop.db.1 must run on node n2"));
}

// Seed 529.
TEST_F(VolumeScriptTest, AServiceWithoutDataFollowsOneThatReturnsToItsImageVolume) {
  Json project = marking_project(
      {{"api", marking_service("shop", "api", {})}, {"db", marking_service("shop", "db", {})}});
  for (Json& service : project["services"]) service.erase("network_mode");
  deploy_up(project);
  move("/db/image", "n2");
  Json fewer = project;
  fewer["services"].erase("db");
  deploy_up(fewer);
  EXPECT_EQ(post("/v1/instances/shop.api.1/move", {{"to", "n1"}}), "");
  deploy_up(project);
  EXPECT_EQ(cluster.get("/v1/instances/shop.api.1").value().at("node"), "n2");
}

// Seed 1451.
TEST_F(VolumeScriptTest, AServiceThatJoinsDuringADrainDoesNotPullTheOtherOneBack) {
  Json project = marking_project({{"cache", marking_service("shop", "cache", {})},
                                  {"db", marking_service("shop", "db", {"anonymous"})}});
  for (Json& service : project["services"]) service.erase("network_mode");
  deploy_up(project);
  move("/db/anonymous", "n2");
  Json fewer = project;
  fewer["services"].erase("db");
  deploy_up(fewer);
  checker.allow_failover(2);
  ASSERT_TRUE(cluster.post("/v1/nodes/n2", {{"availability", "drained"}}));
  ASSERT_TRUE(deploy("shop", project));
  cluster.world().run_for(std::chrono::seconds(10));
  const Json drained_to = cluster.get("/v1/instances/shop.cache.1").value().at("node");
  ASSERT_NE(drained_to, "n2");

  ASSERT_TRUE(cluster.post("/v1/nodes/n2", {{"availability", "active"}}));
  cluster.world().run_for(std::chrono::seconds(10));
  EXPECT_EQ(cluster.get("/v1/instances/shop.cache.1").value().at("node"), drained_to);
  EXPECT_THAT(cluster.get("/v1/instances/shop.db.1").value().dump(),
              HasSubstr("volume move " + volume_at("/cache/image") + " --to n2"));
}

// Seed 214.
TEST_F(VolumeScriptTest, AStoppedServiceDoesNotPullItsGroupBackAfterAFailover) {
  Json project = marking_project(
      {{"cache", marking_service("shop", "cache", {})}, {"db", marking_service("shop", "db", {})}});
  for (Json& service : project["services"]) service.erase("network_mode");
  deploy_up(project);
  move("/db/image", "n2");
  EXPECT_EQ(post("/v1/services/shop.cache/stop"), "");
  checker.allow_failover(2);
  EXPECT_EQ(post("/v1/nodes/n2", {{"availability", "drained"}}), "");
  EXPECT_EQ(post("/v1/nodes/n2", {{"availability", "active"}}), "");
  EXPECT_EQ(post("/v1/services/shop.db/restart"), "");
  EXPECT_THAT(post("/v1/stacks/shop/start"), HasSubstr("shop.cache.1 must run on node"));
}

// Seed 165.
TEST_F(VolumeScriptTest, AServiceDoesNotRejoinAGroupThatIsMovingAwayFromItsVolume) {
  Json project = project_with({"api"});
  project["services"]["cache"] = marking_service("shop", "cache", {});
  for (Json& service : project["services"]) service.erase("network_mode");
  deploy_up(project);
  move("/api/anonymous", "n1");
  EXPECT_EQ(post("/v1/services/shop.cache/scale", {{"replicas", 0}}), "");
  const Json request{{"kind", "move"}, {"volume", volume_at("/api/anonymous")}, {"to", "n2"}};
  ASSERT_TRUE(cluster.post("/v1/volume-jobs", request));
  cluster.world().run_for(std::chrono::milliseconds(50));
  EXPECT_THAT(post("/v1/services/shop.cache/scale", {{"replicas", 1}}),
              HasSubstr("must run on node n2"));
}

// Seed 133.
TEST_F(VolumeScriptTest, AServiceIsNotScaledUpWhileItsVolumeMovesToADrive) {
  deploy_up(project_with({"api"}));
  const Json request{
      {"kind", "move"}, {"volume", volume_at("/api/anonymous")}, {"to", "drive:shared"}};
  ASSERT_TRUE(cluster.post("/v1/volume-jobs", request));
  cluster.world().run_for(std::chrono::milliseconds(50));
  EXPECT_THAT(post("/v1/services/shop.api/scale", {{"replicas", 2}}), HasSubstr("is being copied"));
}

TEST_F(VolumeScriptTest, AVolumeOfTwoUngroupedServicesDoesNotMoveToAReplicatedDrive) {
  Json project = marking_project({{"api", marking_service("shop", "api", {"shared"})},
                                  {"worker", marking_service("shop", "worker", {"shared"})}});
  project["x-clouduler"]["failover_defaults"] = false;
  deploy_up(project);
  EXPECT_EQ(post("/v1/stacks/shop/stop"), "");
  const Json request{{"kind", "move"}, {"volume", "shop_shared"}, {"to", "drive:shared"}};
  EXPECT_THAT(post("/v1/volume-jobs", request), HasSubstr("could not run after the move"));
}

}  // namespace
}  // namespace sim::volume_regression_test
