#include "streams/model/groups/group_record.h"

#include <gtest/gtest.h>

#include "tests/base/support/golden.h"

namespace stream {
namespace {

std::vector<GroupRecord> one_of_each() {
  return {StoredGroup{.name = "g",
                      .generation = 3,
                      .protocol_type = "consumer",
                      .protocol = "range",
                      .leader = "a",
                      .members = {{.id = "a",
                                   .instance = "one",
                                   .client_id = "c",
                                   .client_host = "h",
                                   .session_ms = 10'000,
                                   .rebalance_ms = 60'000,
                                   .metadata = "m",
                                   .assignment = "p"}},
                      .at_ms = 1'700'000'000'000},
          StoredCommit{.group = "g",
                       .offsets = {{.topic = "t",
                                    .partition = 2,
                                    .offset = 5'000'000'000,
                                    .leader_epoch = 4,
                                    .metadata = "x"}},
                       .at_ms = 1'700'000'000'001},
          StoredRemoval{.group = "g"}, StoredOpening{.node = 7}};
}

TEST(GroupRecordTest, RecordsAreReadAndWrittenAsTheyWereFirst) {
  std::string written;
  for (const GroupRecord& record : one_of_each()) {
    const std::string bytes = encode_group_record(record);
    written += static_cast<char>(bytes.size());
    written += bytes;
    EXPECT_EQ(decode_group_record(bytes).value(), record);
  }
  EXPECT_EQ(tests::golden("streams/group_records_1.bin", written), written);
}

/// What came with transactions.
TEST(GroupRecordTest, PositionsOfTransactionsAreReadAndWrittenAsTheyWereFirst) {
  const StoredCommit commit{
      .group = "g", .offsets = {{.topic = "t", .offset = 5, .metadata = "x"}}, .at_ms = 77};
  const std::vector<GroupRecord> records{StoredPending{.producer = 9, .commit = commit},
                                         StoredOutcome{.producer = 9, .commits = true}};
  std::string written;
  for (const GroupRecord& record : records) {
    const std::string bytes = encode_group_record(record);
    written += static_cast<char>(bytes.size());
    written += bytes;
    EXPECT_EQ(decode_group_record(bytes).value(), record);
  }
  EXPECT_EQ(tests::golden("streams/group_records_1_transactions.bin", written), written);
}

/// What came with groups whose partitions the server shares out.
TEST(GroupRecordTest, ConsumersAreReadAndWrittenAsTheyWereFirst) {
  const StoredConsumers stored{.group = "g",
                               .epoch = 9,
                               .members = {{.id = "a",
                                            .instance = "one",
                                            .client_id = "c",
                                            .rebalance_ms = 60'000,
                                            .topics = {"t", "u"},
                                            .pattern = "t.*",
                                            .prefixes = {"t"},
                                            .assignor = "range",
                                            .epoch = 9,
                                            .previous_epoch = 7,
                                            .assigned = {{1, 2, {0, 3}}},
                                            .revoking = {{1, 3, {5}}}}},
                               .gone = {"b"},
                               .at_ms = 77};
  const std::string written = encode_group_record(stored);
  EXPECT_EQ(std::get<StoredConsumers>(decode_group_record(written).value()), stored);
  EXPECT_EQ(tests::golden("streams/group_records_1_consumers.bin", written), written);
}

TEST(GroupRecordTest, ALaterVersionIsRefusedAsSuch) {
  std::string bytes = encode_group_record(StoredRemoval{"g"});
  bytes[0] = 2;
  EXPECT_EQ(decode_group_record(bytes).error().code, core::Errc::invalid);
  EXPECT_EQ(decode_group_record("").error().code, core::Errc::corrupt);
  EXPECT_FALSE(decode_group_record("\x01zz"));
}

}  // namespace
}  // namespace stream
