#include "containers/model/spec/groups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/log/entry.h"
#include "containers/model/apply/check_stack.h"
#include "containers/model/reconcile/reconcile_plan.h"
#include "containers/model/release/survival.h"
#include "containers/model/schedule/full_disks.h"
#include "containers/model/schedule/rehearsal.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/state/voters.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/network/network_world.h"
#include "tests/containers/model/state/stored_files.h"
#include "tests/containers/support/container_world.h"

namespace container::groups_test {
namespace {

using std::chrono::seconds;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;

ServiceSpec path_reader(const std::string& name, const std::string& path) {
  ServiceSpec service = tests::writer(name, path);
  service.mounts.front().read_only = true;
  return service;
}

StackSpec grouped(std::vector<ServiceSpec> services) {
  StackSpec spec = tests::stack(std::move(services));
  spec.has_compose_defaults = true;
  spec.resolved = resolve_behavior({.has_compose_defaults = true, .has_failover_defaults = true});
  return spec;
}

class GroupTest : public testing::Test {
 protected:
  GroupTest() { world_.upgrade(); }

  const State& state() const { return world_.state(); }

  void schedule() {
    for (const Command& command : plan_schedule(state(), 0)) world_.apply(command);
  }

  bool can_place(const std::string& instance, std::uint32_t node) const {
    tests::ContainerWorld trial = world_;
    return trial.run(trial.placing(instance, node)).holds();
  }

  void report(const std::string& instance, RunState run_state) {
    const auto node = static_cast<std::uint32_t>(core::raw(world_.row(instance).node));
    const Seen seen{.state = run_state, .container = "id", .why = ""};
    world_.apply(ReportInstances{world_.life(node), {{world_.run_of(instance), seen}}});
  }

  void confirm(const std::string& service) {
    for (const auto& [run, row] : std::map(state().leaving)) {
      if (run.instance.service != service) continue;
      const auto node = static_cast<std::uint32_t>(core::raw(row.node));
      world_.apply(ConfirmStopped{world_.life(node), run, row.withdrawn});
    }
  }

  void set_disk_full(std::uint32_t node) {
    NodeFacts facts = state().nodes.at(core::NodeId{node}).facts;
    facts.is_disk_full = true;
    world_.apply(DescribeNode{world_.life(node), facts});
  }

  Words nodes() const {
    Words names;
    for (const auto& [key, row] : state().instances) {
      names.push_back(row.node == core::NodeId{} ? "-" : state().nodes.at(row.node).name);
    }
    return names;
  }

  std::string verdict(const std::map<core::NodeId, Words>& lacked = {}) const {
    return judge_survival(settled_state(state(), "shop"), "shop", lacked).text;
  }

