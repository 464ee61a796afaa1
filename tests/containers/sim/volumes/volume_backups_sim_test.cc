// Backups, restores and quotas through the API of a simulated cluster, with kills at every step.

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/reconcile/labels.h"
#include "tests/containers/sim/volumes/api_cluster.h"

namespace sim::volume_backups_sim_test {
namespace {

using container::Storage;
using core::HttpMethod;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::HasSubstr;
using Json = ApiCluster::Json;

constexpr const char* kOnCeph = R"(
services:
  db:
    image: good
    restart: always
    pull_policy: never
    volumes: ["drive:shared/shop/db:/data"]
    network_mode: none
    healthcheck: {test: [CMD, "true"], interval: 1s, timeout: 1s}
    deploy: {placement: {constraints: ["node.name == n2"]}}
  files:
    image: good
    restart: always
    pull_policy: never
    volumes: ["drive:shared/shop/files:/data"]
    network_mode: none
    deploy: {placement: {constraints: ["node.name == n3"]}}
)";
constexpr const char* kLocal = R"(
services:
  db: {image: good, restart: always, pull_policy: never, volumes: ["data:/data"]}
volumes: {data: {}}
)";
const std::string kCephVolume = "drive:shared/shop/db";

/// Every 5 ms, each container that is not frozen writes the next number of one sequence. On the
/// drive the number goes into the machine's cache, so a snapshot without a flush has gaps.
class BackupCluster {
 public:
  explicit BackupCluster(const char* compose, std::uint64_t seed = 1) : api(seed) {
    api.has_volume_backups = true;
    api.on_machine = [](ContainerHost& host) {
      host.machine().images = {"good"};
      host.drives().manage("shared");
    };
    EXPECT_TRUE(api.found());
    EXPECT_TRUE(api.change(HttpMethod::put, "/v1/stacks/shop", {{"compose", compose}}));
    write_marks();
    api.world().run_for(seconds(3));
    EXPECT_TRUE(await_writes()) << api.trace();
    EXPECT_TRUE(api.change(HttpMethod::put, "/v1/volume-backups/repository",
                           {{"repository", "/nas"}, {"password", "secret"}, {"create", true}}));
  }

  bool wait(const std::function<bool()>& fact, core::Time limit = seconds(200)) {
    return api.world().run_until(fact, limit);
  }

  bool await_writes() {
    const std::size_t before = marks;
    return wait([&] { return marks > before + 4; });
  }

  void set(const Json& settings) { EXPECT_TRUE(api.post("/v1/settings/volume_backups", settings)); }

  void choose(const Json& rule) {
    EXPECT_TRUE(api.change(HttpMethod::put, "/v1/volumes/shop_data/backup-method", rule));
    api.world().run_for(seconds(1));
  }

  /// Returns `done`, or the error of the request or the job.
  std::string await_end(const ApiCluster::Response& begun) {
    if (!begun) return begun.error().context;
    for (int polls = 0; polls < 4000; ++polls) {
      const auto job = api.get(fmt::format("/v1/volume-jobs/{}", begun->value("id", 0)));
      if (job && job->at("state") == "done") return "done";
      if (job && job->at("state") == "failed") return job->at("error");
      api.world().run_for(milliseconds(100));
    }
    return "the job has not ended";
  }

  ApiCluster::Response begin(const std::string& volume) {
    api.world().run_for(seconds(1));  // All views have the end of the previous job.
    return api.post("/v1/volume-backups", {{"volume", volume}});
  }

  std::string back_up(const std::string& volume) { return await_end(begin(volume)); }

  std::string restore(const Json& selection) {
    api.world().run_for(seconds(1));
    const auto plan = api.post("/v1/volume-backups/restore-plan", selection);
    if (!plan) return plan.error().context;
    std::string result = "nothing was selected";
    for (Json group : plan->at("groups")) {
      group["replace"] = true;
      result = await_end(api.post("/v1/volume-backups/restore", group));
    }
    return result;
  }

  std::string warnings() {
    api.world().run_for(seconds(1));
    return api.get("/v1/nodes").value().at("warnings").dump();
  }

  std::vector<SimBackupStorage::Saved>& saved() { return api.backup_storage().snapshots; }

  /// Every complete set of snapshots has the numbers from 0 on, without a gap. Returns how many the
  /// newest set has.
  std::size_t check_snapshots() {
    std::map<core::WallMs, std::vector<const SimBackupStorage::Saved*>> sets;
    for (const auto& one : saved()) sets[one.description.at_ms].push_back(&one);
    std::size_t newest = 0;
    for (const auto& [at_ms, set] : sets) {
      if (set.size() < set.front()->description.set_size) continue;
      SimData all;
      for (const auto* one : set) all.insert(one->files.begin(), one->files.end());
      for (std::size_t i = 0; i < all.size(); ++i) {
        if (all.contains(std::to_string(i))) continue;
        ADD_FAILURE() << "a backup of " << all.size() << " numbers lacks " << i << api.trace();
        break;
      }
      newest = all.size();
    }
    return newest;
  }

