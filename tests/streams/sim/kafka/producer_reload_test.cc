#include <fmt/format.h>

#include "tests/streams/sim/kafka/reload_world.h"

// A stream's producers and transactions are the same after a crash, whichever part of its history
// is in data objects and whichever is only in the WAL.

namespace sim {
namespace {

constexpr char kStream[] = "t/0";
constexpr milliseconds kExpiry = seconds(2);

class ProducerHistoryTest : public ReloadWorld, public testing::WithParamInterface<int> {
 protected:
  struct KafkaProducer {
    kafka::TransactionalProducer who;
    std::int32_t sequence = 0;
  };

  ProducerHistoryTest() { node.options().engine.producer_expiry = kExpiry; }

  stream::ProducerTable table() {
    return run(node.engine()->transactions().producers_of(kStream)).value();
  }
  static core::WallMs since(const stream::ProducerTable& known) {
    return known.newest_ms() - kExpiry.count();
  }

  void append_over_http() {
    stream::AppendRequest wanted = request(kStream, "x");
    wanted.content_type = view().find(kStream)->config.content_type;
    if (chance.chance(40)) {
      const std::string id = "h" + std::to_string(chance.below(3));
      const stream::ProducerTable known = table();
      const stream::ProducerState* state = known.find(id, since(known));
      wanted.producer = state == nullptr || chance.chance(10)
                            ? stream::ProducerClaim{id, ++numbers, 0}
                            : stream::ProducerClaim{id, state->epoch, state->sequence + 1};
    }
    if (chance.chance(3)) wanted.stream_seq = fmt::format("{:06}", ++numbers);
    ASSERT_EQ(append(wanted).value().status, AppendStatus::appended);
  }

  void produce(KafkaProducer& producer) {
    ASSERT_EQ(
        run(front->transactions.join({producer.who, {{"t", {0}}}})).at(0).partitions.at(0).second,
        ErrorCode::none);
    const std::string batch = transactional_batch(producer.who, producer.sequence++, "x");
    const auto answer =
        run(front->service.writer.produce({drivers::check_produced("t", 0, batch, 9, 1u << 20)}));
    ASSERT_EQ(answer.topics.at(0).partitions.at(0).error, ErrorCode::none);
  }

  void step() {
    KafkaProducer& producer = producers[chance.below(producers.size())];
    const std::uint64_t kind = chance.below(10);
    if (kind < 5) {
      append_over_http();
    } else if (kind < 8) {
      produce(producer);
    } else if (kind < 9) {
      (void)run(front->transactions.end({producer.who, chance.chance(50)}));
    } else if (chance.chance(30)) {
      producer = {begin(producer.who.transactional_id)};
    }
    wait_for_markers();
    world.run_for(milliseconds(chance.below(800)));
  }

  /// Everything that decides the next append and the last stable offset.
  std::string describe() {
    const stream::ProducerTable known = table();
    std::string text = fmt::format("stable {} seq {}\n",
                                   run(node.engine()->transactions().decided_end(kStream)).value(),
                                   known.stream_seq().value_or("none"));
    known.for_each([&](const std::string& id, const stream::ProducerState& state) {
      const bool is_expired = known.find(id, since(known)) == nullptr;
      if (is_expired && state.open_from == stream::kNoTransaction) return;
      text += fmt::format("{} {} {} {} {} {}\n", id, state.epoch, state.sequence, state.at_ms,
                          state.open_from, is_expired);
    });
    for (const auto& one : run(front->transactions.describe({{"p", "q"}}))) {
      text += fmt::format("{} {} {} {} {}\n", one.producer.id, one.producer.epoch, one.state,
                          one.began_ms, one.topics.size());
    }
    return text;
  }

  core::Random chance{static_cast<std::uint64_t>(GetParam())};
  std::vector<KafkaProducer> producers{{begin("p")}, {begin("q")}};
  std::uint64_t numbers = 0;
};

TEST_P(ProducerHistoryTest, ProducersAndTransactionsAreTheSameAfterACrash) {
  restart();  // With the short expiry.
  for (int life = 0; life < 15; ++life) {
    for (std::uint64_t i = chance.below(10) + 1; i > 0; --i) ASSERT_NO_FATAL_FAILURE(step());
    const std::string before = describe();
    node.options().engine.upload_interval = milliseconds(100 + chance.below(5'000));
    restart();
    ASSERT_EQ(describe(), before) << "restart " << life;
  }
  EXPECT_GT(view().find(kStream)->end, 0u) << "nothing was uploaded";
}

INSTANTIATE_TEST_SUITE_P(Seeds, ProducerHistoryTest, testing::Range(1, 9));

}  // namespace
}  // namespace sim
