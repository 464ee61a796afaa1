// Moves, imports and exports through the API of a simulated cluster, with kills at every step.

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/volumes/volume_table.h"
#include "tests/containers/sim/volumes/api_cluster.h"

namespace sim::volume_jobs_sim_test {
namespace {

using container::Storage;
using container::VolumePhase;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using Json = ApiCluster::Json;

constexpr const char* kCompose = R"(
services:
  db: {image: good, restart: always, pull_policy: never, volumes: ["data:/data"]}
volumes: {data: {}}
)";

/// A cluster whose one container adds a numbered file to its volume every 20 ms.
class JobCluster {
 public:
  explicit JobCluster(std::uint64_t seed = 1) : api(seed) {
    api.on_machine = [](ContainerHost& host) {
      host.machine().images = {"good"};
      host.machine().programs["good"].stops_after = milliseconds(100);
    };
    EXPECT_TRUE(api.found());
    EXPECT_TRUE(api.change(core::HttpMethod::put, "/v1/stacks/shop", {{"compose", kCompose}}));
    write_marks();
    EXPECT_TRUE(await_writes());
    home = writer;
    away = home % ApiCluster::kNodes + 1;
  }

  bool wait(const std::function<bool()>& fact, core::Time limit = seconds(200)) {
    return api.world().run_until(fact, limit);
  }

  bool await_writes() {
    const std::size_t before = marks;
    return wait([&] { return marks > before + 2; });
  }

  SimData& data() { return *api.host(writer).volumes().data_of(storage); }

  /// Makes the archive several chunks long.
  void add_bulk() { data()["bulk"] = std::string(3 * ports::kArchiveChunkBytes, 'x'); }

  /// The marks that the running container does not have.
  std::size_t lost_marks() {
    std::size_t lost = 0;
    for (std::size_t i = 0; i < marks; ++i) lost += 1 - data().count(std::to_string(i));
    return lost;
  }

  /// Returns the job's path.
  std::string begin(const char* kind, Json body = Json::object()) {
    body["kind"] = kind;
    body["volume"] = "shop_data";
    const auto job = api.post("/v1/volume-jobs", body);
    EXPECT_TRUE(job) << job.error().context;
    return fmt::format("/v1/volume-jobs/{}", job ? job->value("id", 0) : 0);
  }

  std::string move_away() { return begin("move", {{"to", fmt::format("n{}", away)}}); }

  /// Returns `done`, or the job's error.
  std::string await_end(const std::string& path) {
    for (int polls = 0; polls < 2000; ++polls) {
      const auto job = api.get(path);
      if (job && job->at("state") == "done") return "done";
      if (job && job->at("state") == "failed") return job->at("error");
      api.world().run_for(milliseconds(100));
    }
    return "the job has not ended";
  }

  core::Result<std::string> send_chunk(const ports::AdminRequest& request) {
    for (;;) {
      auto response = api.send(request);
      if (response || response.error().code != core::Errc::unavailable) return response;
      api.world().run_for(milliseconds(100));
    }
  }

  core::Result<std::string> put(const std::string& job, std::size_t offset, std::string bytes) {
    return send_chunk({fmt::format("{}/archive?offset={}", job, offset), std::move(bytes), true,
                       core::HttpMethod::put});
  }

  core::Result<std::string> get(const std::string& job, std::size_t chunk) {
    return send_chunk(
        {fmt::format("{}/archive?chunk={}", job, chunk), "", false, core::HttpMethod::get});
  }

  /// The data of the retired copies, after checking that the rows and the disks agree.
  std::vector<SimData> settled_old_copies() {
    api.world().run_for(seconds(20));
    std::vector<SimData> copies;
    std::set<std::pair<std::string, Storage>> known;
    const container::StatePtr view = api.host(1).daemon()->view();
    for (const auto& [key, row] : view->volumes.rows) {
      EXPECT_EQ(row.phase, row.is_retired() ? VolumePhase::retired : VolumePhase::present);
      known.emplace(key.node, row.storage);
      const std::uint32_t node =
          key.node.empty() ? 1 : static_cast<std::uint32_t>(key.node[1] - '0');
      const SimData* files = api.host(node).volumes().data_of(row.storage);
      EXPECT_NE(files, nullptr) << key.name;
      if (files != nullptr && row.is_retired()) copies.push_back(*files);
    }
    for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
      for (const auto& [found, files] : api.host(node).volumes().all()) {
        const std::string name = found.drive == "shared" ? "" : fmt::format("n{}", node);
        EXPECT_TRUE(known.contains({name, found})) << found.path << " is left on n" << node;
      }
    }
    EXPECT_EQ(api.failure(), "");
    return copies;
  }

