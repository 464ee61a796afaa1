#include <gmock/gmock.h>

#include "containers/service/api/api_handler.h"
#include "containers/service/modules/storage/storage_module.h"
#include "sim/containers/modules/sim_ceph.h"
#include "tests/base/support/lone_exchange.h"
#include "tests/containers/service/api/schema_check.h"
#include "tests/containers/sim/container_node_world.h"

namespace sim::own_storage_test {
namespace {

using container::CephStage;
using core::HttpMethod;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::StartsWith;

constexpr const char* kThreeDisks =
    R"({"disks": [{"node": "n1", "device": "/dev/sdb"}, {"node": "n2", "device": "/dev/sdb"},
                  {"node": "n3", "device": "/dev/sdb"}]})";

ports::Task<bool> serve_storage(drivers::ContainerApi& api, tests::LoneExchange& exchange) {
  co_await api.handle(exchange);
  co_return exchange.answers == 1;
}

class OwnStorageTest : public ContainerNodeWorld {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(start_all());
    for (std::uint32_t i = 1; i <= 3; ++i) {
      machine(i).setup.address = "10.0.0." + std::to_string(i);
      for (const char* device : {"/dev/sdb", "/dev/sdc"}) {
        machine(i).devices[device].path = device;
        machine(i).devices[device].bytes = std::uint64_t{100} << 30;
      }
      start_module(i);
    }
  }

  void TearDown() override {
    EXPECT_EQ(ceph_.breach, "");
    for (std::uint32_t i = 1; i <= 3; ++i) host(i).kill_daemon();
    ContainerNodeWorld::TearDown();
  }

  static std::string name(std::uint32_t number) { return "n" + std::to_string(number); }
  SimCephMachine& machine(std::uint32_t number) { return ceph_.machines[name(number)]; }

  void start_module(std::uint32_t number) {
    auto ceph = std::make_unique<SimCephHost>(host(number).timers(), ceph_, name(number));
    modules_[number] = std::make_unique<drivers::StorageModule>(
        host(number).daemon()->module_context(), std::move(ceph));
    world_.spawn(core::NodeId{number}, modules_[number]->run());
  }

  void power_off(std::uint32_t number) {
    machine(number).has_power = false;
    host(number).cut_power();
  }

  void power_on(std::uint32_t number) {
    machine(number).has_power = true;
    host(number).restore_power();
    host(number).start_daemon();
    start_module(number);
  }

  /// The status and the body of node 1's response.
  std::string call(HttpMethod method, const std::string& target, const std::string& body = "") {
    tests::LoneExchange exchange;
    exchange.request_.method = method;
    exchange.request_.target = target;
    exchange.request_.body = body;
    const drivers::ModuleContext context = host(1).daemon()->module_context();
    const drivers::TokenBook tokens;
    drivers::ContainerApiOptions options;
    options.modules.storage = modules_[1].get();
    drivers::ContainerApi api(context.service, context.timers, context.logic, tokens, options);
    EXPECT_TRUE(world_.run(core::NodeId{1}, serve_storage(api, exchange)));
    EXPECT_EQ(tests::schema_violation(exchange.request_, exchange.answer), "");
    return std::to_string(exchange.answer.status) + " " +
           std::string(exchange.answer.body.at(0).view());
  }

  std::string change(const std::string& what, const std::string& body) {
    return call(HttpMethod::post, "/v1/storage/" + what, body);
  }
  std::string status() { return call(HttpMethod::get, "/v1/storage"); }

  bool settle() {
    return world_.run_until(
        [this] {
          for (std::uint32_t i = 1; i <= 3; ++i) {
            if (!machine(i).setup.has_drive) continue;
            host(i).files().mounted["ceph"] = {.path = "/ceph", .is_replicated = true, .id = "c"};
          }
          return pending_ceph_work(*view(), nullptr).empty();
        },
        seconds(300));
  }

  void init() {
    ASSERT_THAT(change("init", kThreeDisks), StartsWith("200"));
    ASSERT_TRUE(settle());
  }

  SimCeph ceph_{timers_};
  std::map<std::uint32_t, std::unique_ptr<drivers::StorageModule>> modules_;
};

