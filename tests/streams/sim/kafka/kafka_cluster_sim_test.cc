#include <fmt/format.h>

#include <set>

#include "sim/base/draw.h"
#include "streams/model/features.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/kafka/kafka_clients.h"

// Exactly once, while nodes fail and requests come late (P24, P25). Members of one group count: a
// transaction writes the group's position in a partition to all partitions, and moves it on by one.
// So each must have each number once, and in order. The one member of another group is never to
// notice anything.

namespace sim {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kKafkaSeeds = 5;
constexpr std::uint64_t kRecoverySeeds = 10;
#else
constexpr std::uint64_t kKafkaSeeds = 50;
constexpr std::uint64_t kRecoverySeeds = 25;
#endif
constexpr std::uint64_t kKafkaSeedsToReachAll = 50;
// The recovery test runs only a fifth of its seeds, which keeps the long run within its time limit.
constexpr std::uint64_t kRecoveryDivisor = 5;
constexpr int kCounters = 3;
constexpr char kCounting[] = "counting";

class KafkaClusterRun {
 public:
  KafkaClusterRun(std::uint64_t seed, bool has_disasters)
      : cluster(
            seed, has_disasters,
            starting_stream_level(seed, has_disasters ? stream::feature::kLogArchive.level : 0)) {}

  void run() {
    ASSERT_EQ(world_.run(kClient, create_topic(cluster)), ErrorCode::none);
    world_.run_for(seconds(1));
    for (int i = 0; i < kCounters; ++i) world_.spawn(kClient, count(std::to_string(i)));
    world_.spawn(kClient, stay());
    for (std::int32_t i = 0; i < kPartitions; ++i) {
      world_.spawn(kClient, follow_partition(cluster, i, seen_[i]));
    }
    world_.run_for(seconds(1));
    cluster.suffer(seconds(25));
    if (::testing::Test::HasFailure()) return;
    is_ending_ = true;
    ASSERT_TRUE(world_.run_until([this] { return working_ == 0; }, seconds(60))) << "clients hang";
    ASSERT_TRUE(
        world_.run_until([this] { return cluster.view().participations.empty(); }, seconds(60)));
    world_.run_for(seconds(10));
    world_.spawn(kClient, ask_positions());
    ASSERT_TRUE(world_.run_until([this] { return positions_.size() == kPartitions; }, seconds(60)))
        << "a position waits for a transaction, and there is none";
    for (const auto& [partition, values] : seen_) check(values);
  }

  KafkaCluster cluster;

 private:
  struct Transaction {
    std::int32_t partition = 0;
    std::int64_t number = 0;
    std::optional<bool> is_committed = false;  // None: that was asked for, and not granted.
  };

  ports::Task<void> count(std::string name) {
    SimMember member(cluster, kCounting, seconds(6));
    SimProducer producer(cluster, name);
    while (!is_ending_) {
      const std::vector<std::int32_t> share = co_await member.join();
      bool goes_on = false;
      while (!is_ending_ && !world_.random().chance(2)) {
        co_await world_.pass(draw_time(world_.random(), milliseconds(1), milliseconds(100)));
        const ErrorCode beaten = co_await member.beat();
        if (beaten != ErrorCode::none) break;
        if (share.empty()) continue;
        if (!goes_on || producer.has_strays()) {
          const ErrorCode begun = co_await producer.begin();
          EXPECT_EQ(begun, ErrorCode::none);
        }
        const std::int32_t partition = share[world_.random().below(share.size())];
        const ErrorCode error = co_await count_one(member, producer, partition);
        goes_on = error == ErrorCode::none;
        EXPECT_TRUE(goes_on || producer.is_fenced())
            << "at " << world_.now().count() << " us " << name << " hears " << name_of(error);
      }
    }
    working_ -= 1;
  }

  ports::Task<ErrorCode> count_one(SimMember& member, SimProducer& producer,
                                   std::int32_t partition) {
    const std::int64_t number = co_await member.position(partition);
    const std::string name = std::to_string(history_.size());
    Transaction& transaction = history_[name] = Transaction{partition, number};
    cluster.note("begun", fmt::format("{}: {} in {}", name, number, partition));
    for (std::int32_t to = 0; to < kPartitions; ++to) {
      const ErrorCode sent = co_await producer.send(to, name);
      if (sent != ErrorCode::none) co_return sent;
    }
    const ErrorCode moved =
        co_await producer.send_position(member.commit_of(partition, number + 1));
    const bool is_left_behind =
        moved == ErrorCode::illegal_generation || moved == ErrorCode::unknown_member_id;
    if (moved != ErrorCode::none && !is_left_behind) co_return moved;
    const bool commits = !is_left_behind && world_.random().chance(75);
    if (commits) transaction.is_committed.reset();
    const ErrorCode ended = co_await producer.end(commits);
    if (ended != ErrorCode::none) co_return ended;
    transaction.is_committed = commits;
    cluster.note(commits ? "committed" : "aborted", name);
    if (commits && cluster.disasters() != nullptr) cluster.disasters()->provoke();
    co_return ended;
  }

