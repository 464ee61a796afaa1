#include <fmt/format.h>

#include <deque>
#include <set>

#include "base/log/entry.h"
#include "sim/base/draw.h"
#include "streams/model/features.h"
#include "streams/model/state/snapshot.h"
#include "streams/node/repository/backup_restorer.h"
#include "streams/node/repository/backup_writer.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/backup/backup_client.h"
#include "tests/streams/sim/kafka/kafka_clients.h"

// A cluster is replaced by a random one of its backups several times, while nodes fail and its
// clients keep running. A restore may lose only what was acknowledged between the backup and the
// restore. Every other record must be readable, and the group must receive it.

namespace sim {
namespace restore_sim_test {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kRestoreSeeds = 2;
#else
constexpr std::uint64_t kRestoreSeeds = 10;
#endif
constexpr std::uint64_t kFullRestoreSeeds = 10;
constexpr std::size_t kRestores = 3;

using Values = std::set<std::string>;

struct SavedBackup {
  std::string id;
  Values acknowledged;  // Before it began.
  bool has_commit_beyond_end = false;
  bool was_restored = false;
};

std::string group_stream() {
  return fmt::format("{}/{}", stream::kGroupStreams, core::crc32c("g") % drivers::kGroupShards);
}

bool has_commit_beyond_end(const PulledBackup& pulled) {
  const core::Offset end = stream::partition_of(pulled.view, kTopic, 0).row->end;
  return std::ranges::any_of(pulled.values(group_stream()), [end](const std::string& value) {
    const stream::GroupRecord record = stream::decode_group_record(value).value();
    const auto* commit = std::get_if<stream::StoredCommit>(&record);
    return commit != nullptr && !commit->offsets.empty() &&
           commit->offsets[0].offset > static_cast<std::int64_t>(end);
  });
}

ports::Task<core::Result<std::string>> read_part(core::Bytes object, std::uint64_t at,
                                                 std::uint64_t length) {
  co_return std::string(object.view().substr(at, length));
}

class RestoreRun {
 public:
  explicit RestoreRun(std::uint64_t seed)
      : cluster_(seed, false, starting_stream_level(seed, stream::feature::kBackups.level)) {}
  ~RestoreRun() {
    world_.kill(kClient);
    for (std::size_t i = 0; i < nodes_.size(); ++i) nodes_.node(i).process().crash();
  }

  void run() {
    ASSERT_TRUE(world_.run(kClient, repository_.create()));
    ASSERT_EQ(world_.run(kClient, create_topic(cluster_)), ErrorCode::none);
    for (const char* id : {"", "", "", "a", "b", "b"}) world_.spawn(kClient, produce(id));
    world_.spawn(kClient, consume());
    check();
    while (logs_.size() < kRestores && !testing::Test::HasFailure()) {
      ASSERT_NO_FATAL_FAILURE(back_up());
      cluster_.suffer(seconds(1));
      ASSERT_NO_FATAL_FAILURE(restore(backups_[world_.random().below(backups_.size())]));
      cluster_.suffer(seconds(3));
      check();
    }
  }

  const std::map<std::string, std::uint64_t>& reached() const { return cluster_.reached; }

 private:
  ports::Task<void> pause(int max_ms) {
    return world_.pass(draw_time(world_.random(), milliseconds(1), milliseconds(max_ms)));
  }

  ports::Task<void> produce(std::string transactional_id) {
    SimProducer producer(cluster_, transactional_id);
    for (bool goes_on = false;;) {
      co_await pause(200);
      if (!goes_on || producer.has_strays() || world_.random().chance(10)) {
        (void)co_await producer.begin();
      }
      const std::string value = std::to_string(values_++);
      std::size_t restores = logs_.size();
      ErrorCode error = co_await producer.send(0, value);
      if (error == ErrorCode::none && !transactional_id.empty()) {
        co_await pause(200);
        if (restores != logs_.size()) cluster_.note("restore in a transaction");
        restores = logs_.size();
        error = co_await producer.end(true);
      }
      goes_on = error == ErrorCode::none;
      // Otherwise the acknowledgement may be that of the replaced cluster.
      if (goes_on && restores == logs_.size()) acknowledged_.insert(value);
    }
  }