  const SimMachine::Span* running(std::uint32_t node) {
    const auto& spans = api.host(node).machine().spans();
    return spans.empty() || spans.back().ended ? nullptr : &spans.back();
  }

  bool is_frozen(std::uint32_t node) {
    const SimMachine::Span* span = running(node);
    return span != nullptr &&
           api.host(node).guard().is_frozen(container::from_labels(span->config.labels).start);
  }

  std::size_t starts() {
    std::size_t count = 0;
    for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
      count += api.host(node).machine().spans().size();
    }
    return count;
  }

  SimData& local_data() { return *api.host(writer).volumes().data_of({"", "shop_data"}); }

  ApiCluster api;
  std::size_t marks = 0;
  std::uint32_t writer = 0;  // The node of the latest number.
  bool writes = true;

 private:
  void write_marks() {
    for (std::uint32_t node = 1; node <= ApiCluster::kNodes && writes; ++node) {
      if (running(node) == nullptr || is_frozen(node)) continue;
      SimVolumes& volumes = api.host(node).volumes();
      const Storage storage = volumes.storage_of(running(node)->config.mounts.at(0)).value();
      SimData& data = storage.drive.empty() ? volumes.provide(storage)
                                            : api.volume_backups(node).cache[storage];
      data[std::to_string(marks++)] = "";
      writer = node;
    }
    api.world().at(api.world().now() + milliseconds(5), [this] { write_marks(); });
  }
};

TEST(VolumeBackupSimTest, OneSnapshotHasAllWritesOfAllNodesUpToOneMoment) {
  BackupCluster cluster(kOnCeph);
  const std::size_t before = cluster.marks;
  ASSERT_EQ(cluster.back_up(kCephVolume), "done") << cluster.api.trace();
  EXPECT_EQ(cluster.saved().size(), 2U);
  EXPECT_GT(cluster.check_snapshots(), before);
  EXPECT_FALSE(cluster.is_frozen(2) || cluster.is_frozen(3));
  EXPECT_EQ(cluster.starts(), 2U);
  EXPECT_TRUE(cluster.api.backup_storage().drive_snapshots.empty());
}

class BackupKillTest : public testing::TestWithParam<std::uint32_t> {};

// n1 is the worker, and n2 has a writer.
TEST_P(BackupKillTest, TheEndOfADaemonAtAnyStepLeavesNoTornBackupFreezeOrSnapshot) {
  int frozen_kills = 0;
  for (int step = 0; !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    BackupCluster cluster(kOnCeph, 1 + GetParam());
    cluster.set({{"freeze_timeout", "2s"}});
    const auto job = cluster.begin(kCephVolume);
    if (cluster.wait([&] { return cluster.saved().size() == 2; }, step * milliseconds(10))) break;
    frozen_kills += cluster.is_frozen(2) ? 1 : 0;
    cluster.api.kill_daemon(GetParam());
    cluster.api.world().run_for(milliseconds(2100));
    EXPECT_FALSE(cluster.is_frozen(GetParam() == 1 ? 3 : 2));
    cluster.api.start_all();

    EXPECT_EQ(cluster.await_end(job), "done") << cluster.api.trace();
    EXPECT_GT(cluster.check_snapshots(), 0U);
    cluster.api.world().run_for(seconds(10));
    EXPECT_FALSE(cluster.is_frozen(2) || cluster.is_frozen(3));
    EXPECT_TRUE(cluster.api.backup_storage().drive_snapshots.empty());
    EXPECT_EQ(cluster.api.failure(), "");
  }
  EXPECT_GT(frozen_kills, 2);
}

INSTANTIATE_TEST_SUITE_P(WorkerAndWriter, BackupKillTest, testing::Values(1U, 2U));

TEST(VolumeBackupSimTest, ASnapshotThatOutlastsAFreezeIsNotSaved) {
  BackupCluster cluster(kOnCeph);
  cluster.api.volume_backups(1).snapshot_takes = seconds(2);
  const auto job = cluster.begin(kCephVolume);
  ASSERT_TRUE(cluster.wait([&] { return cluster.is_frozen(2); }));
  cluster.api.world().run_for(milliseconds(200));
  cluster.api.host(2).guard().kill();  // Its successor thaws the writer.
  EXPECT_THAT(cluster.await_end(job), HasSubstr("thawed before the snapshot was complete"));

  cluster.set({{"freeze_timeout", "1s"}});
  EXPECT_THAT(cluster.back_up(kCephVolume), HasSubstr("took more than 1 s"));
  EXPECT_TRUE(cluster.saved().empty());
  EXPECT_THAT(cluster.warnings(), HasSubstr("latest backup of these volumes failed"));
  EXPECT_FALSE(cluster.is_frozen(2) || cluster.is_frozen(3));
}