  tests::ContainerWorld world_;
};

TEST_F(GroupTest, WritersAndAllReplicasOfAReaderShareANode) {
  ServiceSpec nginx = path_reader("nginx", "app/static");
  nginx.replicas = 2;
  world_.deploy("shop", grouped({nginx, tests::service("other"), tests::writer("web", "app"),
                                 tests::writer("worker", "app")}));
  schedule();
  EXPECT_THAT(nodes(), ElementsAre("a", "a", "b", "a", "a"));
}

TEST_F(GroupTest, NoMemberStartsElsewhereUntilEveryMemberHasStopped) {
  world_.deploy("shop", grouped({path_reader("nginx", "a"), tests::writer("web", "a")}));
  world_.place("shop.web.1", 1);
  EXPECT_FALSE(can_place("shop.nginx.1", 2));
  world_.place("shop.nginx.1", 1);
  world_.withdraw("shop.web.1");
  world_.withdraw("shop.nginx.1");
  confirm("web");
  EXPECT_FALSE(can_place("shop.web.1", 2));
  EXPECT_TRUE(can_place("shop.web.1", 1));
  confirm("nginx");
  EXPECT_TRUE(can_place("shop.web.1", 2));
}

TEST_F(GroupTest, AWriterWaitsForTheOneThatADeployRemovesEvenOnItsNode) {
  world_.deploy("shop", grouped({tests::writer("old", "a"), tests::writer("web", "a")}));
  schedule();
  world_.deploy("shop", grouped({tests::writer("new", "a"), tests::writer("web", "a")}));
  EXPECT_FALSE(can_place("shop.new.1", 1));
  confirm("old");
  schedule();
  EXPECT_THAT(nodes(), ElementsAre("a", "a"));
}

TEST_F(GroupTest, AFailoverWaitsForTheLongestGraceAndTakesACompletedJobAlong) {
  ServiceSpec slow = path_reader("slow", "a");
  slow.stop_grace_ms = 60'000;
  world_.deploy("shop", grouped({tests::writer("init", "a"), slow, tests::writer("web", "a")}));
  for (const char* instance : {"shop.init.1", "shop.slow.1", "shop.web.1"}) {
    world_.place(instance, 2);
  }
  report("shop.init.1", RunState::completed);
  const Rehearsal rehearsal = rehearse_death(state(), core::NodeId{2});
  EXPECT_GT(rehearsal.placed.at({"shop", "web", 1}), seconds(75));
  const InstanceRow& job = rehearsal.after.instances.at({"shop", "init", 1});
  EXPECT_TRUE(is_completed(job));
  EXPECT_EQ(job.node, core::NodeId{});
}

TEST_F(GroupTest, OptingInBringsAReaderToItsWriterWithoutRestartingTheWriter) {
  const std::vector services{path_reader("nginx", "a"), tests::writer("web", "a")};
  StackSpec earlier = grouped(services);
  earlier.resolved.reset();
  world_.deploy("shop", earlier);
  schedule();
  ASSERT_THAT(nodes(), ElementsAre("a", "b"));
  const container::Run writer = world_.run_of("shop.web.1");
  world_.deploy("shop", grouped(services));
  schedule();
  EXPECT_THAT(nodes(), ElementsAre("b", "b"));
  EXPECT_EQ(world_.run_of("shop.web.1"), writer);
}

TEST_F(GroupTest, ASecondStackAndReplicasOfAWriterStayRefused) {
  world_.deploy("shop", grouped({tests::writer("web", "a")}));
  const auto second = check(state(), "blog", grouped({tests::writer("web", "a")}));
  EXPECT_THAT(second.error().context, AllOf(HasSubstr("so does shop.web"), HasSubstr("SQLite")));
  ServiceSpec scaled = tests::writer("web", "a");
  scaled.replicas = 2;
  EXPECT_THAT(check(state(), "shop", grouped({scaled})).error().context,
              HasSubstr("several instances"));
}

TEST_F(GroupTest, TheStopTheGuardAndTheLeaderUseOneGrace) {
  world_.deploy("shop", grouped({tests::writer("db", "a")}));
  const container::Run run = world_.place("shop.db.1", 2);
  const auto waited = [&] {
    tests::ContainerWorld trial = world_;
    trial.withdraw("shop.db.1");
    return trial.state().leaving.at(run).grace_ms;
  };
  const auto set = [this](const FailoverSettings& settings) {
    world_.apply(SetFailoverSettings{.settings = settings});
  };
  EXPECT_EQ(grace_of(state(), run), seconds(10));
  EXPECT_EQ(waited(), 10'000U);
  EXPECT_EQ(rehearse_death(state(), core::NodeId{2}).placed.at(run.instance), seconds(30));
  set({.is_stop_grace_set = true});
  EXPECT_EQ(grace_of(state(), run), seconds(30));
  EXPECT_EQ(waited(), 30'000U);
  set({});
  EXPECT_EQ(waited(), 30'000U) << "the guard may still hold the explicit value";
  world_.apply(AcknowledgeSettings{world_.life(2), state().settings_version});
  EXPECT_EQ(waited(), 10'000U);
}

TEST(GraceTest, TheLeaderWaitsForTheGraceThatAnEarlierReleaseGaveToItsGuard) {
  tests::ContainerWorld world;
  world.upgrade(10);
  StackSpec spec = tests::stack({tests::writer("db", "a")});
  spec.has_compose_defaults = true;
  world.deploy("shop", spec);
  const container::Run run = world.place("shop.db.1", 2);
  world.upgrade();
  world.withdraw("shop.db.1");
  EXPECT_EQ(world.state().leaving.at(run).grace_ms, 30'000U);
}

TEST_F(GroupTest, AFullNodeGetsNoWorkAndGivesUpOnlyWorkWithoutData) {
  ServiceSpec db = tests::service("db");
  db.mounts.push_back({.source = "data", .path = "", .target = "/data", .content = ""});
  world_.deploy("shop", grouped({db, tests::service("up"), tests::service("waits")}));
  for (const char* instance : {"shop.db.1", "shop.up.1", "shop.waits.1"}) world_.place(instance, 1);
  report("shop.up.1", RunState::running);
  EXPECT_FALSE(should_resign(state(), core::NodeId{1}));
  set_disk_full(1);
  set_disk_full(2);
  schedule();
  EXPECT_THAT(nodes(), ElementsAre("a", "a", "c"));
  EXPECT_TRUE(should_resign(state(), core::NodeId{1}));
  set_disk_full(3);
  EXPECT_FALSE(should_resign(state(), core::NodeId{1}));
}

TEST_F(GroupTest, SurvivalCountsQuorumCapacityPortsAndImages) {
  ServiceSpec web = tests::service("web");
  web.image = "web";
  web.ports = {{.host_ip = "", .host_port = 80, .container_port = 80}};
  world_.deploy("shop", grouped({tests::writer("db", "a"), web}));
  schedule();
  EXPECT_EQ(verdict(), "shop survives the loss of any one node");
  const Words image{web.image};
  EXPECT_THAT(verdict({{core::NodeId{1}, image}, {core::NodeId{3}, image}}),
              AllOf(HasSubstr("loss of node b: it loses web"), HasSubstr("--send-images")));

  web.replicas = 2;
  world_.deploy("blog", grouped({web}));
  schedule();
  EXPECT_THAT(verdict(), AllOf(HasSubstr("node b: it loses web"), HasSubstr("port 80 is in use")));
  world_.set_reachable(3, false);
  EXPECT_THAT(verdict(), AllOf(HasSubstr("node a or b"), HasSubstr("bring node c back")));
}

TEST_F(GroupTest, SurvivalFollowsAnInstanceToTheOnlyNodeWithItsImage) {
  world_.deploy("shop", grouped({tests::service("web")}));
  const Words image{tests::service("web").image};
  std::map<core::NodeId, Words> lacked{{core::NodeId{1}, image}, {core::NodeId{2}, image}};
  EXPECT_THAT(verdict(lacked), HasSubstr("loss of node c: it loses web, because no other"));
  lacked[core::NodeId{3}] = image;
  EXPECT_THAT(verdict(lacked), HasSubstr("incomplete even with all nodes: it cannot run web"));
}

TEST_F(GroupTest, SurvivalReportsMembersThatPublishTheSamePort) {
  std::vector<ServiceSpec> services{tests::writer("api", "a"), tests::writer("web", "a")};
  for (ServiceSpec& one : services) {
    one.ports = {{.host_ip = "", .host_port = 80, .container_port = 80}};
  }
  world_.deploy("shop", grouped(services));
  EXPECT_THAT(verdict(), HasSubstr("api and web must run on one node, and both publish port 80"));
}

TEST_F(GroupTest, SurvivalGivesOneReasonForAGroupAndNamesANodeThatIsDown) {
  ServiceSpec api = tests::writer("api", "a");
  api.constraints = {{.key = "node.name", .value = "c"}};
  world_.deploy("shop", grouped({api, tests::writer("web", "a")}));
  world_.set_reachable(3, false);
  const Survival survival = judge_survival(settled_state(state(), "shop"), "shop");
  EXPECT_THAT(survival.losses.front().services, ElementsAre("api", "web"));
  EXPECT_THAT(survival.text,
              AllOf(HasSubstr("incomplete while a node is down"), HasSubstr("bring node c back")));
}

TEST_F(GroupTest, TheRefusalOfARenameNamesTheServiceThatWouldStop) {
  world_.deploy("shop", grouped({tests::service("old")}));
  schedule();
  report("shop.old.1", RunState::running);
  const State before = state();
  ServiceSpec renamed = tests::service("new");
  renamed.constraints = {{.key = "node.name", .value = "none"}};
  world_.deploy("shop", grouped({renamed}));
  EXPECT_THAT(check_replacements(before, settled_state(state(), "shop"), "shop").error().context,
              AllOf(HasSubstr("service shop.old would stop"), HasSubstr("new service new")));
}

TEST_F(GroupTest, AGroupOnADriveHasLimits) {
  ServiceSpec readers = path_reader("nginx", "app");
  readers.replicas = kMaxGroupMembers - 1;
  ServiceSpec web = tests::writer("web", "app");
  const auto refusal = [&] {
    const auto checked = check(state(), "shop", grouped({readers, web}));
    return checked ? "" : checked.error().context;
  };
  EXPECT_EQ(refusal(), "");
  readers.replicas += 1;
  EXPECT_THAT(refusal(), HasSubstr("has 501 instances"));
  readers.replicas -= 1;
  while (web.mounts.size() * kMaxGroupMembers <= kMaxGroupClaims) {
    const std::string path = std::to_string(web.mounts.size());
    web.mounts.push_back(tests::writer("", path).mounts.front());
    web.mounts.back().target = "/" + path;
  }
  EXPECT_THAT(refusal(), HasSubstr("500 instances and writes to 21 volumes"));
}

TEST_F(GroupTest, SurvivalNamesALocalVolumeAndTheMoveThatFreesIt) {
  ServiceSpec db = tests::service("db");
  db.mounts.push_back({.source = "data", .path = "", .target = "/data", .content = ""});
  world_.deploy("shop", grouped({db}));
  EXPECT_EQ(verdict(),
            "shop does not survive the loss of node a: it loses db, because volume shop_data is on "
            "that node; to change that, run `clouduler volume move shop_data --to drive:shared`");
}

TEST_F(GroupTest, AReplacementThatFitsNowhereIsRefused) {
  ServiceSpec web = tests::service("web");
  world_.deploy("shop", grouped({web}));
  schedule();
  web.constraints = {{.key = "node.name", .value = "typo"}};
  const auto checked = [&] {
    const auto settled = settled_state(state(), tests::deploying("shop", grouped({web})));
    return check_replacements(state(), settled.value(), "shop");
  };
  EXPECT_TRUE(checked()) << "nothing runs yet";
  report("shop.web.1", RunState::running);
  EXPECT_THAT(checked().error().context, AllOf(HasSubstr("== typo"), HasSubstr("--force")));

  // A daemon that has just started has not reached Docker yet, and its reports are outdated.
  web.constraints.clear();
  web.image += "-next";
  for (const std::uint32_t node : {1U, 2U, 3U}) {
    NodeFacts facts = state().nodes.at(core::NodeId{node}).facts;
    facts.has_engine = false;
    world_.apply(DescribeNode{world_.life(node), facts});
  }
  EXPECT_TRUE(checked());
}

TEST_F(GroupTest, TheStateAndTheCommandsOfLevel11KeepTheirEncoding) {
  ServiceSpec nginx = path_reader("nginx", "a");
  Mount& zone = nginx.mounts.emplace_back();
  zone.kind = MountKind::bind;
  zone.host_path = HostPath::system;
  StackSpec spec = grouped({nginx, tests::writer("web", "a"), path_reader("remote", "a")});
  spec.services.at("remote").reads_remotely = true;
  spec.resolved->instance_folder = "shared/shop";
  DeployStack deploy = tests::deploying("shop", spec);
  deploy.homes[{"shop", "web", 1}] = core::NodeId{2};
  world_.apply(deploy);
  const container::Run run = world_.place("shop.nginx.1", 2);
  const Seen seen{RunState::stopped, "id", "", 0, 0, 5, 3, 137, true, true};
  const std::vector<Command> commands{
      SetFailoverSettings{.settings = {.is_stop_grace_set = true}},
      ReportVolumes{.life = world_.life(2), .run = run, .image_volumes = Words{"/cache"}},
      ReportInstances{world_.life(2), {{run, seen}}},
      StartNode{core::NodeId{3}, 7, state().nodes.at(core::NodeId{3}).facts}};
  for (const Command& command : commands) EXPECT_TRUE(world_.run(command).holds());
  set_disk_full(1);

  Words written = tests::snapshot_of(state());
  const std::size_t parts = written.size();
  written.push_back(cmdlog::encode_entry(cmdlog::Service::container, Command(deploy)));
  for (const Command& command : commands) {
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
  }
  Words kept = tests::entries_in(
      tests::golden("containers/container_groups_11.bin", tests::file_of(written)));
  ASSERT_EQ(written, kept);
  kept.resize(parts);
  const auto read = decode_snapshot(kept);
  EXPECT_TRUE(read && *read == state());
}

}  // namespace
}  // namespace container::groups_test
