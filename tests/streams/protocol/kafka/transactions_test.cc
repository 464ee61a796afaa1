#include "streams/protocol/kafka/transactions/transactions.h"

#include <gtest/gtest.h>

#include <array>

#include "streams/kafka/api/api_table.h"
#include "streams/protocol/kafka/fetch.h"
#include "streams/protocol/kafka/transactions/transaction_admin.h"

namespace kafka {
namespace {
namespace transactions_test {

RequestHeader header_of(ApiKey key, std::int16_t version) {
  RequestHeader header;
  header.api = find_api(drivers::kafka_apis(), static_cast<std::int16_t>(key));
  header.version = version;
  header.flexible = version >= header.api->flexible;
  return header;
}

void put_producer(Writer& out) {
  out.string("tx");
  out.i64(7);
  out.i16(3);
}

TEST(TransactionsTest, PartitionsAreAddedInAllVersionsThatClientsSpeak) {
  for (const std::int16_t version : std::to_array<std::int16_t>({0, 3})) {
    const RequestHeader header = header_of(ApiKey::add_partitions_to_txn, version);
    Writer out(header.flexible);
    put_producer(out);
    out.array(1);
    out.string("t");
    out.array(2);
    out.i32(0);
    out.i32(5);
    out.end_struct();
    out.end_struct();
    const std::string body = out.take();
    const auto request = read_add_partitions(body, header);
    ASSERT_TRUE(request) << request.error().context;
    EXPECT_EQ(request->producer, (TransactionalProducer{"tx", 7, 3}));
    EXPECT_EQ(request->topics, (std::vector<AddPartitionsRequest::Topic>{{"t", {0, 5}}}));
    EXPECT_FALSE(read_add_partitions(std::string_view(body).substr(0, 12), header));
  }
}

TEST(TransactionsTest, AnEndSaysWhich) {
  const RequestHeader header = header_of(ApiKey::end_txn, 1);
  Writer out(false);
  put_producer(out);
  out.boolean(true);
  const std::string body = out.take();
  const auto request = read_end_transaction(body, header);
  ASSERT_TRUE(request);
  EXPECT_TRUE(request->commits);
}

TEST(TransactionsTest, PositionsNameTheMemberFromVersion3On) {
  for (const std::int16_t version : std::to_array<std::int16_t>({0, 2, 3})) {
    const RequestHeader header = header_of(ApiKey::txn_offset_commit, version);
    Writer out(header.flexible);
    out.string("tx");
    out.string("g");
    out.i64(7);
    out.i16(3);
    if (version >= 3) {
      out.i32(4);
      out.string("m");
      out.nullable_string(std::nullopt);
    }
    out.array(1);
    out.string("t");
    out.array(1);
    out.i32(2);
    out.i64(99);
    if (version >= 2) out.i32(6);
    out.nullable_string("x");
    for (int structs = 0; structs < 3; ++structs) out.end_struct();
    const std::string body = out.take();
    const auto request = read_transaction_offsets(body, header);
    ASSERT_TRUE(request) << request.error().context;
    EXPECT_EQ(request->commit.group, "g");
    EXPECT_EQ(request->commit.generation, version >= 3 ? 4 : -1);
    const auto& offset = request->commit.topics.at(0).partitions.at(0);
    EXPECT_EQ(offset.offset, 99);
    EXPECT_EQ(offset.leader_epoch, version >= 2 ? 6 : -1);
  }
}

TEST(TransactionsTest, OldVersionsKnowAFencedProducerByAnotherName) {
  const auto told = [](ApiKey key, std::int16_t version) {
    return error_for(ErrorCode::producer_fenced, header_of(key, version));
  };
  EXPECT_EQ(told(ApiKey::init_producer_id, 3), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(told(ApiKey::init_producer_id, 4), ErrorCode::producer_fenced);
  EXPECT_EQ(told(ApiKey::end_txn, 1), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(told(ApiKey::end_txn, 2), ErrorCode::producer_fenced);
  EXPECT_EQ(error_for(ErrorCode::none, header_of(ApiKey::end_txn, 1)), ErrorCode::none);
}

TEST(TransactionsTest, AFetchOfCommittedRecordsNamesWhatWasAborted) {
  RequestHeader header = header_of(ApiKey::fetch, 4);
  FetchAnswer answer;
  auto& partition = answer.topics.emplace_back().partitions.emplace_back();
  partition.high_watermark = 9;
  partition.decided_end = 5;
  partition.aborted = std::vector<AbortedTransaction>{{7, 2}};
  std::string bytes;
  for (const core::Bytes& part : write_fetch(header, answer)) bytes += part.view();
  Reader in(std::string_view(bytes).substr(4 + 4 + 4), false);  // Behind the count of topics.
  EXPECT_EQ(in.string("name"), "");
  EXPECT_EQ(in.array("partitions"), 1u);
  EXPECT_EQ(in.i32("index"), 0);
  EXPECT_EQ(in.i16("error"), 0);
  EXPECT_EQ(in.i64("high watermark"), 9);
  EXPECT_EQ(in.i64("last stable offset"), 5);
  EXPECT_EQ(in.array("aborted"), 1u);
  EXPECT_EQ(in.i64("producer"), 7);
  EXPECT_EQ(in.i64("first offset"), 2);
}

TEST(TransactionsTest, ListsAreFilteredByHowLongFromVersion1On) {
  for (const std::int16_t version : std::to_array<std::int16_t>({0, 1})) {
    const RequestHeader header = header_of(ApiKey::list_transactions, version);
    Writer out(true);
    out.array(1);
    out.string("Ongoing");
    out.array(1);
    out.i64(7);
    if (version >= 1) out.i64(500);
    out.end_struct();
    const std::string body = out.take();
    const auto request = read_list_transactions(body, header);
    ASSERT_TRUE(request);
    EXPECT_EQ(request->states, std::vector<std::string>{"Ongoing"});
    EXPECT_EQ(request->producers, std::vector<std::int64_t>{7});
    EXPECT_EQ(request->longer_than_ms, version >= 1 ? 500 : -1);
  }
}

}  // namespace transactions_test
}  // namespace
}  // namespace kafka