  ports::Task<void> stay() {
    SimMember member(cluster, "staying", seconds(45));
    if (world_.random().chance(50)) (void)co_await member.join();
    std::set<std::int64_t> strays;  // Commits that may come once more.
    for (std::int64_t offset = 1; !is_ending_; ++offset) {
      const ErrorCode beaten = co_await member.beat();
      EXPECT_EQ(beaten, ErrorCode::none) << "no failover is a reason to join again";
      const ErrorCode committed = co_await member.commit(0, offset);
      EXPECT_EQ(committed, ErrorCode::none);
      if (member.take_strays()) strays.insert(offset);
      co_await world_.pass(milliseconds(100));
      const std::int64_t told = co_await member.position(0);
      EXPECT_TRUE(told == offset || strays.contains(told))
          << "at " << world_.now().count() << " us it went back from " << offset << " to " << told;
    }
    working_ -= 1;
  }

  ports::Task<void> ask_positions() {
    SimMember nobody(cluster, kCounting, seconds(6));
    for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
      const std::int64_t position = co_await nobody.position(partition);
      positions_.push_back(position);
    }
  }

  void check(const std::vector<std::string>& values) {
    const std::set<std::string> shown(values.begin(), values.end());
    for (const auto& [name, transaction] : history_) {
      if (!transaction.is_committed) continue;
      ASSERT_EQ(shown.contains(name), *transaction.is_committed) << "transaction " << name;
    }
    std::vector<std::int64_t> counted(kPartitions);
    for (const std::string& name : values) {
      const Transaction& transaction = history_.at(name);
      ASSERT_EQ(transaction.number, counted[static_cast<std::size_t>(transaction.partition)]++)
          << "transaction " << name;
    }
    EXPECT_EQ(counted, positions_);
  }

  SimWorld& world_ = cluster.world;
  bool is_ending_ = false;
  int working_ = kCounters + 1;
  std::map<std::string, Transaction> history_;  // By the value of their records.
  std::map<std::int32_t, std::vector<std::string>> seen_;
  std::vector<std::int64_t> positions_;
};

template <bool kHasDisasters>
void run_kafka_seed(std::uint64_t seed, Reached& reached) {
  KafkaClusterRun run(seed, kHasDisasters);
  run.run();
  for (const auto& [what, times] : run.cluster.reached) reached[what] += times;
}

TEST(KafkaClusterSimTest, AnyGroupCountsExactlyOnceWhateverBefallsTheNodes) {
  Reached reached;
  const std::uint64_t seeds = run_seeds(chosen_seeds(kKafkaSeeds), reached, run_kafka_seed<false>);
  if (seeds < kKafkaSeedsToReachAll) return;
  EXPECT_GT(reached["committed"], 20 * seeds) << "hardly anything happened";
  for (const char* what :
       {"aborted", "a late request", "crash", "pause", "stop", "hung WAL", "cut log",
        "stand-in leader", "PRODUCER_FENCED", "UNKNOWN_MEMBER_ID", "upgrade"}) {
    EXPECT_GT(reached[what], 0u) << what;
  }
}

TEST(KafkaRecoverySimTest, TransactionsAndOffsetsSurviveTheLossOfTheDatabase) {  // P26, P27
  Reached reached;
  const std::uint64_t seeds =
      run_seeds(chosen_seeds(kRecoverySeeds, kRecoveryDivisor), reached, run_kafka_seed<true>);
  if (seeds < 5) return;
  EXPECT_GT(reached["committed"], 20 * seeds) << "hardly anything happened";
  for (const char* what : {"aborted", "database dropped", "database rolled back", "recovery killed",
                           "repeated recovery", "old primary writes after the recovery",
                           "loss right after an acknowledgement", "last entry from a WAL"}) {
    EXPECT_GT(reached[what], 0u) << what;
  }
}

}  // namespace
}  // namespace sim
