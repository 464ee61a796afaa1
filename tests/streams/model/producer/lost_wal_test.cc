#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/core/encoding/codec.h"
#include "streams/model/producer/append_check.h"
#include "streams/model/state/view.h"
#include "tests/base/support/golden.h"

namespace stream {
namespace {
namespace lost_wal_test {

using Kind = TransactionStep::Kind;

std::string stored(const ProducerTable& table) {
  std::string bytes;
  table.encode(bytes);
  return bytes;
}

TEST(LostWalTest, UndoingReplayedAppendsRestoresEveryEarlierTable) {
  const std::vector<Kind> kinds{Kind::writes, Kind::none,   Kind::writes, Kind::writes,
                                Kind::ends,   Kind::writes, Kind::writes, Kind::ends};
  for (std::size_t uploaded = 0; uploaded < kinds.size(); ++uploaded) {
    std::vector<ProducerTable> tables(1);
    ProducerTable replayed;
    std::vector<ProducerUndo> undos;
    for (std::size_t i = 0; i < kinds.size(); ++i) {
      AppendIdentity identity{ProducerClaim{i % 2 == 0 ? "even" : "odd", 0, i}};
      if (i % 3 == 0) identity.stream_seq = std::to_string(i);
      const auto at_ms = static_cast<core::WallMs>(100 + i);
      tables.push_back(tables.back());
      tables.back().apply(identity, at_ms, {kinds[i], i});
      if (i >= uploaded) undos.push_back(replayed.replay(identity, at_ms, {kinds[i], i}));
    }
    ProducerTable table = tables[uploaded];
    for (ProducerUndo& undo : undos) table.complete(undo);
    table.take_later(replayed);
    for (; !undos.empty(); undos.pop_back()) {
      table.undo(undos.back());
      EXPECT_EQ(stored(table), stored(tables[uploaded + undos.size() - 1])) << uploaded;
    }
  }
}

/// A stream whose producer state at sequence 9 is older than a loss below format level 11.
class UnreliableProducersTest : public testing::Test {
 protected:
  UnreliableProducersTest() {
    table.apply({ProducerClaim{"p", 0, 9}, "9"}, 100);
    request.content_type = "text/plain";
    request.batch.records = 1;
  }
  AppendStatus status() {
    const AppendFacts facts{
        .content_type = "text/plain", .tail = 5, .producers = &table, .unreliable_until_ms = 200};
    return check_append(facts, request).reply.status;
  }
  AppendStatus status(std::uint64_t epoch, std::uint64_t sequence) {
    request.producer = {"p", epoch, sequence};
    return status();
  }
  ProducerTable table;
  AppendRequest request;
};

TEST_F(UnreliableProducersTest, AnHttpProducerMustStartANewEpoch) {
  EXPECT_EQ(status(0, 5), AppendStatus::producer_lost);
  EXPECT_EQ(status(0, 10), AppendStatus::producer_lost);
  EXPECT_EQ(status(1, 0), AppendStatus::appended);
  table.apply({request.producer}, 201);
  EXPECT_EQ(status(1, 0), AppendStatus::duplicate);
  EXPECT_EQ(status(1, 1), AppendStatus::appended);
}

TEST_F(UnreliableProducersTest, AKafkaBatchIsNotAcknowledgedAsADuplicate) {
  request.first_sequence = 5;
  EXPECT_EQ(status(0, 5), AppendStatus::producer_lost);
  request.first_sequence = 10;
  EXPECT_EQ(status(0, 10), AppendStatus::appended);
}

TEST_F(UnreliableProducersTest, AnEarlierStreamSeqNeedsTheExpectedOffset) {
  request.stream_seq = "5";
  EXPECT_EQ(status(), AppendStatus::producer_lost);
  request.expected_offset = 4;
  EXPECT_EQ(status(), AppendStatus::wrong_offset);
  request.expected_offset = 5;
  EXPECT_EQ(status(), AppendStatus::appended);
}

struct StoredFields {
  cluster::Heartbeat heartbeat;
  cluster::LifeRow wal;
  Loss loss;
  bool operator==(const StoredFields&) const = default;
};

TEST(LostWalTest, TheFieldsOfLevel11KeepTheirEncoding) {
  const core::Life life{core::NodeId{1}, core::Epoch{2}};
  const StoredFields fields{{life, core::Index{3}, 4, 5},
                            {life, {core::StoreKind::chain_wal, "s3://wal", {6, 7}}, 11, 5},
                            {life, 8, 9, true}};
  const std::string bytes = tests::golden("streams/wal_loss_fields_11.bin", core::encoded(fields));
  EXPECT_EQ(bytes, core::encoded(fields));
  EXPECT_EQ(core::decoded<StoredFields>(bytes).value(), fields);
}

}  // namespace lost_wal_test
}  // namespace
}  // namespace stream
