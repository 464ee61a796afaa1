#include <string>

#include "tests/streams/sim/kafka/reload_world.h"

namespace sim {
namespace {
namespace outcome_reader_test {

/// Each record gets an object of its own, so store requests show how far a fetch reads ahead.
class OutcomeReaderTest : public ReloadWorld {
 protected:
  OutcomeReaderTest() {
    node.options().engine.compact_count = 1'000;
    node.options().engine.reads.readahead_bytes = 0;
    restart();
  }

  void transact(const std::string& producer, int records) {
    const kafka::TransactionalProducer who = begin(producer);
    run(front->transactions.join({who, {{"t", {0}}}}));
    for (int i = 0; i < records; ++i) {
      const std::string batch = transactional_batch(who, i, producer, true);
      run(front->service.writer.produce({drivers::check_produced("t", 0, batch, 9, 999)}));
      world.run_for(seconds(2));
    }
    EXPECT_EQ(run(front->transactions.end({who, true})), ErrorCode::none);
    wait_for_markers();
  }

  /// The store reads of a fetch that must return only `value`.
  std::uint64_t reads_for(std::int64_t offset, const std::string& value) {
    kafka::FetchRequest request = fetch_of("t", offset, true);
    request.topics[0].partitions[0].max_bytes = 1;
    const std::uint64_t before = store.counters().reads;
    const auto answer = run(front->service.reader.fetch(request));
    EXPECT_EQ(committed_in(answer.topics.at(0).partitions.at(0), offset), std::vector{value});
    return store.counters().reads - before;
  }
};

TEST_F(OutcomeReaderTest, AFetchReadsAheadInProportionToTheDistanceOfTheMarker) {
  transact("short", 1);
  transact("long", 20);
  restart();
  EXPECT_LT(reads_for(0, "short"), 8U);
  EXPECT_GT(reads_for(2, "long"), 15U);
}

}  // namespace outcome_reader_test
}  // namespace
}  // namespace sim
