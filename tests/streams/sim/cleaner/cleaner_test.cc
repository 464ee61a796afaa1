#include "tests/streams/sim/cleaner/partition_client.h"

// Scripted histories of one compacted topic, which is cleaned only on request.

namespace sim {
namespace {
namespace cleaner_test {

constexpr std::size_t kIdempotent = PartitionClient::kTransactional;
constexpr core::Time kUploadTime = milliseconds(250);
constexpr core::Time kRetention = seconds(5);

/// A cluster without merges, and its topic.
class Topic {
 public:
  explicit Topic(std::size_t memory_bytes = 1U << 20)
      : cluster(1, [memory_bytes](core::Random&, drivers::EngineOptions& engine) {
          engine.cleaner.memory_bytes = memory_bytes;
          engine.upload_interval = engine.sweep_interval = milliseconds(100);
          engine.upload_bytes = 1U << 20;
          engine.object_bytes = 1U << 20;
          engine.compact_count = 1'000;
        }) {
    cluster.run(client.create());
  }
  ~Topic() { cluster.world().kill(kClient); }

  /// An empty value stands for a tombstone.
  void put(const std::string& key, const std::string& value, std::size_t producer = kIdempotent) {
    put(client, key, value, producer);
  }
  void put(PartitionClient& to, const std::string& key, const std::string& value,
           std::size_t producer = kIdempotent) {
    tests::KeyedRecord record{.key = key};
    if (!value.empty()) record.value = value;
    cluster.run(to.send(producer, {record}, 0));
  }

  /// Writes `extents` data objects with records of all codecs and of both transaction outcomes.
  void fill(int extents, std::size_t keys) {
    core::Random random(7);
    for (int i = 0; i < extents; ++i) {
      for (const std::size_t producer : {kIdempotent, std::size_t{0}}) {
        cluster.run(client.send(producer, tests::KeyedHistory::draw(random, 12, keys), i % 5));
      }
      cluster.run(client.end_transaction(0, i % 2 == 0));
      cluster.world().run_for(kUploadTime);
    }
  }

  void compact() { cluster.compact(client.name()); }
  /// Compacts, and compacts again when the tombstones have expired.
  void compact_fully(PartitionClient& partition) {
    cluster.compact(partition.name());
    cluster.world().run_for(kRetention);
    cluster.compact(partition.name());
  }

  /// Reads with both protocols, which checks the records.
  tests::CommittedRead read(PartitionClient& from) {
    const auto revision = [&] { return stream::cleaner_row(cluster.row(from.name())).revision; };
    for (;;) {
      const auto before = revision();
      tests::CommittedRead fetched = cluster.run(from.read(from.start(), false));
      const tests::CommittedRead by_http = cluster.run(from.read(from.start(), true));
      if (revision() != before) continue;  // A new owner compacts while the old one's job waits.
      EXPECT_EQ(by_http.records, fetched.records);
      return fetched;
    }
  }
  std::vector<core::Offset> offsets(PartitionClient& from) {
    std::vector<core::Offset> all;
    for (const tests::KeyedRecord& record : read(from).records) all.push_back(record.offset);
    return all;
  }
  std::vector<core::Offset> offsets() { return offsets(client); }

  void expect_compacted(core::Offset floor = 0) {
    const tests::CommittedRead all = read(client);
    EXPECT_EQ(client.history().check_compacted(all, floor), "");
    EXPECT_TRUE(cluster.erases(client.removed_values(all)));
  }

  /// Kills the owner, and waits until another node has taken the partition over.
  void take_over() {
    StreamNode& owner = cluster.owner_of(client.name());
    cluster.world().pause(owner.id());  // So that it is not restarted before the takeover.
    EXPECT_TRUE(cluster.world().run_until(
        [&] { return &cluster.owner_of(client.name()) != &owner; }, seconds(30)));
    owner.crash();
  }

