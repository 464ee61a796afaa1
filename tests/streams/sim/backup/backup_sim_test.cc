#include <fmt/format.h>

#include <set>

#include "sim/base/draw.h"
#include "streams/model/features.h"
#include "streams/model/record/marker.h"
#include "streams/model/record/record_reader.h"
#include "streams/model/topic.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/backup/backup_client.h"
#include "tests/streams/sim/kafka/kafka_clients.h"

// Backups are cut while clients append, delete and run Kafka transactions, while streams move, and
// while nodes fail. Each backup that can be downloaded is compared with the clients' history.

namespace sim {
namespace backup_sim_test {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kBackupSeeds = 3;
#else
constexpr std::uint64_t kBackupSeeds = 20;
#endif
constexpr std::uint64_t kSeedsToReachAll = 20;

/// The acknowledgements that clients have received.
struct History {
  std::map<std::string, std::uint64_t> appended;  // Record N of a stream has the value N.
  std::set<std::string> closed;
  std::set<std::string> committed;  // A transaction writes its name to every partition.
};

/// One Kafka producer's batches in one partition.
struct ProducerTrace {
  std::vector<std::string> open;
  core::Offset open_from = stream::kNoTransaction;
  std::uint64_t sequence = 0;
};

class BackupRun {
 public:
  explicit BackupRun(std::uint64_t seed)
      : cluster(seed, false, starting_stream_level(seed, stream::feature::kBackups.level)) {}
  ~BackupRun() {
    world_.kill(kClient);
    for (std::size_t i = 0; i < nodes_.size(); ++i) nodes_.node(i).process().crash();
  }

  void run() {
    ASSERT_EQ(world_.run(kClient, create_topic(cluster)), ErrorCode::none);
    cluster.set_wal_delay(draw_time(world_.random(), milliseconds(0), milliseconds(5)));
    for (const std::string name : {"a", "b"}) {
      world_.spawn(kClient, transact(name));
      world_.spawn(kClient, fill(name, ~std::uint64_t{0}));
      world_.spawn(kClient, churn(name));
      world_.spawn(kClient, back_up(name));
    }
    world_.run_for(seconds(1));
    cluster.suffer(seconds(12));
    const std::uint64_t before = cluster.reached["checked"];
    ASSERT_TRUE(
        world_.run_until([&] { return cluster.reached["checked"] > before + 2; }, seconds(120)))
        << "no backup succeeds after the faults have ended";
  }

  KafkaCluster cluster;

 private:
  ports::Task<void> pause(int most_ms) {
    return world_.pass(draw_time(world_.random(), milliseconds(1), milliseconds(most_ms)));
  }

  ports::Task<void> transact(std::string id) {
    SimProducer producer(cluster, id);
    bool goes_on = false;
    for (int number = 0;; ++number) {
      co_await pause(60);
      if (!goes_on || producer.has_strays()) (void)co_await producer.begin();
      const std::string name = id + std::to_string(number);
      ErrorCode error = ErrorCode::none;
      for (std::int32_t to = 0; to < kPartitions && error == ErrorCode::none; ++to) {
        error = co_await producer.send(to, name);
      }
      const bool commits = world_.random().chance(75);
      if (error == ErrorCode::none && commits) may_commit_.insert(name);
      if (error == ErrorCode::none) error = co_await producer.end(commits);
      goes_on = error == ErrorCode::none;
      if (goes_on && commits) history_.committed.insert(name);
    }
  }

  /// Creates a stream and appends `count` records. The last one closes it.
  ports::Task<void> fill(std::string name, std::uint64_t count) {
    stream::CreateRequest creation;
    creation.name = name;
    creation.config.content_type = "text/plain";
    for (bool exists = false; !exists;) {
      co_await pause(20);
      const auto created = co_await nodes_.create(creation);
      exists = created.has_value();
    }
    for (std::uint64_t sequence = 0; sequence < count;) {
      const std::string text = std::to_string(sequence);
      const std::string_view value = text;
      stream::AppendRequest request;
      request.name = name;
      request.content_type = "text/plain";
      request.producer = stream::ProducerClaim{"p", 0, sequence};
      request.batch = stream::frame_batch({&value, 1}, 0);
      request.close = sequence + 1 == count;
      const auto reply = co_await nodes_.append(request);
      if (reply && (reply->status == stream::AppendStatus::appended ||
                    reply->status == stream::AppendStatus::duplicate)) {
        if (sequence == 0) ids_[name] = *cluster.view().names.find(name);
        history_.appended[name] = ++sequence;
        if (request.close) history_.closed.insert(name);
      }
      co_await pause(20);
    }
  }

  /// Deletes streams whose records are usually not uploaded yet.
  ports::Task<void> churn(std::string prefix) {
    for (int number = 0;; ++number) {
      const std::string name = fmt::format("{}-{}", prefix, number);
      co_await fill(name, 2);
      deleted_after_[name] = cluster.view().applied;
      for (bool is_gone = false; !is_gone;) {
        const auto removed = co_await nodes_.remove(name);
        is_gone = removed.has_value();
        co_await pause(20);
      }
    }
  }

  ports::Task<void> back_up(std::string location) {
    for (;;) {
      co_await pause(400);
      const auto done = co_await back_up_once(location);
      if (done) continue;
      const core::Errc code = done.error().code;
      EXPECT_TRUE(code == core::Errc::fenced || code == core::Errc::unavailable ||
                  code == core::Errc::unknown)
          << done.error().context;
      for (const char* reason : {"stopped or restarted", "not recovered yet"}) {
        if (done.error().context.find(reason) != std::string::npos) cluster.note(reason);
      }
    }
  }

