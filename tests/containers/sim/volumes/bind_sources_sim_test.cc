// Writable relative binds and their sources, through the API of a simulated cluster.

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/core/encoding/codec.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/service/api/deploy_request.h"
#include "sim/containers/volumes/sim_volume_copies.h"
#include "tests/containers/sim/volumes/api_cluster.h"

namespace sim::bind_sources_sim_test {
namespace {

using container::VolumePhase;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using Json = ApiCluster::Json;

SimData version(int number) {
  return {{"conf", std::to_string(number)}};
}

Json uploaded(const container::Upload& upload) {
  return {{container::compose::tree_upload_name("data"),
           core::json_of(drivers::deploy_file({.content = core::encoded(upload)}))}};
}

Json uploaded(const SimData& data) {
  return uploaded(upload_of(data));
}

Json streamed(const char* fingerprint) {
  return {{container::compose::streamed_upload_name("data"),
           core::json_of(drivers::deploy_file({.content = fingerprint}))}};
}

/// A cluster with the stack `shop`, whose service `app` mounts `./data` writable.
class BindCluster {
 public:
  explicit BindCluster(std::uint64_t seed = 1) : api(seed) {
    api.on_machine = [](ContainerHost& host) {
      host.machine().images = {"good", "once"};
      host.machine().programs["good"].stops_after = milliseconds(300);
      host.machine().programs["once"].ends_after = milliseconds(300);
    };
    EXPECT_TRUE(api.found());
  }

  ApiCluster::Response put(Json files, Json body = Json::object()) {
    body["compose"] =
        fmt::format("services: {{app: {{pull_policy: never, volumes: ['./data:/data'], {}}}{}}}",
                    service, others);
    body["files"] = std::move(files);
    return api.change(core::HttpMethod::put, "/v1/stacks/shop", body);
  }

  /// Returns the warnings, once the stack is up as the command line sees it.
  std::string deploy(Json files, Json body = Json::object()) {
    const auto response = put(std::move(files), std::move(body));
    if (!response) return "refused: " + response.error().context;
    EXPECT_TRUE(await_up()) << api.trace();
    return response->at("warnings").dump();
  }

  bool await_up() {
    api.world().run_for(milliseconds(100));  // Any node may receive the next request.
    for (int polls = 0; polls < 3000; ++polls) {
      const auto stack = api.get("/v1/stacks/shop");
      const auto is_up = [](const Json& one) {
        return one["outdated"] == false && (one["stable"] == true || one["state"] == "completed");
      };
      if (stack && std::ranges::all_of(stack->at("instances"), is_up)) return true;
      api.world().run_for(milliseconds(50));
    }
    return false;
  }

  container::StatePtr view() { return api.host(1).daemon()->view(); }
  std::uint64_t epoch() { return view()->instances.at({"shop", "app", 1}).epoch; }
  Json bind() { return api.get("/v1/stacks/shop")->at("binds").at(0); }

  SimData* data_of(const container::VolumeRows::value_type& copy) {
    const std::string& node = copy.first.node;
    const auto number = static_cast<std::uint32_t>(node.empty() ? 1 : node[1] - '0');
    return api.host(number).volumes().data_of(copy.second.storage);
  }

  /// The data of the present copies, or of the retired ones.
  std::vector<SimData> copies(VolumePhase phase = VolumePhase::present) {
    std::vector<SimData> all;
    const container::StatePtr state = view();
    for (const auto& copy : state->volumes.rows) {
      if (copy.second.phase == phase) all.push_back(*data_of(copy));
    }
    return all;
  }

  SimData& data() { return *data_of(*view()->volumes.rows.begin()); }

  std::size_t running() {
    std::size_t count = 0;
    for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
      for (const auto& one : api.host(node).machine().all_containers()) count += one.second ? 1 : 0;
    }
    return count;
  }

  /// Begins the import of a waiting copy, and returns the job's path.
  std::string begin_stream() {
    api.world().run_for(seconds(5));
    const Json copy = bind();
    EXPECT_EQ(copy["state"], "awaiting-data");
    const auto job = api.post("/v1/volume-jobs", {{"kind", "import"}, {"volume", copy["volume"]}});
    EXPECT_TRUE(job) << job.error().context;
    api.world().run_for(seconds(5));
    return fmt::format("/v1/volume-jobs/{}", job ? job->value("id", 0) : 0);
  }

