#include <map>
#include <set>

#include "tests/base/support/seeds.h"
#include "tests/streams/sim/kafka/transactions_world.h"

// Transactions of several producers, one of which is always about to die, and so is the node. Each
// transaction must be seen whole or not at all, and the answers that its producer got must hold.

namespace sim {
namespace {
namespace transaction_sim_test {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kSeeds = 10;
#else
constexpr std::uint64_t kSeeds = 60;
#endif
constexpr std::size_t kProducers = 3;
constexpr int kTransactions = 25;
const std::vector<std::string> kTopics{"t", "u"};

enum class Fate { unknown, committed, aborted };

struct Transaction {
  std::vector<std::pair<std::string, std::string>> records;  // Topic, and value.
  Fate fate = Fate::unknown;
};

class TransactionRun : public StreamNodeWorld {
 public:
  explicit TransactionRun(std::uint64_t seed) : random_(seed) {}
  ~TransactionRun() override {
    node.crash();
    front_.reset();
  }
  void TestBody() override {}

  void run() {
    open(true);
    while (!is_done()) {
      const auto life = milliseconds(200 + static_cast<int>(random_.below(3'000)));
      (void)world.run_until([this] { return is_done(); }, life);
      if (is_done()) break;
      node.crash();
      front_.reset();
      node.start();
      wait_until_up();
      open(false);
    }
    // The last ones that their producers left open end by themselves.
    ASSERT_TRUE(world.run_until([this] { return view().participations.empty(); }, seconds(60)));
    world.run_for(seconds(2));
    check();
  }

 private:
  bool is_done() const {
    return std::all_of(done_.begin(), done_.end(), [](int one) { return one >= kTransactions; });
  }

  void open(bool is_first) {
    front_ = std::make_unique<KafkaFront>(*node.engine(), 7);
    if (is_first) {
      for (const std::string& topic : kTopics) {
        kafka::CreateTopicsRequest request;
        request.topics.emplace_back().name = topic;
        (void)world.run(kNode, front_->service.topics.create_topics(std::move(request)));
      }
    }
    // Clients die with the node; what they know is here, and they begin anew.
    for (std::size_t i = 0; i < kProducers; ++i) world.spawn(kNode, produce(i));
    for (const std::string& topic : kTopics) world.spawn(kNode, consume(topic));
  }

  ports::Task<void> produce(std::size_t index) {
    while (done_[index] < kTransactions) {
      kafka::ProducerIdRequest request;
      request.transactional_id = std::to_string(index);
      request.timeout_ms = 2'000;
      const auto begun = co_await front_->transactions.begin(std::move(request));
      if (begun.error != ErrorCode::none) {
        co_await pause();
        continue;
      }
      const kafka::TransactionalProducer who{std::to_string(index), begun.id, begun.epoch};
      std::map<std::string, std::int32_t> sequences;
      bool goes_on = true;
      while (goes_on && done_[index] < kTransactions) {
        goes_on = co_await write_one(who, sequences);
        done_[index] += 1;
      }
    }
  }

  /// False: it went wrong, or its producer just stopped in the middle.
  ports::Task<bool> write_one(kafka::TransactionalProducer who,
                              std::map<std::string, std::int32_t>& sequences) {
    const auto transaction = std::make_shared<Transaction>();
    history_.push_back(transaction);
    kafka::AddPartitionsRequest joining{who, {{kTopics[0], {0}}, {kTopics[1], {0}}}};
    const auto joined = co_await front_->transactions.join(std::move(joining));
    if (joined.at(0).partitions.at(0).second != ErrorCode::none) co_return false;
    const std::uint64_t records = random_.below(6);
    for (std::uint64_t i = 0; i < records; ++i) {
      const std::string& topic = kTopics[random_.below(2)];
      const std::string value = std::to_string(next_value_++);
      transaction->records.emplace_back(topic, value);
      const std::string batch = transactional_batch(who, sequences[topic]++, value);
      const bool is_taken = co_await send(topic, batch);
      if (!is_taken) co_return false;
      if (random_.below(4) == 0) co_await pause();
    }
    if (random_.below(10) == 0) {
      // Its process stands still, and sends on when another one has taken its place.
      const std::string value = "late " + std::to_string(next_value_++);
      world.spawn(kNode, send_late(transactional_batch(who, sequences[kTopics[0]], value)));
      co_return false;
    }
    const bool commits = random_.below(3) > 0;
    kafka::EndTransactionRequest ending{who, commits};
    const ErrorCode ended = co_await front_->transactions.end(std::move(ending));
    if (ended != ErrorCode::none) co_return false;
    transaction->fate = commits ? Fate::committed : Fate::aborted;
    co_return true;
  }

  ports::Task<bool> send(std::string topic, std::string batch) {
    std::vector<drivers::ProducedBatch> batches{
        drivers::check_produced(std::move(topic), 0, batch, 9, 1u << 20)};
    const auto answer = co_await front_->service.writer.produce(std::move(batches));
    co_return answer.topics.at(0).partitions.at(0).error == ErrorCode::none;
  }

  ports::Task<void> pause() {
    co_await world.pass(milliseconds(static_cast<int>(random_.below(300))));
  }

  ports::Task<void> send_late(std::string batch) {
    co_await pause();
    (void)co_await send(kTopics[0], std::move(batch));
  }

  ports::Task<void> consume(std::string topic) {
    for (;;) {
      const auto answer =
          co_await front_->service.reader.fetch(fetch_of(topic, positions_[topic], true));
      const auto& partition = answer.topics.at(0).partitions.at(0);
      if (partition.error == ErrorCode::none) {
        for (const std::string& value : committed_in(partition, positions_[topic])) {
          EXPECT_TRUE(seen_.emplace(topic, value).second) << value << " came twice";
        }
      }
      co_await world.pass(milliseconds(10));
    }
  }

  void check() {
    std::size_t expected = 0;
    std::size_t committed = 0;
    for (const auto& transaction : history_) {
      std::size_t there = 0;
      for (const auto& record : transaction->records) there += seen_.count(record);
      const std::size_t all = transaction->records.size();
      const bool is_whole = there == all || there == 0;
      EXPECT_TRUE(is_whole) << there << " of " << all << " records of a transaction were seen";
      if (transaction->fate == Fate::committed) {
        EXPECT_EQ(there, all) << "it was committed";
        committed += 1;
      }
      if (transaction->fate == Fate::aborted) {
        EXPECT_EQ(there, 0u) << "it was aborted";
      }
      expected += there;
    }
    EXPECT_GT(committed, kProducers) << "hardly anything happened";
    EXPECT_EQ(seen_.size(), expected) << "something came behind the end of its transaction";
  }

  core::Random random_;
  std::unique_ptr<KafkaFront> front_;
  std::vector<int> done_ = std::vector<int>(kProducers);
  std::vector<std::shared_ptr<Transaction>> history_;
  std::uint64_t next_value_ = 0;
  std::map<std::string, std::int64_t> positions_;
  std::set<std::pair<std::string, std::string>> seen_;
};

TEST(TransactionSimTest, AnyTransactionIsSeenWholeOrNotAtAll) {
  Reached reached;
  run_seeds(chosen_seeds(kSeeds), reached,
            [](std::uint64_t seed, Reached&) { TransactionRun(seed).run(); });
}

}  // namespace transaction_sim_test
}  // namespace
}  // namespace sim
