#include <gmock/gmock.h>

#include "containers/model/drives/lossy_mounts.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/storage/disk_names.h"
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
        host(number).daemon()->module_context(), std::move(ceph),
        [this] { return !ceph_.awaited_client.empty(); });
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

  std::string osd_of(const std::string& node, std::size_t disk = 0) {
    const container::CephReport report = ceph_.report().value();
    return disk_name(&report, view()->ceph.members.at(node).disks.at(disk));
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
  EXPECT_THAT(change("add", R"({"dry_run": true, "disks": [)" + disk + "]}"), HasSubstr("format"));
  EXPECT_THAT(status(), HasSubstr(R"("device":"")"));
  EXPECT_THAT(change("remove", R"({"node": "n2", "disk": "/dev/sdb"})"),
              HasSubstr("by its OSD: " + osd_of("n2") + " is down"));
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

TEST_F(OwnStorageTest, SwappedDisksAreLinkedAgainAndTheirOldNamesAreRefused) {
  ASSERT_NO_FATAL_FAILURE(init());
  ASSERT_THAT(change("add", R"({"disks": [{"node": "n2", "device": "/dev/sdc"}]})"),
              StartsWith("200"));
  ASSERT_TRUE(settle());
  ceph_.swap_names("n2", "/dev/sdb", "/dev/sdc");
  world_.run_for(seconds(90));
  const auto shown = nlohmann::json::parse(status().substr(4));
  EXPECT_EQ(shown["state"], "healthy");
  EXPECT_EQ(shown["hosts"][1]["disks"][0]["device"], "/dev/sdc");
  const std::string both = "is now " + osd_of("n2", 1) + ", but it was " + osd_of("n2");
  EXPECT_THAT(change("remove", R"({"node": "n2", "disk": "/dev/sdb"})"), HasSubstr(both));
  EXPECT_THAT(change("wipe", R"({"node": "n2", "device": "/dev/sdb"})"), HasSubstr(both));
  EXPECT_THAT(change("remove", R"({"node": "n2", "disk": ")" + osd_of("n2") + "\"}"),
              HasSubstr("(/dev/sdc) of node n2"));
}

TEST_F(OwnStorageTest, AWorkingDiskIsNotRetiredInPlaceOfADeadOneThatHasTakenItsName) {
  ASSERT_NO_FATAL_FAILURE(init());
  ASSERT_THAT(change("add", R"({"disks": [{"node": "n2", "device": "/dev/sdc"}]})"),
              StartsWith("200"));
  ASSERT_TRUE(settle());
  const std::string dead = osd_of("n2");
  const std::string working = osd_of("n2", 1);
  EXPECT_THAT(change("replace", R"({"node": "n2", "device": "/dev/sdc", "old": "/dev/sdb"})"),
              HasSubstr("is already " + working));
  ceph_.swap_names("n2", "/dev/sdb", "/dev/sdc");
  world_.run_for(seconds(90));
  ceph_.exchange_disk("n2", "/dev/sdc");
  EXPECT_THAT(change("remove", R"({"node": "n2", "disk": "/dev/sdc"})"),
              HasSubstr(dead + " is down, " + working + " (/dev/sdb) is up"));
  EXPECT_THAT(change("remove", R"({"node": "n2", "disk": ")" + working + "\"}"),
              HasSubstr("fewer than three hosts would have a working disk"));
  EXPECT_THAT(change("replace", R"({"node": "n2", "device": "/dev/sdb"})"),
              HasSubstr("is already " + working));
}

TEST_F(OwnStorageTest, ABlankDiskWithTheOldNameOfAWorkingDiskReplacesIt) {
  ASSERT_NO_FATAL_FAILURE(init());
  ceph_.swap_names("n2", "/dev/sdb", "/dev/sdc");
  world_.run_for(seconds(90));
  ASSERT_THAT(change("replace", R"({"node": "n2", "device": "/dev/sdb"})"), StartsWith("200"));
  ASSERT_TRUE(settle());
  EXPECT_THAT(status(), HasSubstr(R"("state":"healthy")"));
}

TEST_F(OwnStorageTest, ADiskIsWipedOnlyAfterItsReleaseOrWithTheFsid) {
  ASSERT_NO_FATAL_FAILURE(init());
  const auto wipe = [&](const char* node, const std::string& fsid = "", bool is_dry = false) {
    const nlohmann::json request{
        {"node", node}, {"device", "/dev/sdb"}, {"destroy_all_data", fsid}, {"dry_run", is_dry}};
    (void)change("wipe", request.dump());
    return ceph_.machines[node].devices["/dev/sdb"].osd_uuid.empty();
  };
  EXPECT_FALSE(wipe("n2"));
  ASSERT_THAT(change("replace", R"({"node": "n2", "device": "/dev/sdc"})"), StartsWith("200"));
  EXPECT_FALSE(wipe("n2"));
  ASSERT_TRUE(settle());
  EXPECT_FALSE(wipe("n2", "", true));
  EXPECT_TRUE(wipe("n2"));

  const std::string fsid = view()->ceph.fsid;
  ASSERT_THAT(change("forget", "{}"), StartsWith("200"));
  EXPECT_FALSE(wipe("n1"));
  machine(2).has_power = machine(3).has_power = false;
  EXPECT_FALSE(wipe("n1"));
  EXPECT_FALSE(wipe("n1", "another"));
  container::DeviceFacts& device = machine(1).devices["/dev/sdb"];
  device.user = "process 7 (ceph-osd)";
  EXPECT_FALSE(wipe("n1", fsid));
  device.user.clear();
  device.signatures.emplace_back("gpt");
  EXPECT_FALSE(wipe("n1", fsid));
  device.signatures.pop_back();
  EXPECT_TRUE(wipe("n1", fsid));
}