  void send(const std::string& job, std::size_t offset, std::string bytes) {
    EXPECT_TRUE(api.send({fmt::format("{}/archive?offset={}", job, offset), std::move(bytes), true,
                          core::HttpMethod::put}));
  }

  void stream(const SimData& data) {
    const std::string job = begin_stream();
    const std::string archive = SimVolumeCopies::archive_of(data);
    send(job, 0, archive);
    send(job, archive.size(), "");
    EXPECT_TRUE(await_up()) << api.trace();
  }

  ApiCluster api;
  std::string service = "image: good, restart: always";
  std::string others;  // Further services, each after a comma.
};

class BindSourceTest : public testing::Test, public BindCluster {
 protected:
  void TearDown() override { EXPECT_EQ(api.failure(), ""); }
};

TEST_F(BindSourceTest, AnUnmodifiedVolumeFollowsItsSourceAndAnUnchangedSourceStopsNothing) {
  deploy(uploaded(version(1)));
  const std::uint64_t first = epoch();
  deploy(uploaded(version(1)));
  const auto preview = put(uploaded(version(2)), {{"dry_run", true}});
  EXPECT_EQ(preview->at("volumes").at(0)["source_action"], "follow");
  EXPECT_EQ(preview->at("volumes").at(0)["source"], "./data");
  api.world().run_for(seconds(10));
  EXPECT_EQ(epoch(), first);

  deploy(uploaded(version(2)));
  EXPECT_THAT(copies(), ElementsAre(version(2)));
  EXPECT_THAT(copies(VolumePhase::retired), ElementsAre(version(1)));
  EXPECT_EQ(bind()["state"], "current");
}

TEST_F(BindSourceTest, AVolumeOnAReplicatedDriveFollowsItsSource) {
  const Json on_drive{{"variables", {{"CLOUDULER_VOLUMES", "shared/shop"}}}};
  deploy(uploaded(version(1)), on_drive);
  deploy(uploaded(version(2)), on_drive);
  EXPECT_THAT(bind()["location"].get<std::string>(), HasSubstr("drive:shared/shop/bind-"));
  EXPECT_THAT(copies(), ElementsAre(version(2)));
  EXPECT_THAT(copies(VolumePhase::retired), ElementsAre(version(1)));
}

TEST_F(BindSourceTest, AWriteDuringTheShutdownCountsAndTheVolumeIsStoppedOnlyOnce) {
  deploy(uploaded(version(1)));
  ASSERT_TRUE(put(uploaded(version(2))));
  api.world().run_for(milliseconds(200));
  ASSERT_EQ(bind()["state"], "updating");
  data()["saved"] = "at exit";
  const SimData own = data();
  ASSERT_TRUE(await_up());
  EXPECT_EQ(bind()["state"], "modified");

  const std::uint64_t restarted = epoch();
  EXPECT_THAT(deploy(uploaded(version(3))), HasSubstr("the data was modified after its upload"));
  EXPECT_EQ(epoch(), restarted);
  EXPECT_THAT(copies(), ElementsAre(own));

  deploy(uploaded(version(3)), {{"new_volumes", Json::array({"./data/"})}});
  EXPECT_THAT(copies(), ElementsAre(version(3)));
  EXPECT_THAT(copies(VolumePhase::retired), ElementsAre(own));
  deploy(uploaded(version(4)));
  EXPECT_THAT(copies(), ElementsAre(version(4)));
}

TEST_F(BindSourceTest, AMissingOrEmptySourceReplacesNothing) {
  deploy(uploaded(version(1)));
  const std::uint64_t first = epoch();
  for (const Json& files :
       {uploaded(container::Upload()), uploaded(SimData()), uploaded(SimData{{".gitkeep", ""}})}) {
    EXPECT_THAT(deploy(files), HasSubstr("./data is missing or empty"));
    EXPECT_THAT(copies(), ElementsAre(version(1)));
  }
  EXPECT_EQ(epoch(), first);
}

TEST_F(BindSourceTest, ASourceThatWasMissingAtFirstIsAppliedLater) {
  deploy(uploaded(container::Upload()));
  const SimData file{{ports::kSingleFileName, "text"}};
  deploy(uploaded(file));
  EXPECT_THAT(copies(), ElementsAre(file));
}

TEST_F(BindSourceTest, AFirstDeployThatFailedDoesNotDecideTheData) {
  for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
    api.host(node).machine().images.insert("broken");
    api.host(node).machine().programs["broken"].cannot_start = true;
  }
  int number = 0;
  // The first image fails before the seeding, and the second one after it.
  for (const char* image : {"image: absent", "image: broken"}) {
    service = image;
    ASSERT_TRUE(put(uploaded(version(++number))));
    api.world().run_for(seconds(20));
  }
  service = "image: good";
  deploy(uploaded(version(3)));
  EXPECT_THAT(copies(), ElementsAre(version(3)));
}

