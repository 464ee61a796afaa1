#include "streams/engine/storage/block_marks.h"

#include <gtest/gtest.h>

#include <string>

#include "streams/model/record/record_batch.h"

namespace drivers {
namespace {

constexpr core::Offset kBatches = 2'000;

/// Batches of two records each, from offset 100 on.
std::string block() {
  const std::string value(100, 'x');
  const std::vector<std::string_view> values{value, value};
  std::string all;
  for (core::Offset i = 0; i < kBatches; ++i) {
    std::string batch = stream::frame_batch(values, 0).bytes;
    stream::set_place(batch, 100 + 2 * i, core::Epoch{1});
    all += batch;
  }
  return all;
}

TEST(BlockMarksTest, AFewRecordsComeWithFewOthers) {
  const core::Bytes whole(block());
  const BlockMarks marks(whole.view());
  const core::Offset end = 100 + 2 * kBatches;
  for (core::Offset first = 100; first < end; first += 7) {
    for (const std::size_t most : {std::size_t{1}, std::size_t{50'000}, whole.size()}) {
      stream::BatchSlice slice{whole, first, end};
      marks.narrow(slice, most);
      const auto header = stream::peek_batch(slice.batches.view());
      ASSERT_TRUE(header);
      ASSERT_LE(header->base, first);
      ASSERT_LE(slice.batches.size(), most + 40'000);
      ASSERT_GT(slice.end, first) << "else its reader would not get on";
      std::string_view rest = slice.batches.view();
      core::Offset last = 0;
      while (!rest.empty()) {
        const auto one = stream::peek_batch(rest);
        ASSERT_TRUE(one);
        last = one->end;
        rest.remove_prefix(one->size);
      }
      ASSERT_EQ(last, slice.end) << "all that it says it has";
    }
  }
}

TEST(BlockMarksTest, WhatWasCutBeforeStaysCut) {
  const core::Bytes whole(block());
  const BlockMarks marks(whole.view());
  stream::BatchSlice slice{whole, 101, 103};  // As for a fork.
  marks.narrow(slice, 1 << 20);
  EXPECT_EQ(slice.first, 101U);
  EXPECT_EQ(slice.end, 103U);
  EXPECT_LT(slice.batches.size(), 40'000U);
}

}  // namespace
}  // namespace drivers