  ApiCluster api;
  std::size_t marks = 0;
  std::uint32_t writer = 0;  // The node and the storage of the latest mark.
  Storage storage;
  std::uint32_t home = 0;
  std::uint32_t away = 0;

 private:
  void write_marks() {
    for (std::uint32_t node = 1; node <= ApiCluster::kNodes; ++node) {
      for (const SimMachine::Span& span : api.host(node).machine().spans()) {
        if (span.ended) continue;
        writer = node;
        storage = api.host(node).volumes().storage_of(span.config.mounts.at(0)).value();
        api.host(node).volumes().provide(storage)[std::to_string(marks++)] = "";
      }
    }
    api.world().at(api.world().now() + milliseconds(20), [this] { write_marks(); });
  }
};

TEST(VolumeJobSimTest, AVolumeKeepsAllMarksBetweenNodesAndDrives) {
  JobCluster cluster;
  cluster.add_bulk();
  const std::string home = fmt::format("n{}", cluster.home);
  const std::vector<std::pair<std::string, std::string>> moves{
      {fmt::format("n{}", cluster.away), ""},
      {"drive:shared", "shared"},
      {"drive:ssd", "ssd"},
      {"drive:shared", "shared"},
      {home, ""}};
  for (const auto& [to, drive] : moves) {
    ASSERT_EQ(cluster.await_end(cluster.begin("move", {{"to", to}})), "done")
        << cluster.api.trace();
    ASSERT_TRUE(cluster.await_writes()) << cluster.api.trace();
    EXPECT_EQ(cluster.storage.drive, drive);
    EXPECT_EQ(cluster.lost_marks(), 0U) << to;
  }
  EXPECT_EQ(cluster.writer, cluster.home);
  EXPECT_EQ(cluster.settled_old_copies().size(), moves.size());
}

/// Ends one daemon after `delay`, and restarts it. Returns false if the move had finished by then.
bool move_with_kill(bool to_drive, std::uint32_t offset, core::Time delay, bool cuts_power) {
  JobCluster cluster(1 + offset);
  cluster.add_bulk();
  const std::string job =
      to_drive ? cluster.begin("move", {{"to", "drive:shared"}}) : cluster.move_away();
  const auto has_moved = [&] {
    return to_drive ? !cluster.storage.drive.empty() : cluster.writer == cluster.away;
  };
  if (cluster.wait(has_moved, delay)) return false;
  const std::uint32_t victim = (cluster.home + offset - 1) % ApiCluster::kNodes + 1;
  cuts_power ? cluster.api.cut_power(victim) : cluster.api.kill_daemon(victim);
  cluster.api.world().run_for(seconds(cuts_power ? 10 : 1));
  cluster.api.start_all();

  EXPECT_EQ(cluster.await_end(job), "done") << cluster.api.trace();
  EXPECT_TRUE(cluster.await_writes() && has_moved()) << cluster.api.trace();
  const std::vector<SimData> old = cluster.settled_old_copies();
  EXPECT_EQ(cluster.lost_marks(), 0U);
  EXPECT_TRUE(old.size() == 1 && old[0].contains("bulk") && cluster.data().contains("bulk"));
  return true;
}

class VolumeMoveKillTest : public testing::TestWithParam<std::tuple<bool, std::uint32_t>> {};

// Each step of the fake takes 10 ms.
TEST_P(VolumeMoveKillTest, AMoveSurvivesTheEndOfADaemonAtEveryStep) {
  const auto [to_drive, offset] = GetParam();
  int kills = 0;
  for (; !HasFailure(); ++kills) {
    SCOPED_TRACE(kills);
    if (!move_with_kill(to_drive, offset, kills * milliseconds(10), kills % 3 == 0)) break;
  }
  EXPECT_GT(kills, 15);
}

