#include "streams/adapters/files/wal_segment_writer.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/base/support/scratch.h"

namespace adapters {
namespace {

class WalSegmentWriterTest : public testing::Test {
 protected:
  WalSegmentWriterTest() {
    SegmentHeader header;
    header.size = 8 << 20;
    segment = std::move(*WalSegmentWriter::create(scratch.path(), header));
  }

  void write(std::size_t size) {
    const std::vector<core::Bytes> parts{core::Bytes(std::string(size, 'x'))};
    ASSERT_TRUE(segment->write(sequence++, parts, size, buffer));
  }

  tests::Scratch scratch;
  AlignedBuffer buffer{1 << 20};
  std::unique_ptr<WalSegmentWriter> segment;
  std::uint64_t sequence = 0;
};

TEST_F(WalSegmentWriterTest, BlocksAreOverwrittenAheadOfSmallRecords) {
  EXPECT_FALSE(segment->wants_preparation()) << "the first ones were when it was made";
  for (int i = 0; i < 100; ++i) write(4'000);
  EXPECT_TRUE(segment->wants_preparation());
  segment->prepare(buffer);
  EXPECT_FALSE(segment->wants_preparation());
}

TEST_F(WalSegmentWriterTest, LargeRecordsAreNotWrittenTwice) {
  for (int i = 0; i < 4; ++i) {
    write(300'000);
    EXPECT_FALSE(segment->wants_preparation());
  }
  write(100);
  EXPECT_TRUE(segment->wants_preparation()) << "small ones may follow";
}

}  // namespace
}  // namespace adapters