TEST_F(OwnStorageTest, CorruptCopiesDoNotCountUntilTheyAreRepaired) {
  ASSERT_NO_FATAL_FAILURE(init());
  ceph_.corrupt_hosts = {"n1", "n2"};
  ceph_.can_repair = false;
  world_.run_for(seconds(90));
  EXPECT_THAT(view()->events.back().text, HasSubstr("cannot be repaired automatically"));
  EXPECT_THAT(status(), HasSubstr(R"("copies":1)"));
  EXPECT_THAT(metrics_text(modules_[1]->samples()), HasSubstr("storage_ceph_errors 1"));
  EXPECT_THAT(change("remove", R"({"node": "n3"})"), HasSubstr("corrupt copies do not count"));
  ceph_.can_repair = true;
  world_.run_for(seconds(90));
  EXPECT_EQ(view()->events.back().text, "the storage is healthy again");
}

TEST_F(OwnStorageTest, AFailedHostsClientIsEvictedOnceItsWritersAreDead) {
  ASSERT_NO_FATAL_FAILURE(init());
  const container::NodeRow node = view()->nodes.at(core::NodeId{3});
  propose(container::AttachMount{{core::NodeId{3}, node.epoch}, "ceph", "client", {}, 0});
  power_off(3);
  ceph_.awaited_client = "client";
  world_.run_for(lossy_writers_lifetime(node));
  EXPECT_EQ(ceph_.awaited_client, "client");
  world_.run_for(seconds(4));
  EXPECT_EQ(ceph_.awaited_client, "");
}

TEST_F(OwnStorageTest, AHostWhoseDaemonIsDownKeepsItsClient) {
  ASSERT_NO_FATAL_FAILURE(init());
  const core::Life life{core::NodeId{3}, view()->nodes.at(core::NodeId{3}).epoch};
  propose(container::AttachMount{life, "ceph", "client", {}, 0});
  host(3).kill_daemon();
  ceph_.awaited_client = "client";
  world_.run_for(seconds(60));
  EXPECT_EQ(ceph_.awaited_client, "client");
}

TEST_F(OwnStorageTest, RemovingADiskCancelsItsFormatting) {
  ASSERT_NO_FATAL_FAILURE(init());
  ceph_.format_time = std::chrono::hours(1);
  ASSERT_THAT(change("add", R"({"disks": [{"node": "n1", "device": "/dev/sdc"}]})"),
              StartsWith("200"));
  EXPECT_FALSE(settle());
  ASSERT_THAT(change("remove", R"({"node": "n1", "disk": "/dev/sdc"})"), StartsWith("200"));
  EXPECT_TRUE(settle());
}

TEST_F(OwnStorageTest, AnOpenDriveIsReportedUntilTheOperatorProtectsIt) {
  ASSERT_NO_FATAL_FAILURE(init());
  machine(2).is_drive_open = true;
  EXPECT_THAT(change("protect", R"({"dry_run": true})"), HasSubstr("node n2: close"));
  world_.run_for(seconds(60));
  EXPECT_THAT(status(), HasSubstr("every local user of node n2"));
  EXPECT_THAT(change("protect", "{}"), StartsWith("200"));
  EXPECT_FALSE(machine(2).is_drive_open);
}

TEST_F(OwnStorageTest, ProtectionClosesTheOtherNodesAndFailsIfOneDoesNotRespond) {
  ASSERT_NO_FATAL_FAILURE(init());
  machine(2).is_drive_open = true;
  power_off(3);
  world_.run_for(seconds(60));
  const std::string response = change("protect", "{}");
  EXPECT_THAT(response, StartsWith("409"));
  EXPECT_THAT(response, HasSubstr("node n3 may still be open"));
  EXPECT_FALSE(machine(2).is_drive_open);
}

TEST_F(OwnStorageTest, ADrainWarnsWhileAnotherHostIsDown) {
  ASSERT_NO_FATAL_FAILURE(init());
  const auto drain = [this] {
    return call(HttpMethod::put, "/v1/nodes/n2", R"({"availability": "drained"})");
  };
  EXPECT_THAT(drain(), testing::Not(HasSubstr("do not shut down")));
  power_off(3);
  EXPECT_THAT(drain(), HasSubstr("do not shut down or reboot node n2"));
}

TEST_F(OwnStorageTest, AHostWithAnotherAddressIsReported) {
  ASSERT_NO_FATAL_FAILURE(init());
  machine(2).setup.address = "10.0.0.9";
  world_.run_for(seconds(40));
  EXPECT_THAT(status(), HasSubstr("from 10.0.0.2 to 10.0.0.9"));
}

}  // namespace
}  // namespace sim::own_storage_test
