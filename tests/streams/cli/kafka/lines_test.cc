#include <gtest/gtest.h>

#include "streams/cli/kafka/kafka_client.h"
#include "streams/cli/kafka/produce_input.h"
#include "streams/cli/kafka/record_printer.h"

namespace app {
namespace {

using ProduceBatches = std::vector<ProduceBatch>;

TEST(ProduceInputTest, LinesAtHandTravelTogetherAndPartitionsTakeTurns) {
  ProduceInput input({.partitions = 2});
  EXPECT_EQ(input.feed("a\nb\nc"), (ProduceBatches{{0, {{"", "a"}, {"", "b"}}}}));
  EXPECT_EQ(input.feed("\n"), (ProduceBatches{{1, {{"", "c"}}}}));
  EXPECT_EQ(input.feed("d"), ProduceBatches());
  EXPECT_EQ(input.finish(), (ProduceBatches{{0, {{"", "d"}}}}));
}

TEST(ProduceInputTest, AKeyDecidesWhereItsLinesGoAndEndsAtTheFirstTab) {
  ProduceInput input({.has_keys = true, .partitions = 100});
  const ProduceBatches batches = input.feed("k\tone\tmore\nother\t\nk\ttwo\n");
  ASSERT_EQ(batches.size(), 2u);
  EXPECT_EQ(batches[0].records,
            (std::vector<ProduceBatch::Record>{{"k", "one\tmore"}, {"k", "two"}}));
  EXPECT_EQ(batches[1].records, (std::vector<ProduceBatch::Record>{{"other", ""}}));
  EXPECT_NE(batches[0].partition, batches[1].partition);
}

TEST(ProduceInputTest, NothingIsHandedOutFromALineWithoutAKeyOn) {
  ProduceInput input({.has_keys = true, .partition = 0});
  EXPECT_EQ(input.feed("k\tone\nnone\nk\ttwo\n"), (ProduceBatches{{0, {{"k", "one"}}}}));
  ASSERT_FALSE(input.error());
  EXPECT_EQ(input.error().error().context, "line 2 has no tab between key and value");
}

TEST(ProduceInputTest, ABatchHasAnEnd) {
  ProduceInput input({.partition = 0});
  const std::string half(ProduceInput::kBatchBytes / 2 + 1, 'x');
  EXPECT_EQ(input.feed(half + "\n" + half + "\n").size(), 2u);
}

TEST(RecordPrinterTest, ARecordIsALineOfItsValueOrOfAllThereIsToKnow) {
  stream::Record record{.offset = 7,
                        .timestamp = 1000,
                        .key = "k",
                        .value = std::nullopt,
                        .headers = std::string_view("\x02\x02h\x01", 4)};
  EXPECT_EQ(line_of(2, record, {}), "\n");
  record.value = "v";
  EXPECT_EQ(line_of(2, record, {}), "v\n");
  EXPECT_EQ(line_of(2, record, {.keys = true}), "k\tv\n");
  EXPECT_EQ(line_of(2, record, {.json = true}),
            "{\"partition\":2,\"offset\":7,\"time_ms\":1000,\"key\":\"k\",\"value\":\"v\","
            "\"headers\":[[\"h\",null]]}\n");
}

TEST(KafkaServersTest, OneOrMoreAddresses) {
  EXPECT_EQ(*parse_kafka_servers("a:1,[::1]:2,b"),
            (std::vector<HostPort>{{"a", 1}, {"::1", 2}, {"b", 9092}}));
  for (const char* wrong : {"", "a:", "a:0", "a:x", "a:70000", "http://a:1", "a:1,"}) {
    EXPECT_FALSE(parse_kafka_servers(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace app