  /// Tracks no leader epochs, and keeps its position for as long as it is a member.
  ports::Task<void> consume() {
    SimMember member(cluster_, "g", seconds(30));
    KafkaCluster::Connection leader;
    for (;;) {
      (void)co_await member.join();
      std::int64_t position = co_await member.position(0);
      for (ErrorCode error = ErrorCode::none; error == ErrorCode::none;) {
        const std::size_t restores = logs_.size();
        const auto fetched = co_await fetch_from(cluster_, leader, 0, position);
        for (std::string& value : committed_in(fetched, position))
          consumed_.insert(std::move(value));
        error = co_await member.commit(0, position);
        co_await pause(restores == logs_.size() ? 60 : 3'000);
      }
    }
  }

  void back_up() {
    BackupClient& client = clients_.emplace_back(world_);
    for (int attempt = 0; attempt < 100; ++attempt) {
      // The group's coordinator then takes its cut after the other nodes.
      StreamNode& slow = nodes_.find(cluster_.view().find(group_stream())->owner.node)->process();
      slow.set_log_faults({.most_latency = milliseconds(600)});
      const auto done = world_.run(kClient, back_up_once(client));
      slow.set_log_faults({});
      if (done) return;
      world_.run_for(milliseconds(500));
    }
    FAIL() << "no backup succeeds";
  }

  ports::Task<core::Result<void>> back_up_once(BackupClient& client) {
    StreamNode& node = nodes_.any().process();
    const Values before = acknowledged_;
    const std::string location = std::to_string(values_++);
    CO_TRY(const core::Index backup, co_await client.begin(node, location));
    CO_TRY(PulledBackup pulled, co_await client.pull_view(node, backup));
    CO_TRY(pulled, co_await client.pull_objects(node, pulled));
    CO_TRY_VOID(co_await client.end(node, backup));
    stream::SnapshotWriter writer(std::make_shared<stream::View>(pulled.view));
    CHECK(writer.step(1'000'000));
    const auto read = [&pulled](core::ObjectId id, std::uint64_t at, std::uint64_t length) {
      return read_part(pulled.objects.at(id), at, length);
    };
    const drivers::BackupInput input{timers_.wall_now(), std::move(writer).finish(), read,
                                     world_.random().next()};
    CO_TRY(const auto written, co_await write_backup(repository_, transfer_, input));
    backups_.push_back({written.summary.id, before, has_commit_beyond_end(pulled)});
    co_return core::Result<void>{};
  }

  void restore(SavedBackup& backup) {
    auto database = std::make_unique<SimLogStore>();
    SimLog log(world_, *database, world_.executor(kClient));
    core::Random& random = world_.random();
    const drivers::RestoreRequest request{
        cluster_.view().nodes.cluster.label,
        {nodes_.any().process().id(), nodes_.any().process().id()},
        {random.next(), random.next()},
        {random.next(), random.next()}};
    const drivers::RestorePorts with{repository_, transfer_, log, nodes_.shared().store, timers_};
    const auto loaded = world_.run(kClient, load_backup(repository_, backup.id, 0));
    const auto restored = world_.run(kClient, restore_backup(with, loaded.value(), request));
    ASSERT_TRUE(restored) << restored.error().context;
    cluster_.switch_to(*logs_.emplace_back(std::move(database)));
    acknowledged_ = backup.acknowledged;
    if (backup.has_commit_beyond_end) cluster_.note("commit beyond the end");
    if (std::exchange(backup.was_restored, true)) cluster_.note("restored twice");
  }

  void check() {
    const std::size_t wanted = acknowledged_.size() + 50;
    ASSERT_TRUE(world_.run_until([&] { return acknowledged_.size() >= wanted; }, seconds(60)))
        << "the producers make no progress";
    const Values expected = acknowledged_;
    Values readable;
    KafkaCluster::Connection leader;
    std::int64_t position = 0;
    for (const core::Time until = world_.now() + seconds(60); world_.now() < until;) {
      const auto fetched = world_.run(kClient, fetch_from(cluster_, leader, 0, position));
      for (const std::string& value : committed_in(fetched, position)) {
        ASSERT_TRUE(readable.insert(value).second) << value << " is stored twice";
      }
      if (std::ranges::includes(readable, expected) && std::ranges::includes(consumed_, expected))
        return;
      if (fetched.records.empty()) world_.run_for(milliseconds(50));
    }
    for (const std::string& value : expected) {
      ASSERT_TRUE(readable.contains(value)) << value << " was acknowledged and is not readable";
      ASSERT_TRUE(consumed_.contains(value)) << "the group skipped " << value;
    }
  }

  std::vector<std::unique_ptr<SimLogStore>> logs_;  // One for each restore.
  KafkaCluster cluster_;
  SimWorld& world_ = cluster_.world;
  Cluster& nodes_ = cluster_.nodes();
  SimTimers timers_{world_};
  SimStore store_{world_};
  drivers::BackupRepository repository_{store_};
  drivers::ObjectTransfer transfer_{timers_, {}};
  std::deque<BackupClient> clients_;
  std::vector<SavedBackup> backups_;
  std::uint64_t values_ = 0;
  Values acknowledged_;  // Without those that a restore was allowed to lose.
  Values consumed_;
};

TEST(RestoreSimTest, ClientsThatSurviveRestoresLoseAndSkipNoNewRecord) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) {
    RestoreRun run(seed);
    run.run();
    for (const auto& [what, times] : run.reached()) counts[what] += times;
  };
  const std::uint64_t seeds = run_seeds(chosen_seeds(kRestoreSeeds), reached, run_one);
  if (seeds < kFullRestoreSeeds) return;
  for (const char* what : {"crash", "commit beyond the end", "restored twice",
                           "restore in a transaction", "upgrade"}) {
    EXPECT_GT(reached[what], 0u) << what;
  }
}

TEST(RunningCoordinatorTest, ItCorrectsItsGroupsWhenAnotherNodesWalIsAbandoned) {
  KafkaCluster cluster(1);
  SimWorld& world = cluster.world;
  ASSERT_EQ(world.run(kClient, create_topic(cluster)), ErrorCode::none);
  const auto owner_of = [&](std::int32_t index) {
    return stream::partition_of(cluster.view(), kTopic, index).row->owner;
  };
  const core::Life coordinator = cluster.view().find(group_stream())->owner;
  const std::int32_t partition = owner_of(0) == coordinator ? 1 : 0;
  const core::Life lost = owner_of(partition);
  ASSERT_NE(lost, coordinator);
  SimMember member(cluster, "g", seconds(30));
  (void)world.run(kClient, member.join());
  ASSERT_EQ(world.run(kClient, member.commit(partition, 190)), ErrorCode::none);

  world.pause(lost.node);
  ASSERT_TRUE(world.run_until([&] { return !cluster.view().nodes.is_live(lost); }, seconds(30)));
  SimLogStore& log = cluster.nodes().shared().log;
  const stream::Command command = cluster::AbandonWal{lost, log.last()};
  log.append({cmdlog::encode_entry(cmdlog::Service::stream, command)});
  world.run_for(seconds(1));
  ASSERT_TRUE(cluster.view().nodes.is_abandoned(lost));
  EXPECT_EQ(world.run(kClient, member.commit(partition, 190)), ErrorCode::unknown_member_id);
  EXPECT_EQ(world.run(kClient, member.position(partition)), 0);
}

}  // namespace
}  // namespace restore_sim_test
}  // namespace sim
