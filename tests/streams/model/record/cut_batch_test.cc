#include "streams/model/record/cut_batch.h"

#include <gtest/gtest.h>

#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"
#include "tests/streams/model/record/packed_batch.h"

namespace stream {
namespace {

TEST(CutBatchTest, WhatIsLeftIsAWholeBatchOfTheFirstRecords) {
  const std::vector<std::string_view> values{"a", "bb", "ccc"};
  FramedBatch batch = frame_batch(values, 77);
  set_place(batch.bytes, 10, core::Epoch{3});
  const auto cut = cut_batch(batch.bytes, 12);
  ASSERT_TRUE(cut);
  const auto header = inspect_batch(*cut);
  ASSERT_TRUE(header) << header.error().context;
  EXPECT_EQ(header->base, 10u);
  EXPECT_EQ(header->end, 12u);
  EXPECT_EQ(header->records, 2u);
  EXPECT_EQ(header->epoch, core::Epoch{3});
  RecordReader reader(*header, *cut);
  Record record;
  ASSERT_TRUE(reader.next(record));
  ASSERT_TRUE(reader.next(record));
  EXPECT_EQ(record.value, "bb");
  EXPECT_FALSE(reader.next(record));
  EXPECT_TRUE(reader.ok());
  EXPECT_EQ(cut_batch(batch.bytes, 13)->size(), batch.bytes.size());
}

TEST(CutBatchTest, OfACompressedBatchTheFirstRecordsComeUnpacked) {
  const std::vector<std::string_view> values{"a", "bb", "ccc"};
  const FramedBatch batch = frame_batch(values, 77);
  const auto cut = cut_batch(gzipped(batch.bytes), 2);
  ASSERT_TRUE(cut) << cut.error().context;
  EXPECT_EQ(*cut, *cut_batch(batch.bytes, 2));
  EXPECT_TRUE(inspect_batch(*cut));
}

TEST(CutBatchTest, ARecordThatMakesNoSenseIsNotLeftOutInSilence) {
  const std::vector<std::string_view> values{"a", "b", "c"};
  std::string batch = frame_batch(values, 77).bytes;
  batch[kBatchHeaderSize + 8] = 100;  // The length of the second record.
  EXPECT_EQ(cut_batch(batch, 3).error().code, core::Errc::corrupt);
}

}  // namespace
}  // namespace stream
