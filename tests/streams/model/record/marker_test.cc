#include "streams/model/record/marker.h"

#include <gtest/gtest.h>

#include "streams/model/record/aborted_scan.h"
#include "streams/model/record/record_batch.h"

namespace stream {
namespace {

constexpr Marker kCommit{.producer = 77, .epoch = 3, .commits = true};
constexpr Marker kAbort{.producer = 77, .epoch = 3, .commits = false};

std::string placed(FramedBatch batch, core::Offset base) {
  set_place(batch.bytes, base, core::Epoch{1});
  return batch.bytes;
}

std::string marker_at(core::Offset base, std::int64_t producer, bool commits) {
  return placed(frame_marker({producer, 0, commits}, 5), base);
}

/// One record of a producer's transaction.
std::string record_at(core::Offset base, std::int64_t producer) {
  const std::string_view value = "v";
  std::string batch = placed(frame_batch({&value, 1}, 5), base);
  batch[22] = 1 << 4;
  for (std::size_t i = 0; i < 8; ++i) batch[43 + i] = static_cast<char>(producer >> (56 - 8 * i));
  return batch;
}

/// As Kafka's own brokers write it: attributes 0x30, key (0, kind), value (0, coordinator epoch).
TEST(MarkerTest, IsAControlBatchOfOneRecord) {
  const std::string bytes = frame_marker(kCommit, 1'700'000'000'000).bytes;
  const auto header = inspect_batch(bytes);
  ASSERT_TRUE(header) << header.error().context;
  EXPECT_EQ(header->size, bytes.size());
  EXPECT_EQ(header->records, 1u);
  EXPECT_EQ(header->attributes, 0x30);
  EXPECT_EQ(header->producer, 77);
  EXPECT_EQ(header->producer_epoch, 3);
  EXPECT_EQ(header->first_sequence, -1);
  EXPECT_EQ(bytes.substr(kBatchHeaderSize),
            std::string("\x20\0\0\0\x08\0\0\0\x01\x0c\0\0\0\0\0\0\0", 17));
}

TEST(MarkerTest, IsReadBackAndNothingElseIsOne) {
  EXPECT_EQ(read_marker(frame_marker(kCommit, 0).bytes), kCommit);
  EXPECT_EQ(read_marker(frame_marker(kAbort, 0).bytes), kAbort);
  EXPECT_FALSE(read_marker(record_at(0, 77)));
  EXPECT_FALSE(read_marker(""));
  EXPECT_TRUE(is_transactional(record_at(0, 77)));
  EXPECT_EQ(step_of(record_at(9, 77)), (TransactionStep{TransactionStep::Kind::writes, 9}));
  EXPECT_EQ(step_of(marker_at(9, 77, true)), (TransactionStep{TransactionStep::Kind::ends, 9}));
  const std::string_view value = "v";
  EXPECT_EQ(step_of(frame_batch({&value, 1}, 0).bytes), TransactionStep());
}

TEST(AbortedScanTest, ATransactionCountsByTheNextMarkerOfItsProducer) {
  AbortedScan scan;
  ASSERT_TRUE(scan.take(record_at(0, 1) + record_at(1, 2) + marker_at(2, 1, false), 9));
  ASSERT_TRUE(
      scan.take(record_at(3, 1) + marker_at(4, 1, true) + record_at(5, 1) + record_at(9, 3), 9));
  EXPECT_EQ(scan.open(), (std::map<std::int64_t, core::Offset>{{1, 5}, {2, 1}}));
  scan.end(2, true);
  // What nothing ended was never committed.
  EXPECT_EQ(std::move(scan).finish(), (std::vector<AbortedRecords>{{1, 0}, {1, 5}}));
}

TEST(AbortedScanTest, WhatIsNoBatchIsNamed) {
  AbortedScan scan;
  EXPECT_EQ(scan.take("xx", 9).error().code, core::Errc::corrupt);
}

TEST(AbortedScanTest, WhatWasAbortedIsLeftOutAndReadersGoOnBehindIt) {
  const core::Bytes batches(record_at(0, 1) + record_at(1, 2) + marker_at(2, 1, false) +
                            record_at(3, 1) + marker_at(4, 1, true) + record_at(5, 2));
  const auto kept = without_aborted({{batches, 0, 5}}, {{1, 0}});
  ASSERT_TRUE(kept);
  std::vector<std::pair<core::Offset, core::Offset>> ranges;
  for (const BatchSlice& slice : *kept) ranges.emplace_back(slice.first, slice.end);
  EXPECT_EQ(ranges, (std::vector<std::pair<core::Offset, core::Offset>>{{1, 2}, {3, 4}, {5, 5}}));
}

TEST(MarkerWindowTest, KnowsTheNextMarkerOfAProducerInWhatItSaw) {
  MarkerWindow window(10);
  ASSERT_TRUE(window.take(record_at(10, 1) + marker_at(11, 1, true) + marker_at(12, 2, false), 13));
  EXPECT_EQ(window.until(), 13u);
  EXPECT_TRUE(window.covers(10) && window.covers(13));
  EXPECT_FALSE(window.covers(9) || window.covers(14));
  EXPECT_EQ(window.outcome(1, 10, 99), true);
  EXPECT_EQ(window.outcome(2, 10, 99), false);
  EXPECT_FALSE(window.outcome(1, 12, 99)) << "it is behind";
  EXPECT_FALSE(window.outcome(2, 10, 12)) << "it is too far";
}

}  // namespace
}  // namespace stream