TEST(VolumeBackupSimTest, AFailedHealthCheckCountsOnlyAfterTheRecoveryFromAFreeze) {
  BackupCluster cluster(kOnCeph);
  cluster.api.volume_backups(1).snapshot_takes = seconds(10);
  const auto state = [&cluster] {
    return cluster.api.get("/v1/instances/shop.db.1").value().at("state");
  };
  const auto job = cluster.begin(kCephVolume);
  ASSERT_TRUE(cluster.wait([&] { return cluster.is_frozen(2); }));
  cluster.api.host(2).machine().make_unhealthy(cluster.running(2)->id);
  ASSERT_EQ(cluster.await_end(job), "done");
  cluster.api.world().run_for(seconds(3));
  EXPECT_EQ(state(), "running");
  cluster.api.world().run_for(seconds(20));
  EXPECT_EQ(state(), "unhealthy");
}

TEST(VolumeBackupSimTest, TheScheduleStopsTheWriterOnlyIfTheRepositoryOpens) {
  BackupCluster cluster(kLocal);
  EXPECT_THAT(cluster.warnings(), HasSubstr("not backed up: shop_data"));
  cluster.choose({{"method", "stop"}});
  cluster.set({{"interval", "1m"}, {"keep_last", "2"}});
  cluster.api.world().run_for(minutes(3) + seconds(10));
  EXPECT_EQ(cluster.saved().size(), 2U);
  EXPECT_GT(cluster.check_snapshots(), cluster.marks / 2);
  EXPECT_EQ(cluster.warnings(), "[]");

  ASSERT_TRUE(cluster.await_writes());
  const std::string id = std::exchange(cluster.api.backup_storage().repository_id, "");
  const std::size_t starts = cluster.starts();
  cluster.api.world().run_for(minutes(2));
  EXPECT_EQ(cluster.starts(), starts);
  EXPECT_EQ(cluster.api.backup_storage().repository_id, "");
  EXPECT_THAT(cluster.warnings(), HasSubstr("cannot open /nas"));
  cluster.api.backup_storage().repository_id = id;
  cluster.api.world().run_for(seconds(70));
  EXPECT_EQ(cluster.warnings(), "[]");
}

TEST(VolumeBackupSimTest, OneNodeWithAWrongDateNeitherStopsNorFloodsNorPrunesTheBackups) {
  constexpr core::WallMs kMonth = core::WallMs{30} * 86'400'000;
  for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
    BackupCluster cluster(kLocal);
    cluster.writes = false;
    cluster.choose({{"method", "stop"}});
    cluster.set({{"interval", "10m"}, {"keep_last", "2"}});
    const auto backups_in = [&cluster](minutes duration) {
      const std::size_t starts = cluster.starts();
      cluster.api.world().run_for(duration);
      return cluster.starts() - starts;
    };
    SimTimers& clock = cluster.api.host(node).timers();
    clock.set_wall(clock.wall_now() + kMonth);
    EXPECT_THAT(backups_in(minutes(62)), testing::AllOf(testing::Ge(6U), testing::Le(9U))) << node;
    EXPECT_THAT(cluster.warnings(), HasSubstr("do not agree"));
    const std::size_t kept = cluster.saved().size();
    EXPECT_GE(backups_in(minutes(11)), 1U);
    EXPECT_GT(cluster.saved().size(), kept);
    clock.set_wall(clock.wall_now() - kMonth);
    EXPECT_GE(backups_in(minutes(11)), 1U) << node;
    EXPECT_EQ(cluster.warnings(), "[]");
  }
}

TEST(VolumeBackupSimTest, AFailedCommandSavesNothing) {
  BackupCluster cluster(kLocal);
  cluster.choose({{"method", "command"}, {"command", {"dump"}}});
  for (const std::int64_t status : {3, 0}) {
    const auto job = cluster.begin("shop_data");
    auto& commands = cluster.api.exec(cluster.writer).commands;
    ASSERT_TRUE(cluster.wait([&] { return !commands.empty(); }));
    EXPECT_EQ(commands.back()->container, cluster.running(cluster.writer)->id);
    EXPECT_TRUE(cluster.saved().empty());
    commands.back()->output.push_back({true, "disk full\n"});
    commands.back()->result = status;
    commands.back()->changed.notify_all();
    commands.clear();
    EXPECT_THAT(cluster.await_end(job), HasSubstr(status == 0 ? "done" : "status 3: disk full"));
  }
  EXPECT_EQ(cluster.saved().size(), 1U);
  EXPECT_EQ(cluster.starts(), 1U);
}