INSTANTIATE_TEST_SUITE_P(EachNode, VolumeMoveKillTest,
                         testing::Combine(testing::Bool(), testing::Values(0U, 1U, 2U)));

TEST(VolumeJobSimTest, AFullDiskABadCopyAndACancellationLeaveTheOldDataInUse) {
  JobCluster cluster;
  SimVolumeCopies& copies = cluster.api.host(cluster.away).copies();
  copies.is_full = true;
  EXPECT_THAT(cluster.await_end(cluster.move_away()), HasSubstr("no space left"));
  copies.is_full = false;
  copies.corrupts = true;
  EXPECT_THAT(cluster.await_end(cluster.move_away()), HasSubstr("differs from the original"));
  copies.corrupts = false;
  ASSERT_TRUE(cluster.await_writes());
  const std::string job = cluster.move_away();
  EXPECT_TRUE(cluster.api.change(core::HttpMethod::remove, job));
  EXPECT_THAT(cluster.await_end(job), HasSubstr("cancelled"));

  ASSERT_TRUE(cluster.await_writes());
  EXPECT_EQ(cluster.writer, cluster.home);
  EXPECT_EQ(cluster.lost_marks(), 0U);
  EXPECT_TRUE(cluster.settled_old_copies().empty());
}

TEST(VolumeJobSimTest, AMoveToANodeThatStaysDownFailsByItself) {
  JobCluster cluster;
  cluster.add_bulk();
  const std::string job = cluster.move_away();
  ASSERT_TRUE(
      cluster.wait([&] { return !cluster.api.host(cluster.away).volumes().all().empty(); }));
  cluster.api.cut_power(cluster.away);
  EXPECT_THAT(cluster.await_end(job), HasSubstr("is unreachable"));
  ASSERT_TRUE(cluster.await_writes());
  EXPECT_EQ(cluster.lost_marks(), 0U);
  cluster.api.start_all();
  EXPECT_TRUE(cluster.settled_old_copies().empty());
}

TEST(VolumeJobSimTest, AMoveWaitsForAWriterThatDoesNotStop) {
  JobCluster cluster;
  cluster.api.host(cluster.home).machine().is_stuck = true;
  EXPECT_THAT(cluster.await_end(cluster.move_away()), HasSubstr("not known to have stopped"));
  EXPECT_TRUE(cluster.api.host(cluster.away).volumes().all().empty());
}

TEST(VolumeJobSimTest, ADestinationWithOtherDataIsRefusedBeforeAnythingStops) {
  JobCluster cluster;
  cluster.api.host(cluster.away).volumes().provide({"", "shop_data"})["theirs"] = "";
  const Json body{
      {"kind", "move"}, {"volume", "shop_data"}, {"to", fmt::format("n{}", cluster.away)}};
  const auto refused = cluster.api.post("/v1/volume-jobs", body);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("holds other data"));
  EXPECT_EQ(cluster.api.host(cluster.home).machine().spans().size(), 1U);
}

// Seed 2068 of the volume histories.
TEST(VolumeJobSimTest, ARestoredVolumeMovesIfItsNodeHasTheData) {
  JobCluster cluster;
  const Json saved{
      {"name", "old"}, {"type", "named"}, {"stack", "blog"}, {"node", "n1"}, {"path", "old"}};
  ASSERT_TRUE(cluster.api.post("/v1/volumes", {{"volumes", Json::array({saved})}}));
  const Json body{{"kind", "move"}, {"volume", "old"}, {"to", "n2"}};
  EXPECT_FALSE(cluster.api.post("/v1/volume-jobs", body));

  cluster.api.host(1).volumes().provide({"", "old"})["file"] = "kept";
  const auto job = cluster.api.post("/v1/volume-jobs", body);
  ASSERT_TRUE(job) << job.error().context;
  EXPECT_EQ(cluster.await_end(fmt::format("/v1/volume-jobs/{}", job->value("id", 0))), "done");
  const SimData* moved = cluster.api.host(2).volumes().data_of({"", "old"});
  EXPECT_TRUE(moved != nullptr && moved->contains("file"));
}

