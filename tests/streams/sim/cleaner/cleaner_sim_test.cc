#include <fmt/format.h>

#include <map>

#include "sim/base/draw.h"
#include "streams/model/features.h"
#include "streams/model/record/pack_batch.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/cleaner/partition_client.h"

// Two compacted topics and their forks are written, read, trimmed and backed up, while the nodes
// suffer faults. Every read is checked against the uncompacted history.

namespace sim {
namespace {
namespace cleaner_sim_test {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kSeeds = 5;
#else
constexpr std::uint64_t kSeeds = 20;
#endif
constexpr std::uint64_t kSeedsThatReachAll = 20;
constexpr std::size_t kMaxForks = 4;

using ClientPtr = std::shared_ptr<PartitionClient>;

void draw_cleaner(core::Random& random, drivers::EngineOptions& engine) {
  if (random.chance(50)) engine.cleaner.memory_bytes = std::size_t{2'048} << random.below(3);
  if (random.chance(30)) engine.cleaner.bytes_per_s = 200'000;
  if (random.chance(30)) engine.compact_count = 1'000;  // No merge erases removed values.
}

class CleanerRun {
 public:
  explicit CleanerRun(std::uint64_t seed)
      : cluster_(seed, draw_cleaner,
                 starting_stream_level(seed, stream::feature::kKeyCompaction.level)),
        keys_(3 + random().below(80)) {
    cluster_.worker().max_delay = milliseconds(random().chance(50) ? 2 : 30);
  }
  ~CleanerRun() { cluster_.world().kill(kClient); }

  void run(Reached& reached) {
    add_topic("a", draw_settings());
    add_topic("b", draw_settings());
    plain_ = std::make_shared<PartitionClient>(cluster_, "plain", stream::TopicSettings());
    cluster_.run(plain_->create());
    for (const ClientPtr& topic : topics_) start(topic, true);
    spawn(back_up());
    spawn(write_plain());
    cluster_.kafka().suffer(seconds(15));
    is_stopping_ = true;
    ASSERT_TRUE(cluster_.world().run_until([this] { return running_ == 0; }, seconds(120)));
    if (!testing::Test::HasFailure()) check_the_end();
    for (const auto& [event, count] : cluster_.kafka().reached) reached[event] += count;
    reached["a merge"] += cluster_.merges();
    reached["a pass"] += cluster_.passes();
  }

 private:
  core::Random& random() { return cluster_.world().random(); }
  ports::Task<void> pause(core::Time longest) {
    return cluster_.world().pass(draw_time(random(), milliseconds(1), longest));
  }
  bool goes_on() const { return !is_stopping_ && !testing::Test::HasFailure(); }

  stream::TopicSettings draw_settings() {
    return {{"cleanup.policy", "compact"},
            {"delete.retention.ms", random().chance(25) ? "0" : "1500"},
            {"min.compaction.lag.ms", random().chance(75) ? "0" : "1000"},
            {"min.cleanable.dirty.ratio", random().chance(50) ? "0.01" : "0.3"},
            {"segment.ms", "100"}};
  }

  void add_topic(const std::string& topic, const stream::TopicSettings& settings) {
    topics_.push_back(std::make_shared<PartitionClient>(cluster_, topic, settings));
    cluster_.run(topics_.back()->create());
  }

  void spawn(ports::Task<void> task) {
    running_ += 1;
    cluster_.world().spawn(kClient, count_until_done(std::move(task)));
  }
  ports::Task<void> count_until_done(ports::Task<void> task) {
    co_await std::move(task);
    running_ -= 1;
  }

  void start(const ClientPtr& client, bool is_parent) {
    spawn(write(client, is_parent));
    spawn(read(client));
  }

  ports::Task<void> write(ClientPtr client, bool is_parent) {
    while (goes_on()) {
      const core::NodeId owner = cluster_.row(client->name()).owner.node;
      co_await pause(milliseconds(random().chance(4) ? 2'000 : 80));
      co_await write_once(client, is_parent);
      if (cluster_.row(client->name()).owner.node != owner) cluster_.kafka().note("a new owner");
      if (is_parent && random().chance(4)) co_await fork(client);
    }
    for (std::size_t i = 0; i < PartitionClient::kTransactional; ++i) {
      co_await client->end_transaction(i, random().chance(50));
    }
  }

  ports::Task<bool> write_once(const ClientPtr& client, bool has_transactions) {
    const std::size_t first = has_transactions ? 0 : PartitionClient::kTransactional;
    const std::size_t producer = first + random().below(PartitionClient::kProducers - first);
    if (client->is_open(producer) && random().chance(60)) {
      return client->end_transaction(producer, random().chance(60));
    }
    // The last producer writes rarely, so that its last batch is often removed before a retry.
    const bool is_last = producer + 1 == PartitionClient::kProducers;
    if (producer >= PartitionClient::kTransactional && random().chance(is_last ? 90 : 10)) {
      return client->resend(producer);
    }
    if (random().chance(5)) return client->append_keyless();
    if (random().chance(2)) return cluster_.request_compaction(client->name());
    if (random().chance(1)) return client->trim(draw_offset(*client, 3));
    const auto codec = static_cast<int>(random().below(stream::kZstdCodec + 1));
    return client->send(producer, tests::KeyedHistory::draw(random(), 1 + random().below(8), keys_),
                        random().chance(50) ? codec : stream::kNoCodec);
  }

  /// A readable offset in the first `1 / part` of the stable records.
  core::Offset draw_offset(const PartitionClient& client, core::Offset part = 1) {
    const core::Offset count = std::max(client.stable_end(), client.start()) - client.start();
    return client.start() + random().below(count / part + 1);
  }

  ports::Task<void> fork(ClientPtr parent) {
    core::Offset offset = random().chance(50) ? parent->history().end() : draw_offset(*parent);
    // Many offsets are inside a transaction, and such a fork gets no client.
    if (random().chance(50))
      offset = std::max(parent->history().stable_end(offset), parent->start());
    const std::string topic = fmt::format("fork{}", next_fork_++);
    const bool may_write = parent->history().stable_end(offset) == offset;
    if (may_write && forks_.size() < kMaxForks && random().chance(50)) {
      const ClientPtr child = co_await parent->fork(topic, offset);
      forks_.push_back(child);
      start(child, false);
    } else {
      co_await parent->create_fork(topic, offset);
      spawn(remove_later(parent, topic));
    }
  }

  ports::Task<void> remove_later(ClientPtr parent, std::string name) {
    co_await pause(seconds(4));
    co_await parent->remove(name);
  }

  ports::Task<void> read(ClientPtr client) {
    while (goes_on()) {
      const core::Offset from = random().chance(70) ? client->start() : draw_offset(*client);
      co_await client->read(from, random().chance(50));
      co_await pause(milliseconds(800));
    }
  }

  /// Keeps the objects alive that the compacted topics share with it.
  ports::Task<void> write_plain() {
    while (goes_on()) {
      co_await plain_->append_keyless();
      co_await pause(milliseconds(300));
    }
  }

  ports::Task<void> back_up() {
    while (goes_on()) {
      co_await pause(seconds(6));
      const std::optional<PulledBackup> backup = co_await cluster_.back_up();
      if (!backup) continue;
      for (const ClientPtr& topic : topics_) topic->check_backup(*backup);
    }
  }

  void check_the_end() {
    std::vector<ClientPtr> all = topics_;
    all.insert(all.end(), forks_.begin(), forks_.end());
    for (int round = 0; round < 2; ++round) {  // Tombstones expire between the two rounds.
      cluster_.world().run_for(seconds(2));
      for (const ClientPtr& client : all) cluster_.compact(client->name());
    }
    std::set<std::string> removed;
    for (const ClientPtr& client : all) {
      const tests::CommittedRead read = cluster_.run(client->read(client->start(), false));
      EXPECT_EQ(read.end, client->history().end());
      EXPECT_EQ(cluster_.run(client->read(client->start(), true)).records, read.records);
      const core::Offset floor =
          stream::fork_floor(cluster_.kafka().view(), cluster_.id_of(client->name()));
      EXPECT_EQ(client->history().check_compacted(read, floor), "");
      cluster_.run(client->check_times(read));
      removed.merge(client->removed_values(read));
      note_removals(*client, read);
    }
    EXPECT_TRUE(cluster_.erases(removed));
    EXPECT_EQ(cluster_.run(plain_->read(0, true)).records.size(), plain_->history().end());
  }

  void note_removals(const PartitionClient& client, const tests::CommittedRead& read) {
    const bool is_fork = cluster_.row(client.name()).fork.has_value();
    for (const tests::KeyedRecord* record : client.history().removed(read)) {
      cluster_.kafka().reached[record->value ? "a removed value" : "a removed tombstone"] += 1;
      cluster_.kafka().reached["a removal in a fork"] += is_fork ? 1 : 0;
    }
  }

  CleanerCluster cluster_;
  std::size_t keys_;
  std::vector<ClientPtr> topics_;
  std::vector<ClientPtr> forks_;
  ClientPtr plain_;
  std::uint64_t next_fork_ = 0;
  int running_ = 0;
  bool is_stopping_ = false;
};

TEST(CleanerSimTest, EveryReadGivesTheValuesOfTheUncompactedHistory) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) { CleanerRun(seed).run(counts); };
  const std::uint64_t count = run_seeds(chosen_seeds(kSeeds), reached, run_one);
  if (count < kSeedsThatReachAll) return;
  for (const char* event : {"a pass",
                            "a new owner",
                            "a merge",
                            "a removed value",
                            "a removed tombstone",
                            "a removal in a fork",
                            "a commit",
                            "an abort",
                            "a retry of a removed batch",
                            "a trim",
                            "a fork in a gap",
                            "a deleted fork",
                            "a compacted backup",
                            "a read during a pass",
                            "a changed ETag",
                            "crash",
                            "pause",
                            "stop",
                            "cut log",
                            "upgrade"}) {
    EXPECT_GT(reached[event], 0U) << "no seed had: " << event;
  }
}

}  // namespace cleaner_sim_test
}  // namespace
}  // namespace sim