TEST_F(OwnStorageTest, InitGivesAllNodesTheDefaultDriveAndARepeatChangesNothing) {
  EXPECT_THAT(status(), StartsWith(R"(200 {"configured":false})"));
  ASSERT_NO_FATAL_FAILURE(init());
  EXPECT_EQ(view()->default_drive, "ceph");
  EXPECT_THAT(status(), HasSubstr(R"("state":"healthy")"));
  const container::CephRow row = view()->ceph;
  EXPECT_THAT(change("init", kThreeDisks), HasSubstr(R"("plan":[])"));
  EXPECT_EQ(view()->ceph, row);
}

TEST_F(OwnStorageTest, ADryRunAndAFailedCheckChangeNothing) {
  EXPECT_THAT(change("init", std::string(kThreeDisks).insert(1, R"("dry_run": true, )")),
              HasSubstr("node n2: format /dev/sdb"));
  machine(2).devices["/dev/sdb"].signatures = {"ext4"};
  machine(3).setup.missing = {"ceph-osd"};
  const std::string refusal = change("init", kThreeDisks);
  EXPECT_THAT(refusal, StartsWith("409"));
  EXPECT_THAT(refusal, HasSubstr("node n2: /dev/sdb holds data (ext4)"));
  EXPECT_THAT(refusal, HasSubstr("node n3: packages are missing"));
  world_.run_for(seconds(10));
  EXPECT_FALSE(view()->ceph.exists());
  EXPECT_EQ(machine(1).setup.fsid, "");
}

TEST_F(OwnStorageTest, ADeviceThatGetsDataAfterTheConfirmationIsNotFormatted) {
  ASSERT_THAT(change("init", kThreeDisks), StartsWith("200"));
  machine(2).devices["/dev/sdb"].signatures = {"xfs"};
  EXPECT_FALSE(settle());
  EXPECT_THAT(status(), HasSubstr("/dev/sdb holds data (xfs)"));
  EXPECT_THAT(change("replace", R"({"node": "n2", "device": "/dev/sdc"})"), StartsWith("200"));
  EXPECT_TRUE(settle());
  EXPECT_EQ(machine(2).formats, (std::map<std::string, int>{{"/dev/sdc", 1}}));
}

class InterruptedInitTest : public OwnStorageTest,
                            public testing::WithParamInterface<std::uint64_t> {};