  ports::Task<core::Result<void>> back_up_once(std::string location) {
    StreamNode& node = nodes_.any().process();
    const History before = history_;
    CO_TRY(const core::Index backup, co_await client_.begin(node, location));
    CO_TRY(PulledBackup pulled, co_await client_.pull_view(node, backup));
    co_await pause(1'500);  // Compaction and garbage collection go on meanwhile.
    for (const auto& one : pulled.view.objects) {
      const stream::ObjectRow* row = cluster.view().objects.find(one.key);
      if (row != nullptr && row->state == stream::ObjectState::doomed) cluster.note("held");
    }
    CO_TRY(pulled, co_await client_.pull_objects(node, pulled));
    check_streams(pulled, before);
    check_transactions(pulled, before);
    cluster.note("checked", std::to_string(raw(backup)));
    CO_TRY_VOID(co_await client_.end(node, backup));
    co_return core::Result<void>{};
  }

  void check_streams(const PulledBackup& pulled, const History& before) {
    for (const auto& [name, count] : before.appended) {
      const stream::StreamRow* row = pulled.view.find(ids_.at(name));
      if (row == nullptr) {
        const auto deleted = deleted_after_.find(name);
        ASSERT_TRUE(deleted != deleted_after_.end() && deleted->second < pulled.view.applied)
            << name;
        continue;
      }
      ASSERT_GE(row->end, count) << name;
      ASSERT_TRUE(row->ended || !before.closed.contains(name)) << name;
      const std::vector<std::string> values = pulled.values(name);
      ASSERT_EQ(values.size(), row->end) << name;
      for (std::size_t i = 0; i < values.size(); ++i) ASSERT_EQ(values[i], std::to_string(i));
      const stream::ProducerTable table = pulled.producers(name);
      ASSERT_NE(table.find("p", 0), nullptr) << name;
      ASSERT_EQ(table.find("p", 0)->sequence + 1, row->end) << name;
    }
  }

  /// Adds the values of committed transactions to `visible`.
  static std::map<std::int64_t, ProducerTrace> replay(const PulledBackup& pulled,
                                                      const std::string& name,
                                                      std::set<std::string>& visible) {
    std::map<std::int64_t, ProducerTrace> traces;
    for (const std::string_view batch : pulled.batches(name)) {
      const stream::BatchHeader header = stream::peek_batch(batch).value();
      ProducerTrace& trace = traces[header.producer];
      if (const auto marker = stream::read_marker(batch)) {
        if (marker->commits) visible.insert(trace.open.begin(), trace.open.end());
        trace = {};
        continue;
      }
      if (trace.open.empty()) trace.open_from = header.base;
      trace.sequence = static_cast<std::uint64_t>(header.first_sequence) + header.records - 1;
      auto reader = stream::RecordReader::open(batch).value();
      for (stream::Record record; reader.next(record);) trace.open.emplace_back(*record.value);
    }
    return traces;
  }

  /// Finds the values that a restored cluster shows once it has written the missing markers.
  void read_partition(const PulledBackup& pulled, std::int32_t partition,
                      std::set<std::string>& visible) {
    const std::string name = stream::partition_name(kTopic, partition);
    const auto traces = replay(pulled, name, visible);
    const stream::ProducerTable table = pulled.producers(name);
    ASSERT_EQ(table.size(), traces.size());
    for (const auto& [producer, trace] : traces) {
      const std::string key = stream::kafka_producer(producer);
      ASSERT_EQ(table.open_from(key), trace.open_from);
      if (trace.open.empty()) continue;
      ASSERT_EQ(table.find(key, 0)->sequence, trace.sequence);
      const auto id = static_cast<std::uint64_t>(producer);
      const stream::Participation part{*pulled.view.names.find(name), id};
      ASSERT_TRUE(pulled.view.participations.contains(part)) << "a transaction would never end";
      const bool commits =
          pulled.view.transactions.find(id)->state == stream::TransactionState::committing;
      if (commits) visible.insert(trace.open.begin(), trace.open.end());
      cluster.note(commits ? "cut in a commit" : "cut in a transaction");
    }
  }

  void check_transactions(const PulledBackup& pulled, const History& before) {
    std::set<std::string> first;
    std::set<std::string> second;
    read_partition(pulled, 0, first);
    read_partition(pulled, 1, second);
    ASSERT_EQ(first, second) << "half a transaction";
    for (const std::string& name : before.committed) ASSERT_TRUE(first.contains(name)) << name;
    for (const std::string& name : first) ASSERT_TRUE(may_commit_.contains(name)) << name;
  }

  SimWorld& world_ = cluster.world;
  Cluster& nodes_ = cluster.nodes();
  BackupClient client_{world_};
  History history_;
  // A creation that timed out can reach the command log after the deletion, and reuse the name.
  std::map<std::string, core::StreamId> ids_;
  std::set<std::string> may_commit_;
  std::map<std::string, core::Index> deleted_after_;  // The deletion is a later entry.
};

TEST(BackupSimTest, EveryBackupHasAllAcknowledgedRecordsAndWholeTransactions) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) {
    BackupRun run(seed);
    run.run();
    for (const auto& [what, times] : run.cluster.reached) counts[what] += times;
  };
  const std::uint64_t seeds = run_seeds(chosen_seeds(kBackupSeeds), reached, run_one);
  RecordProperty("backups", std::to_string(reached["checked"]));
  if (seeds < kSeedsToReachAll) return;
  EXPECT_GT(reached["checked"], 5 * seeds);
  for (const char* what : {"crash", "pause", "stop", "held", "cut in a commit",
                           "cut in a transaction", "stopped or restarted", "not recovered yet"}) {
    EXPECT_GT(reached[what], 0u) << what;
  }
}

}  // namespace
}  // namespace backup_sim_test
}  // namespace sim