TEST(VolumeJobSimTest, AnEmptyVolumeInPlaceOfTheDataIsNeitherMovedNorMounted) {
  JobCluster cluster;
  ASSERT_TRUE(cluster.api.post("/v1/services/shop.db/scale", {{"replicas", 0}}));
  cluster.api.world().run_for(seconds(5));
  ContainerHost& home = cluster.api.host(cluster.home);
  home.volumes().erase({"", "shop_data"});
  home.volumes().provide({"", "shop_data"});
  const auto refused = cluster.api.post(
      "/v1/volume-jobs",
      {{"kind", "move"}, {"volume", "shop_data"}, {"to", fmt::format("n{}", cluster.away)}});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("is not on node"));

  ASSERT_TRUE(cluster.api.post("/v1/services/shop.db/scale", {{"replicas", 1}}));
  cluster.api.world().run_for(seconds(10));
  EXPECT_EQ(home.machine().spans().size(), 1U);
  EXPECT_THAT(cluster.api.get("/v1/instances/shop.db.1")->dump(), HasSubstr("but it is gone"));
}

TEST(VolumeJobSimTest, AnExportHasEveryMarkAndItsChunksMayBeRepeated) {
  JobCluster cluster;
  cluster.add_bulk();
  const std::string job = cluster.begin("export");
  std::string archive = cluster.get(job, 0).value();
  EXPECT_TRUE(cluster.get(job, 0) == archive);
  EXPECT_FALSE(cluster.get(job, 100));
  const SimData stopped = cluster.data();
  for (std::size_t number = 1;; ++number) {
    const std::string chunk = cluster.get(job, number).value();
    if (chunk.empty()) break;
    archive += chunk;
  }
  EXPECT_TRUE(archive == SimVolumeCopies::archive_of(stopped));
  EXPECT_EQ(cluster.await_end(job), "done");
  EXPECT_TRUE(cluster.await_writes());
}

TEST(VolumeJobSimTest, AJobWhoseClientDisappearsFailsAndTheWriterRestarts) {
  JobCluster cluster;
  EXPECT_THAT(cluster.await_end(cluster.begin("export")), HasSubstr("has read nothing"));
  const std::string job = cluster.begin("import", {{"replace", true}});
  ASSERT_TRUE(cluster.put(job, 0, "part"));
  EXPECT_FALSE(cluster.put(job, 9, "gap"));
  EXPECT_THAT(cluster.await_end(job), HasSubstr("has sent nothing"));
  ASSERT_TRUE(cluster.await_writes());
  EXPECT_EQ(cluster.lost_marks(), 0U);
  EXPECT_TRUE(cluster.settled_old_copies().empty());
}

TEST(VolumeJobSimTest, AnImportNeedsConfirmation) {
  JobCluster cluster;
  const auto refused =
      cluster.api.post("/v1/volume-jobs", {{"kind", "import"}, {"volume", "shop_data"}});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("--yes"));
}

TEST(VolumeJobSimTest, AKilledImportLeavesEitherTheOldDataOrTheNewDataAndTheOldCopy) {
  const std::string archive = SimVolumeCopies::archive_of({{"imported", ""}});
  std::set<bool> outcomes;
  for (int step = 0; step < 20 && !HasFailure(); ++step) {
    JobCluster cluster;
    const std::string job = cluster.begin("import", {{"replace", true}});
    for (int repeats = 0; repeats < 2; ++repeats) ASSERT_TRUE(cluster.put(job, 0, archive));
    ASSERT_TRUE(cluster.put(job, archive.size(), ""));
    cluster.api.world().run_for(step * milliseconds(6));
    const std::size_t before = cluster.marks;
    cluster.api.kill_daemon(cluster.home);
    cluster.api.start_all();

    const bool is_done = cluster.await_end(job) == "done";
    outcomes.insert(is_done);
    ASSERT_TRUE(cluster.await_writes()) << cluster.api.trace();
    const std::vector<SimData> old = cluster.settled_old_copies();
    EXPECT_EQ(cluster.data().contains("imported"), is_done) << step;
    ASSERT_EQ(old.size(), is_done ? 1U : 0U) << step;
    EXPECT_EQ(cluster.lost_marks(), is_done ? old[0].size() : 0U) << step;
    EXPECT_TRUE(!is_done || (!old[0].empty() && old[0].size() <= before)) << step;
  }
  EXPECT_EQ(outcomes.size(), 2U);
}

}  // namespace
}  // namespace sim::volume_jobs_sim_test
