#include "streams/model/record/gap_batch.h"

#include <gtest/gtest.h>

#include "tests/streams/model/cleaner/stored_batches.h"

namespace stream {
namespace {
namespace gap_batch_test {

/// Each character is a batch of one offset: 'r' has a record, and '-' is a gap.
std::vector<core::Bytes> pieces_of(const std::vector<std::string>& patterns) {
  std::vector<core::Bytes> pieces;
  StoredBatches log;
  for (const std::string& pattern : patterns) {
    for (const char kind : pattern) {
      if (kind == 'r') {
        log.add({"a=1"});
      } else {
        append_gap_batch(log.bytes, log.end, log.end + 1, core::Epoch{1});
        log.end += 1;
      }
    }
    pieces.emplace_back(std::exchange(log.bytes, {}));
  }
  return pieces;
}

std::string offsets_after_drop(const std::vector<std::string>& patterns) {
  std::vector<core::Bytes> pieces = pieces_of(patterns);
  drop_gaps(pieces);
  std::string offsets = starts_with_gap(pieces) ? "gap " : "";
  for (const core::Bytes& piece : pieces) {
    for (const std::string_view batch : tests::split_batches(piece.view())) {
      offsets += std::to_string(check_batch(batch).value().base);
    }
  }
  return offsets;
}

TEST(DropGapsTest, NoGapStaysBeforeBetweenOrAfterRecords) {
  EXPECT_EQ(offsets_after_drop({"--r--rr-r-"}), "2568");
  EXPECT_EQ(offsets_after_drop({"-", "r-", "--", "-r", "-"}), "16");
  EXPECT_EQ(offsets_after_drop({"r-r"}), "02");
}

TEST(DropGapsTest, WithoutRecordsOnlyTheLastGapStays) {
  EXPECT_EQ(offsets_after_drop({"--", "--", ""}), "gap 3");
  EXPECT_EQ(offsets_after_drop({}), "");
}

TEST(DropGapsTest, BatchesWithoutGapsAreNotCopied) {
  const std::vector<core::Bytes> stored = pieces_of({"rr"});
  std::vector<core::Bytes> pieces = stored;
  drop_gaps(pieces);
  EXPECT_EQ(static_cast<const void*>(pieces.at(0).data()), stored[0].data());
}

TEST(RecordBytesTest, GapsAndBatchesOutsideTheSliceDoNotCount) {
  const core::Bytes batches = pieces_of({"r--r--r"})[0];
  EXPECT_EQ(record_bytes({batches, 1, 3}), 0U);
  EXPECT_EQ(record_bytes({batches, 1, 6}), pieces_of({"r"})[0].size());
}

}  // namespace gap_batch_test
}  // namespace
}  // namespace stream