TEST(VolumeBackupSimTest, ARestoreSurvivesTheEndOfItsWorkerAtEveryStep) {
  int step = 0;
  for (; !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    BackupCluster cluster(kLocal);
    cluster.choose({{"method", "stop"}});
    ASSERT_EQ(cluster.back_up("shop_data"), "done");
    ASSERT_TRUE(cluster.await_writes());
    cluster.writes = false;
    const Json plan =
        cluster.api.post("/v1/volume-backups/restore-plan", {{"stack", "shop"}}).value();
    Json request = plan.at("groups").at(0);
    EXPECT_THAT(cluster.await_end(cluster.api.post("/v1/volume-backups/restore", request)),
                HasSubstr("has data"));
    request["replace"] = true;
    const auto job = cluster.api.post("/v1/volume-backups/restore", request);
    const auto is_restored = [&] { return cluster.local_data() == cluster.saved().at(0).files; };
    if (cluster.wait(is_restored, step * milliseconds(20))) break;
    cluster.api.kill_daemon(cluster.writer);
    cluster.api.world().run_for(seconds(1));
    cluster.api.start_all();
    EXPECT_EQ(cluster.await_end(job), "done") << cluster.api.trace();
    EXPECT_TRUE(is_restored());
  }
  EXPECT_GT(step, 3);
}

TEST(VolumeBackupSimTest, AnEmptyVolumeOfARestoredClusterIsNotBackedUpUntilItIsRestored) {
  BackupCluster cluster(kLocal);
  cluster.choose({{"method", "stop"}});
  ASSERT_EQ(cluster.back_up("shop_data"), "done");
  cluster.set({{"interval", "1m"}, {"keep_last", "1"}});
  cluster.api.world().run_for(seconds(20));
  const core::FileTree files = cluster.api.backups().back().made.files;
  cluster.api.keeps_data = false;
  ASSERT_TRUE(cluster.api.found());
  ASSERT_TRUE(cluster.api.restore(files)) << cluster.api.trace();
  const SimBackupStorage::Saved good = cluster.saved().back();
  ASSERT_TRUE(cluster.api.post("/v1/stacks/shop/start", {{"new_volumes", {"shop_data"}}}));
  ASSERT_TRUE(cluster.await_writes());
  cluster.api.world().run_for(minutes(3));
  EXPECT_EQ(cluster.saved().back().description, good.description);
  EXPECT_THAT(cluster.warnings(), HasSubstr("paused for these volumes: shop_data"));
  EXPECT_THAT(cluster.back_up("shop_data"), HasSubstr("paused"));

  cluster.writes = false;
  ASSERT_EQ(cluster.restore({{"volumes", {"shop_data"}}}), "done") << cluster.api.trace();
  EXPECT_EQ(cluster.local_data(), good.files);
  cluster.api.world().run_for(minutes(3));
  EXPECT_EQ(cluster.warnings(), "[]");
  ASSERT_EQ(cluster.saved().size(), 2U) << "retention leaves the earlier cluster's snapshot alone";
  EXPECT_EQ(cluster.saved().front().description, good.description);
}

TEST(VolumeBackupSimTest, AQuotaReturnsWithTheDataInANewCluster) {
  BackupCluster cluster(kOnCeph);
  const auto quota = [&cluster] {
    cluster.api.world().run_for(seconds(2));
    return (*cluster.api.host(1).volumes().data_of(
        {"shared", "shop/db"}))[SimVolumeBackups::kQuotaFile];
  };
  const std::string target = "/v1/volumes/drive%3Ashared%2Fshop%2Fdb/quota";
  ASSERT_TRUE(cluster.api.change(HttpMethod::put, target, {{"bytes", 2'097'152}}));
  EXPECT_EQ(quota(), "2097152");
  ASSERT_EQ(cluster.back_up(kCephVolume), "done");
  cluster.api.world().run_for(seconds(20));
  const core::FileTree files = cluster.api.backups().back().made.files;
  cluster.api.keeps_data = false;
  ASSERT_TRUE(cluster.api.found());
  ASSERT_TRUE(cluster.api.restore(files)) << cluster.api.trace();
  ASSERT_EQ(cluster.restore({{"all", true}}), "done") << cluster.api.trace();
  EXPECT_EQ(quota(), "2097152");
  ASSERT_TRUE(cluster.api.change(HttpMethod::put, target, {{"bytes", nullptr}}));
  EXPECT_EQ(quota(), "0");
}

}  // namespace
}  // namespace sim::volume_backups_sim_test