TEST_F(BindSourceTest, ARollbackRestoresTheEarlierSource) {
  deploy(uploaded(version(1)));
  deploy(uploaded(version(2)));
  const auto rolled = api.post("/v1/stacks/shop/rollback", Json::object());
  ASSERT_TRUE(rolled) << rolled.error().context;
  api.world().run_for(seconds(20));
  EXPECT_THAT(copies(), ElementsAre(version(1)));
  EXPECT_EQ(bind()["state"], "current");
}

TEST_F(BindSourceTest, ARollbackKeepsModifiedData) {
  deploy(uploaded(version(1)));
  deploy(uploaded(version(2)));
  for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
    for (const auto& [storage, data] : api.host(node).volumes().all()) (*data)["written"] = "yes";
  }
  const auto modified = copies();
  ASSERT_TRUE(api.post("/v1/stacks/shop/rollback", Json::object()));
  api.world().run_for(seconds(20));
  EXPECT_EQ(copies(), modified);
  EXPECT_EQ(bind()["state"], "modified");
}

TEST_F(BindSourceTest, AnEarlierStackKeepsItsDataAndItsContainer) {
  deploy(uploaded(version(1)), {{"follows_sources", false}});
  const std::uint64_t first = epoch();
  EXPECT_THAT(deploy(uploaded(version(2))), HasSubstr("created before format level 9"));
  EXPECT_THAT(copies(), ElementsAre(version(1)));
  EXPECT_EQ(epoch(), first);
}

TEST_F(BindSourceTest, ReplicasAreWarnedOfAndFollowOneNodeAtATime) {
  service += ", deploy: {replicas: 3}";
  EXPECT_THAT(deploy(uploaded(version(1))), HasSubstr("a separate copy of ./data on each node"));
  ASSERT_EQ(copies().size(), 3U);
  ASSERT_TRUE(put(uploaded(version(2))));
  EXPECT_FALSE(api.world().run_until([this] { return running() < 2; }, seconds(60)));
  EXPECT_THAT(copies(), ElementsAre(version(2), version(2), version(2)));
}

TEST_F(BindSourceTest, ACompletedServiceRunsAgainOnTheNewFiles) {
  service = "image: once";
  deploy(uploaded(version(1)));
  api.world().run_for(seconds(10));
  const std::uint64_t first = epoch();
  deploy(uploaded(version(2)));
  EXPECT_GT(epoch(), first);
  EXPECT_THAT(copies(), ElementsAre(version(2)));
}

TEST_F(BindSourceTest, ReplicasFollowAlthoughTheyDependOnAJobThatUsesOneOfTheCopies) {
  service +=
      ", deploy: {replicas: 3}, depends_on: {init: {condition: service_completed_successfully}}";
  others =
      ", init: {image: once, pull_policy: never, volumes: ['./data:/data'], deploy: {placement: "
      "{constraints: [node.name == n3]}}}";
  deploy(uploaded(version(1)));
  deploy(uploaded(version(2)));
  EXPECT_THAT(copies(), ElementsAre(version(2), version(2), version(2)));
}

TEST_F(BindSourceTest, AnUpdateWaitsForAOneOffRun) {
  deploy(uploaded(version(1)));
  service += ", deploy: {replicas: 0}";
  deploy(uploaded(version(1)));
  api.world().run_for(seconds(5));
  ASSERT_TRUE(api.post("/v1/services/shop.app/run", {{"key", "1"}})) << api.trace();
  api.world().run_for(seconds(5));
  deploy(uploaded(version(2)));
  api.world().run_for(seconds(10));
  EXPECT_EQ(running(), 1U);
  EXPECT_THAT(copies(), ElementsAre(version(1)));
  ASSERT_TRUE(api.change(core::HttpMethod::remove, "/v1/stacks/shop-run-1"));
  api.world().run_for(seconds(10));
  EXPECT_THAT(copies(VolumePhase::retired), ElementsAre(version(1)));
}

