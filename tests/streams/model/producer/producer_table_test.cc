#include "streams/model/producer/producer_table.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/base/support/golden.h"

namespace stream {
namespace {

AppendIdentity from(ProducerClaim claim, std::optional<std::string> stream_seq = std::nullopt) {
  return AppendIdentity{.producer = std::move(claim), .stream_seq = std::move(stream_seq)};
}

constexpr core::WallMs kNow = 1'700'000'000'000;

/// Knows producer "p", in epoch 5 at sequence 2.
ProducerTable table() {
  ProducerTable table;
  table.apply(from({"p", 5, 2}), kNow);
  return table;
}

ClaimCheck check(ProducerClaim claim) {
  return check_claim(table(), claim, kNow);
}

TEST(ProducerTableTest, ANewProducerBeginsAtZeroInAnyEpoch) {
  EXPECT_EQ(check({"new", 0, 0}), (ClaimCheck{ClaimVerdict::accept, 0, 0, 0}));
  EXPECT_EQ(check({"new", 9, 0}), (ClaimCheck{ClaimVerdict::accept, 9, 0, 0}));
  EXPECT_EQ(check({"new", 0, 3}), (ClaimCheck{ClaimVerdict::gap, 0, 0, 0}));
}

TEST(ProducerTableTest, TheNextSequenceIsAcceptedAndALaterOneIsAGap) {
  EXPECT_EQ(check({"p", 5, 3}), (ClaimCheck{ClaimVerdict::accept, 5, 3, 3}));
  EXPECT_EQ(check({"p", 5, 4}), (ClaimCheck{ClaimVerdict::gap, 5, 2, 3}));
}

TEST(ProducerTableTest, EveryEarlierSequenceIsADuplicateAndHearsTheHighest) {
  for (std::uint64_t sequence = 0; sequence <= 2; ++sequence) {
    EXPECT_EQ(check({"p", 5, sequence}), (ClaimCheck{ClaimVerdict::duplicate, 5, 2, 3}));
  }
}

TEST(ProducerTableTest, AnOlderEpochIsStaleAndHearsTheCurrentOne) {
  EXPECT_EQ(check({"p", 4, 0}).verdict, ClaimVerdict::stale_epoch);
  EXPECT_EQ(check({"p", 4, 3}).epoch, 5u);
}

TEST(ProducerTableTest, ANewerEpochBeginsAtZero) {
  EXPECT_EQ(check({"p", 6, 0}), (ClaimCheck{ClaimVerdict::accept, 6, 0, 0}));
  EXPECT_EQ(check({"p", 6, 3}).verdict, ClaimVerdict::bad_epoch_start);
}

TEST(ProducerTableTest, WhatWasAppliedCanBeTakenBackInReverse) {
  ProducerTable table;
  const ProducerUndo first = table.apply(from({"p", 1, 0}, "a"), kNow);
  const ProducerTable after_first = table;
  const ProducerUndo second = table.apply(from({"p", 2, 0}, "b"), kNow);
  const ProducerUndo third = table.apply(from({"q", 0, 0}), kNow);
  table.undo(third);
  EXPECT_EQ(table.find("q", kNow), nullptr);
  table.undo(second);
  EXPECT_EQ(table, after_first);
  EXPECT_EQ(table.stream_seq(), "a");
  table.undo(first);
  EXPECT_TRUE(table.empty());
  EXPECT_EQ(table, ProducerTable());
}

TEST(ProducerTableTest, ABatchWithoutIdentityChangesNothing) {
  ProducerTable table;
  table.undo(table.apply(AppendIdentity{}, kNow));
  EXPECT_TRUE(table.empty());
  EXPECT_LE(sizeof table, sizeof(void*));
}

TEST(ProducerTableTest, ACopyIsIndependent) {
  ProducerTable original = table();
  ProducerTable copy = original;
  copy.apply(from({"p", 5, 3}), kNow);
  EXPECT_EQ(original.find("p", kNow)->sequence, 2u);
  original = copy;
  EXPECT_EQ(original.find("p", kNow)->sequence, 3u);
}

TEST(ProducerTableTest, ATableReadsBackFromItsBytes) {
  ProducerTable full = table();
  full.apply(from({"other \xff", (1ULL << 53) - 1, (1ULL << 53) - 1}, std::string("\0seq", 4)),
             kNow);
  ProducerTable only_seq;
  only_seq.apply(AppendIdentity{.producer = {}, .stream_seq = ""}, kNow);
  for (const ProducerTable& written : {ProducerTable(), table(), full, only_seq}) {
    std::string bytes;
    written.encode(bytes);
    const auto read = ProducerTable::decode(bytes);
    ASSERT_TRUE(read.has_value()) << read.error().context;
    EXPECT_EQ(*read, written);
    EXPECT_EQ(bytes.size() == 1, written.empty());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      const auto cut = ProducerTable::decode(std::string_view(bytes).substr(0, size));
      EXPECT_TRUE(!cut.has_value() || size == 1);
    }
    EXPECT_FALSE(ProducerTable::decode(bytes + "x").has_value());
  }
}

TEST(ProducerTableTest, TodaysFormatIsTheGoldenOne) {
  ProducerTable expected = table();
  expected.apply(from({"q", 300, 0}, "seq"), kNow);
  std::string written;
  expected.encode(written);
  const std::string stored = tests::golden("streams/producer_table_2.bin", written);
  EXPECT_EQ(written, stored);
  EXPECT_EQ(ProducerTable::decode(stored), expected);
}

TEST(ProducerTableTest, WhoDidNotAppendForLongIsForgotten) {
  ProducerTable table;
  table.apply(from({"old", 0, 5}), kNow);
  table.apply(from({"new", 0, 5}), kNow + 1000);
  table.apply(AppendIdentity{}, kNow + 2000);  // By nobody: time goes on.
  EXPECT_EQ(table.newest_ms(), kNow + 2000);
  const core::WallMs since = table.newest_ms() - 1000;
  EXPECT_EQ(check_claim(table, {"new", 0, 6}, since).verdict, ClaimVerdict::accept);
  // It begins anew, and what it sends on with is refused as a gap, never stored twice in silence.
  EXPECT_EQ(check_claim(table, {"old", 0, 6}, since), (ClaimCheck{ClaimVerdict::gap, 0, 0, 0}));
  EXPECT_EQ(check_claim(table, {"old", 0, 0}, since).verdict, ClaimVerdict::accept);
  table.forget_before(since);
  EXPECT_EQ(table.size(), 1u);
  table.forget_before(kNow + 9000);
  EXPECT_TRUE(table.empty());
}

TEST(ProducerTableTest, WhatWasAppendedLaterWins) {
  ProducerTable early = table();
  early.apply(from({"q", 1, 1}, "early"), kNow);
  ProducerTable later;
  later.apply(from({"p", 5, 3}), kNow + 7);
  early.take_later(later);
  early.take_later(ProducerTable());
  EXPECT_EQ(*early.find("p", kNow), (ProducerState{5, 3, kNow + 7}));
  EXPECT_EQ(*early.find("q", kNow), (ProducerState{1, 1, kNow}));
  EXPECT_EQ(early.stream_seq(), "early");
  EXPECT_EQ(early.newest_ms(), kNow + 7);
}

constexpr TransactionStep writes_at(core::Offset base) {
  return {TransactionStep::Kind::writes, base};
}
constexpr TransactionStep kEnds{TransactionStep::Kind::ends, 0};

TEST(ProducerTableTest, ATransactionIsOpenFromItsFirstRecordToItsMarker) {
  ProducerTable table;
  table.apply(from({"p", 0, 0}), kNow, writes_at(10));
  table.apply(from({"p", 0, 1}), kNow, writes_at(12));
  EXPECT_EQ(table.open_from("p"), 10u);
  table.undo(table.apply(from({"p", 0, 1}), kNow, kEnds));
  EXPECT_EQ(table.open_from("p"), 10u) << "its marker was taken back";
  table.forget_before(kNow + 9000);
  std::string bytes;
  table.encode(bytes);
  EXPECT_EQ(ProducerTable::decode(bytes), table) << "nobody forgets a transaction that is open";
  EXPECT_FALSE(ProducerTable::decode(bytes + "x"));
  table.apply(from({"p", 0, 1}), kNow, kEnds);
  EXPECT_EQ(table.open_from("p"), kNoTransaction);
  EXPECT_EQ(table.open_from("q"), kNoTransaction);
}

/// What is in the write-ahead log comes behind what a data object says.
TEST(ProducerTableTest, ATransactionThatEndedLaterIsOver) {
  ProducerTable stored;
  stored.apply(from({"p", 0, 0}), kNow, writes_at(10));
  stored.apply(from({"q", 0, 0}), kNow, writes_at(11));
  stored.apply(from({"r", 0, 0}), kNow, writes_at(12));
  ProducerTable later;
  later.apply(from({"p", 0, 1}), kNow, writes_at(20));
  later.apply(from({"q", 0, 0}), kNow, kEnds);
  later.apply(from({"r", 0, 0}), kNow, kEnds);
  later.apply(from({"r", 0, 1}), kNow, writes_at(30));
  stored.take_later(later);
  EXPECT_EQ(stored.open_from("p"), 10u);
  EXPECT_EQ(stored.open_from("q"), kNoTransaction);
  EXPECT_EQ(stored.open_from("r"), 30u);
}

TEST(ProducerTableTest, KafkasProducersHaveNamesThatHttpCannotSay) {
  EXPECT_EQ(kafka_id_of(kafka_producer(42)), 42);
  EXPECT_FALSE(kafka_id_of("42"));
}

TEST(ProducerTableTest, AClockThatStepsBackForgetsNobody) {
  ProducerTable table;
  table.apply(from({"p", 0, 0}), kNow);
  table.apply(from({"q", 0, 0}), kNow - 5000);
  EXPECT_EQ(table.newest_ms(), kNow);
  std::string bytes;
  table.encode(bytes);
  EXPECT_EQ(ProducerTable::decode(bytes), table);
}

TEST(ProducerTableTest, ALossIsRememberedAsLongAsTheLostWouldBe) {
  const ProducerLoss loss{.at_ms = kNow - 5000, .newest_ms = kNow + 999};
  ProducerTable lost;
  lost.note_loss(loss);
  lost.undo(lost.apply(from({"p", 0, 0}), kNow));
  lost.forget_before(kNow);
  lost.forget_loss_before(kNow - 5000);
  std::string bytes;
  lost.encode(bytes);
  auto read = ProducerTable::decode(bytes);
  ASSERT_TRUE(read);
  EXPECT_EQ(*read, lost);
  ASSERT_NE(read->find_loss(kNow - 5000), nullptr);
  EXPECT_EQ(*read->find_loss(kNow - 5000), loss);
  EXPECT_EQ(read->size(), 0u);
  EXPECT_EQ(read->find_loss(kNow - 4999), nullptr);
  read->forget_loss_before(kNow - 4999);
  EXPECT_TRUE(read->empty());
  EXPECT_EQ(table().find_loss(0), nullptr);
}

// docs/internals/formats/data-object.md: kind 2 alone.
TEST(ProducerTableTest, ALossWithoutATimeIsAsNewAsTheTable) {
  std::string bytes;
  table().encode(bytes);
  bytes[1] = 2;
  const auto read = ProducerTable::decode(bytes);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->find("p", kNow)->sequence, 2u);
  ASSERT_NE(read->find_loss(kNow), nullptr);
  EXPECT_EQ(*read->find_loss(kNow), (ProducerLoss{kNow, kNow}));
}

TEST(ProducerTableTest, AnotherFormatIsNamed) {
  const auto read = ProducerTable::decode("\x03");
  ASSERT_FALSE(read.has_value());
  EXPECT_EQ(read.error().code, core::Errc::invalid);
  EXPECT_EQ(ProducerTable::decode("\x02\x05").error().code, core::Errc::invalid);
}

}  // namespace
}  // namespace stream