  CleanerCluster cluster;
  PartitionClient client{
      cluster, "t", {{"cleanup.policy", "compact"}, {"delete.retention.ms", "5000"}}};
};

using Offsets = std::vector<core::Offset>;

/// For each of the worker's jobs in a compaction, calls `interfere` while that job waits. The call
/// must end with `resume`, which lets the compaction finish.
using Interference = std::function<void(Topic& topic, const std::function<void()>& resume)>;
void at_every_job(const Interference& interfere) {
  std::uint64_t job = 1;
  for (; !testing::Test::HasFailure(); ++job) {
    SCOPED_TRACE("job " + std::to_string(job));
    Topic topic(2'048);  // Each extent gets a commit of its own.
    topic.fill(3, 10);
    CleanerCluster& cluster = topic.cluster;
    const auto is_done = [&] { return !cluster.is_requested(topic.client.name()); };
    cluster.worker().held_job = job;
    cluster.run(cluster.request_compaction(topic.client.name()));
    ASSERT_TRUE(cluster.world().run_until(
        [&] { return cluster.worker().jobs() == job || is_done(); }, seconds(30)));
    if (is_done()) break;
    interfere(topic, [&] {
      cluster.worker().held_job = 0;
      EXPECT_TRUE(cluster.world().run_until(is_done, seconds(30)));
    });
  }
  EXPECT_GT(job, 8U) << "the compaction has too few steps";
}

TEST(CleanerTest, ATakeoverAtAnyStepLosesNothing) {
  at_every_job([](Topic& topic, const std::function<void()>& resume) {
    topic.take_over();
    topic.read(topic.client);
    resume();
    topic.compact_fully(topic.client);
    topic.expect_compacted();
  });
}

TEST(CleanerTest, AFormerOwnerThatContinuesItsPassAfterATransferChangesNothing) {
  at_every_job([](Topic& topic, const std::function<void()>& resume) {
    CleanerCluster& cluster = topic.cluster;
    StreamNode& owner = cluster.owner_of("t/0");
    const core::NodeId other{owner.id() == kNode ? 2U : 1U};
    ASSERT_EQ(cluster.run(owner.transfer("t/0", other)), true);
    ASSERT_TRUE(
        cluster.world().run_until([&] { return !cluster.is_requested("t/0"); }, seconds(30)));
    EXPECT_EQ(cluster.owner_of("t/0").id(), other);
    const Offsets before = topic.offsets();
    resume();
    cluster.world().run_for(seconds(1));
    EXPECT_EQ(topic.offsets(), before);
  });
}

TEST(CleanerTest, AForkThatIsCreatedAtAnyStepKeepsItsRecords) {
  std::set<std::size_t> sizes;
  at_every_job([&sizes](Topic& topic, const std::function<void()>& resume) {
    const auto fork = topic.cluster.run(topic.client.fork("f", topic.client.history().end()));
    resume();
    sizes.insert(topic.read(*fork).records.size());
    topic.read(topic.client);
  });
  EXPECT_GE(sizes.size(), 2U) << "no fork was created between two commits of a pass";
}

TEST(CleanerTest, AForkThatIsDeletedAtAnyStepOrATrimRestoresNoValue) {
  at_every_job([](Topic& topic, const std::function<void()>& resume) {
    topic.cluster.run(topic.client.create_fork("f", 40));
    topic.cluster.run(topic.client.trim(30));
    topic.cluster.run(topic.client.remove("f"));
    resume();
    topic.compact_fully(topic.client);
    topic.expect_compacted();
  });
}

TEST(CleanerTest, OneRequestMakesAsManyPassesAsItsMemoryNeeds) {
  Topic topic(1'024);
  topic.fill(10, 100);
  topic.compact();
  EXPECT_GE(topic.cluster.passes(), 5U);
  topic.cluster.world().run_for(kRetention);
  topic.compact();
  topic.expect_compacted();
  topic.cluster.run(topic.client.check_times(topic.read(topic.client)));
}

TEST(CleanerTest, ATombstoneExpiresWithoutARequestOrANewRecord) {
  Topic topic;
  topic.put("a", "1");
  topic.put("a", "");
  topic.put("b", "1");
  topic.compact();
  topic.cluster.world().run_for(kRetention - seconds(1));
  EXPECT_EQ(topic.offsets(), (Offsets{1, 2}));
  topic.cluster.world().run_for(seconds(3));
  EXPECT_EQ(topic.offsets(), Offsets{2});
}

TEST(CleanerTest, AnOpenTransactionSupersedesNothingUntilItCommits) {
  Topic topic;
  topic.put("a", "1");
  topic.put("b", "1");
  topic.put("a", "2", 0);
  topic.put("b", "2", 1);
  topic.compact();
  EXPECT_EQ(topic.offsets(), (Offsets{0, 1}));
  topic.cluster.run(topic.client.end_transaction(0, false));
  topic.cluster.run(topic.client.end_transaction(1, true));
  topic.put("c", "1");
  topic.compact_fully(topic.client);
  EXPECT_EQ(topic.offsets(), (Offsets{0, 3, 6}));
  topic.expect_compacted();
}

TEST(CleanerTest, AnInheritedAbortedRecordKeepsItsMarker) {
  Topic topic;
  topic.put("a", "aborted", 0);
  topic.cluster.run(topic.client.create_fork("f", 1));
  topic.cluster.run(topic.client.end_transaction(0, false));
  topic.put("b", "committed", 0);
  topic.cluster.run(topic.client.end_transaction(0, true));
  topic.put("c", "1");
  topic.compact_fully(topic.client);
  EXPECT_EQ(topic.offsets(), (Offsets{2, 4}));
}

TEST(CleanerTest, ATombstoneStaysWhileAForkOrItsParentHoldsTheKey) {
  Topic topic;
  topic.put("a", "1");
  const auto fork = topic.cluster.run(topic.client.fork("f", 1));
  for (PartitionClient* client : {&topic.client, fork.get()}) {
    topic.put(*client, "a", "");
    topic.put(*client, "b", "");
    topic.put(*client, "c", "1");
    topic.compact_fully(*client);
    EXPECT_EQ(topic.offsets(*client), (Offsets{0, 1, 3}));
  }
  topic.cluster.run(topic.client.remove(fork->name()));
  topic.compact();
  EXPECT_EQ(topic.offsets(), (Offsets{1, 3}));
  topic.compact_fully(topic.client);
  EXPECT_EQ(topic.offsets(), Offsets{3});
}

TEST(CleanerTest, ANewOwnerRecognizesTheRetryOfARemovedBatch) {
  Topic topic;
  topic.put("a", "old", kIdempotent);
  topic.put("a", "new", kIdempotent + 1);
  topic.compact();
  topic.take_over();
  topic.cluster.run(topic.client.resend(kIdempotent));
  EXPECT_EQ(topic.cluster.kafka().reached["a retry of a removed batch"], 1U);
  topic.put("b", "next", kIdempotent);
  EXPECT_EQ(topic.offsets(), (Offsets{1, 2}));
}

TEST(CleanerTest, CompactionChangesTheETagOfARange) {
  Topic topic;
  topic.put("a", "1");
  topic.put("a", "2");
  for (int i = 0; i < 5; ++i) topic.read(topic.client);
  topic.compact();
  for (int i = 0; i < 5; ++i) EXPECT_EQ(topic.offsets(), Offsets{1});
  EXPECT_GT(topic.cluster.kafka().reached["a changed ETag"], 0U);
}

TEST(CleanerTest, ARemovedValueLeavesAnObjectThatAnotherStreamStillUses) {
  Topic topic;
  CleanerCluster& cluster = topic.cluster;
  PartitionClient plain(cluster, "plain", {});
  cluster.run(plain.create());
  (void)cluster.run(cluster.owner_of("plain/0").transfer("plain/0", cluster.owner_of("t/0").id()));
  cluster.world().run_for(seconds(1));
  topic.put(plain, "large", std::string(100'000, 'x'));
  topic.put("a", "secret");
  topic.put("a", "");
  cluster.world().run_for(kUploadTime);
  ASSERT_EQ(cluster.row("t/0").extents.at(0).object, cluster.row("plain/0").extents.at(0).object);
  const std::set<std::string> secret{*topic.client.history().entries().at(0).record.value};
  ASSERT_NE(cluster.object_with(secret), "");
  topic.compact();
  EXPECT_TRUE(cluster.erases(secret));
  EXPECT_EQ(topic.offsets(plain), Offsets{0});
}

}  // namespace cleaner_test
}  // namespace
}  // namespace sim