TEST_F(BindSourceTest, OldCopiesAreBoundedButAModifiedOneIsNeverDeleted) {
  deploy(uploaded(version(1)));
  deploy(uploaded(version(2)));
  (*data_of(*view()->volumes.rows.rbegin()))["note"] = "added to the retired copy";
  for (int number = 3; number <= 8; ++number) deploy(uploaded(version(number)));
  api.world().run_for(seconds(10));
  const SimData edited{{"conf", "1"}, {"note", "added to the retired copy"}};
  EXPECT_THAT(copies(VolumePhase::retired),
              testing::UnorderedElementsAre(edited, version(5), version(6), version(7)));
}

TEST_F(BindSourceTest, NoContainerStartsBeforeAllOfALargeSourceHasArrived) {
  ASSERT_TRUE(put(streamed("a1")));
  send(begin_stream(), 0, "the client is killed");
  EXPECT_FALSE(api.world().run_until([this] { return running() > 0; }, seconds(120)));
  EXPECT_THAT(deploy(uploaded(container::Upload())), HasSubstr("has not received ./data yet"));

  ASSERT_TRUE(put(streamed("a2")));
  stream(version(2));
  const std::uint64_t first = epoch();
  EXPECT_THAT(deploy(streamed("a2")), Not(HasSubstr("has changed")));
  EXPECT_THAT(deploy(streamed("a3")), HasSubstr("a large source is sent only once"));
  EXPECT_EQ(epoch(), first);
  EXPECT_THAT(copies(), ElementsAre(version(2)));
  EXPECT_THAT(copies(VolumePhase::retired), IsEmpty());
}

TEST_F(BindSourceTest, ASourceMayCrossTheUploadLimitInBothDirections) {
  ASSERT_TRUE(put(streamed("a1")));
  api.world().run_for(seconds(5));
  deploy(uploaded(version(1)));
  EXPECT_THAT(copies(), ElementsAre(version(1)));
  ASSERT_TRUE(put(streamed("a2")));
  stream(version(2));
  EXPECT_THAT(copies(), ElementsAre(version(2)));
}

TEST(BindSourceFaultTest, AnUpdateSurvivesAKillAtAnyTime) {
  int kills_during_update = 0;
  int power_cuts_during_update = 0;
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    SCOPED_TRACE(seed);
    BindCluster cluster(seed);
    cluster.deploy(uploaded(version(1)));
    const auto node =
        static_cast<std::uint32_t>(cluster.bind()["node"].get<std::string>()[1] - '0');
    ASSERT_TRUE(cluster.put(uploaded(version(2))));
    cluster.api.world().run_for(milliseconds(seed * 30));
    // A request to the API would let time pass before the fault.
    const container::StatePtr view = cluster.api.host(node).daemon()->view();
    const bool is_updating = std::ranges::any_of(view->volumes.rows, [&view](const auto& copy) {
      return container::awaits_follow(*view, copy.first) ||
             copy.second.phase == VolumePhase::retiring;
    });
    if (is_updating) ++(seed % 2 == 0 ? kills_during_update : power_cuts_during_update);
    seed % 2 == 0 ? cluster.api.kill_daemon(node) : cluster.api.cut_power(node);
    cluster.api.world().run_for(seconds(2));
    cluster.api.start_all();
    cluster.api.world().run_for(seconds(30));
    ASSERT_TRUE(cluster.await_up()) << cluster.api.trace();
    EXPECT_THAT(cluster.copies(), ElementsAre(version(2))) << cluster.api.trace();
    EXPECT_THAT(cluster.copies(VolumePhase::retired), ElementsAre(version(1)));
    EXPECT_EQ(cluster.api.failure(), "");
  }
  EXPECT_GT(kills_during_update, 0);
  EXPECT_GT(power_cuts_during_update, 0);
}

}  // namespace
}  // namespace sim::bind_sources_sim_test