TEST_P(InterruptedInitTest, PowerCutsDuringInitNeverFormatTwiceOrFoundTwice) {
  ASSERT_THAT(change("init", kThreeDisks), StartsWith("200"));
  const std::string fsid = view()->ceph.fsid;
  core::Random random(GetParam());
  for (int cuts = 0; cuts < 8; ++cuts) {
    world_.run_for(std::chrono::milliseconds(random.below(4000)));
    const auto number = static_cast<std::uint32_t>(1 + random.below(3));
    power_off(number);
    world_.run_for(std::chrono::milliseconds(random.below(3000)));
    power_on(number);
  }
  ASSERT_TRUE(wait([&] { return view()->ceph.exists(); }));
  ASSERT_TRUE(settle());
  EXPECT_EQ(view()->ceph.stage, CephStage::ready);
  for (std::uint32_t i = 1; i <= 3; ++i) {
    EXPECT_EQ(machine(i).setup.fsid, fsid);
    EXPECT_EQ(machine(i).formats, (std::map<std::string, int>{{"/dev/sdb", 1}}));
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, InterruptedInitTest, testing::Range<std::uint64_t>(1, 21));

TEST_F(OwnStorageTest, AForgottenStorageIsTakenOverWithoutFormatting) {
  ASSERT_NO_FATAL_FAILURE(init());
  const container::CephRow row = view()->ceph;
  ASSERT_THAT(change("forget", "{}"), StartsWith("200"));
  world_.run_for(seconds(60));
  EXPECT_THAT(change("init", kThreeDisks), HasSubstr("node n3: keep the data on /dev/sdb"));
  ASSERT_TRUE(settle());
  EXPECT_EQ(view()->ceph.fsid, row.fsid);
  EXPECT_EQ(view()->ceph.members, row.members);
}

TEST_F(OwnStorageTest, ARestartTakesOneKindAfterAnotherAndWaitsForTheCopies) {
  ASSERT_NO_FATAL_FAILURE(init());
  ASSERT_THAT(change("restart", "{}"), StartsWith("200"));
  EXPECT_THAT(change("remove", R"({"node": "n3"})"), HasSubstr("a restart is under way"));
  const core::Time began = timers_.now();
  ASSERT_TRUE(settle());
  EXPECT_GE(timers_.now() - began, 2 * SimCeph::kRebuildTime);
  ASSERT_EQ(ceph_.restarts.size(), 12);
  EXPECT_TRUE(std::ranges::is_sorted(ceph_.restarts, {}, &container::CephRestart::daemon));
}

TEST_F(OwnStorageTest, ASafetyCheckWaitsForTheFailoverOfTheManager) {
  ASSERT_NO_FATAL_FAILURE(init());
  ceph_.manager_ready_at = timers_.now() + seconds(60);
  EXPECT_THAT(change("restart", "{}"), HasSubstr("no Ceph manager responds"));
  ceph_.manager_ready_at = timers_.now() + seconds(10);
  EXPECT_THAT(change("restart", "{}"), StartsWith("200"));
}

TEST_F(OwnStorageTest, NothingElseCanBeTakenAwayWhileAHostIsDown) {
  ASSERT_NO_FATAL_FAILURE(init());
  power_off(3);
  ASSERT_TRUE(wait([&] { return !view()->ceph.warnings.empty(); }));
  EXPECT_THAT(view()->ceph.warnings[0], HasSubstr("only two current copies"));
  const std::string why = "fewer than two current copies";
  EXPECT_THAT(change("restart", R"({"node": "n2"})"), HasSubstr(why));
  EXPECT_THAT(change("remove", R"({"node": "n2"})"), HasSubstr(why));
  EXPECT_THAT(change("replace", R"({"node": "n2", "device": "/dev/sdc"})"), HasSubstr(why));
  EXPECT_THAT(call(HttpMethod::remove, "/v1/nodes/n2"), HasSubstr(why));
  power_on(3);
  world_.run_for(seconds(90));
  EXPECT_THAT(view()->ceph.warnings, testing::IsEmpty());
}

TEST_F(OwnStorageTest, ARemovedMachineThatReturnsStopsItsDaemonsAndKeepsItsDevice) {
  ASSERT_NO_FATAL_FAILURE(init());
  power_off(3);
  world_.run_for(seconds(10));
  EXPECT_THAT(change("remove", R"({"node": "n3"})"), HasSubstr("only two hosts remain"));
  ASSERT_TRUE(settle());
  EXPECT_THAT(ceph_.report().value().monitors, testing::ElementsAre("n1", "n2"));
  EXPECT_THAT(change("remove", R"({"node": "n2"})"), HasSubstr("two hosts must remain"));
  power_on(3);
  EXPECT_TRUE(wait([&] { return machine(3).setup.monitor.empty(); }));
  EXPECT_THAT(machine(3).setup.disks, testing::IsEmpty());
  EXPECT_THAT(change("add", R"({"disks": [{"node": "n3", "device": "/dev/sdb"}]})"),
              HasSubstr("holds data (ceph_bluestore)"));
  ASSERT_THAT(change("add", R"({"disks": [{"node": "n3", "device": "/dev/sdc"}]})"),
              StartsWith("200"));
  ASSERT_TRUE(settle());
  world_.run_for(SimCeph::kRebuildTime);
  EXPECT_THAT(status(), HasSubstr(R"("state":"healthy")"));
}

TEST_F(OwnStorageTest, OnlyTheConfirmedPlanIsApplied) {
  ASSERT_NO_FATAL_FAILURE(init());
  auto request = nlohmann::json::parse(R"({"node": "n2", "device": "/dev/sdc", "dry_run": true})");
  request["plan"] = nlohmann::json::parse(change("replace", request.dump()).substr(4)).at("plan");
  request["dry_run"] = false;
  const container::CephRow row = view()->ceph;
  machine(2).devices["/dev/sdc"].bytes *= 2;  // Another disk has the name now.
  EXPECT_THAT(change("replace", request.dump()), HasSubstr("the plan has changed"));
  EXPECT_EQ(view()->ceph, row);
  machine(2).devices["/dev/sdc"].bytes /= 2;
  EXPECT_THAT(change("replace", request.dump()), StartsWith("200"));
}

TEST_F(OwnStorageTest, AWorkingDiskIsReplacedWithThreeCopiesThroughout) {
  ASSERT_NO_FATAL_FAILURE(init());
  ASSERT_THAT(change("replace", R"({"node": "n2", "device": "/dev/sdc"})"), StartsWith("200"));
  std::size_t fewest = container::kCephCopies;
  EXPECT_TRUE(world_.run_until(
      [&] {
        fewest = std::min(fewest, ceph_.report().value().groups.at(0).complete.size());
        return machine(2).setup.disks.size() == 1 &&
               view()->ceph.members.at("n2").disks.size() == 1;
      },
      seconds(300)));
  EXPECT_EQ(fewest, container::kCephCopies);
  EXPECT_EQ(view()->ceph.members.at("n2").disks.at(0).device, "/dev/sdc");
}

TEST_F(OwnStorageTest, AnExchangedDiskCanHaveTheNameOfTheDeadOne) {
  ASSERT_NO_FATAL_FAILURE(init());
  ceph_.exchange_disk("n2", "/dev/sdb");
  const std::string disk = R"({"node": "n2", "device": "/dev/sdb"})";
  EXPECT_THAT(change("add", R"({"disks": [)" + disk + "]}"), HasSubstr("storage replace"));
  ASSERT_THAT(change("replace", disk), StartsWith("200"));
  ASSERT_TRUE(settle());
  EXPECT_THAT(change("replace", disk), HasSubstr(R"("plan":[])"));
  world_.run_for(SimCeph::kRebuildTime);
  EXPECT_THAT(status(), HasSubstr(R"("state":"healthy")"));
}

TEST_F(OwnStorageTest, AFillingPoolIsReportedInEventsAndMetrics) {
  ASSERT_NO_FATAL_FAILURE(init());
  ceph_.used_bytes = std::uint64_t{72} << 30;
  ASSERT_TRUE(wait([&] { return !view()->ceph.warnings.empty(); }));
  EXPECT_THAT(view()->events.back().text, HasSubstr("more than 70 % full"));
  EXPECT_THAT(call(HttpMethod::get, "/v1/nodes"), HasSubstr("more than 70 % full"));
  call(HttpMethod::get, "/v1/storage");
  EXPECT_THAT(metrics_text(modules_[1]->samples()),
              HasSubstr("clouduler_container_storage_fullest_disk_ratio 0.7"));
}

TEST_F(OwnStorageTest, ABucketWaitsForTheGatewaysOfAllNodes) {
  const std::string body = R"({"name": "streams"})";
  EXPECT_THAT(change("buckets", body), HasSubstr("storage init"));
  ASSERT_NO_FATAL_FAILURE(init());
  EXPECT_THAT(change("buckets", R"({"name": "--help"})"), StartsWith("400"));
  EXPECT_THAT(change("buckets", body), StartsWith("503"));
  world_.run_for(seconds(10));
  EXPECT_THAT(change("buckets", body), HasSubstr("secret-streams"));
}

}  // namespace
}  // namespace sim::own_storage_test
