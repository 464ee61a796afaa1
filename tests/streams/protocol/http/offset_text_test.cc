#include "streams/protocol/http/offset_text.h"

#include <gtest/gtest.h>

namespace durable {
namespace {

TEST(OffsetTextTest, TextAndNumberStandForEachOther) {
  EXPECT_EQ(offset_text(0), "0000000000000000_1000000000000000");
  EXPECT_EQ(offset_text(42), "0000000000000042_1000000000000000");
  for (const core::Offset offset :
       {core::Offset{0}, core::Offset{1}, core::Offset{9'999'999'999'999'999},
        core::Offset{10'000'000'000'000'000}, kBeyondEveryTail - 1}) {
    EXPECT_EQ(parse_offset(offset_text(offset)), offset);
  }
}

TEST(OffsetTextTest, TextIsOrderedAsTheNumbersAre) {
  EXPECT_LT(offset_text(9), offset_text(10));
  EXPECT_LT(offset_text(999), offset_text(1'000'000));
}

TEST(OffsetTextTest, OtherFormsOfDigitsAreOffsetsToo) {
  EXPECT_EQ(parse_offset("7_1000000000000000"), core::Offset{7});
  EXPECT_EQ(parse_offset("00000000000000000000000000000007_0"), core::Offset{7});
}

TEST(OffsetTextTest, TheRecordsNumberDecidesWhateverTheSecondHalfHolds) {
  EXPECT_EQ(parse_offset("0000000000000000_1000000000000001"), core::Offset{0});
  EXPECT_EQ(parse_offset("0000000000000042_1000000000000001"), core::Offset{42});
  EXPECT_EQ(parse_offset("0000000000000042_0000000000000000"), core::Offset{42});
  EXPECT_EQ(parse_offset("0000000000000042_9999999999999999"), core::Offset{42});
  EXPECT_EQ(parse_offset("42_99999999999999999999999999"), core::Offset{42});
}

TEST(OffsetTextTest, OffsetsOfEarlierBuildsAreUnderstood) {
  EXPECT_EQ(parse_offset("0000000000000000_0000000000000000"), core::Offset{0});
  EXPECT_EQ(parse_offset("0000000000000000_0000000000000042"), core::Offset{42});
  EXPECT_EQ(parse_offset("0_7"), core::Offset{7});
}

TEST(OffsetTextTest, ANumberTooLargeToCountIsBeyondEveryTail) {
  EXPECT_EQ(parse_offset("99999999999999999999999999_0"), kBeyondEveryTail);
}

TEST(OffsetTextTest, OtherTextIsNoOffset) {
  for (const char* text : {"", "_", "1", "1_", "_1", "-1", "now", "0_-1", "0_1_2", " 0_1", "0_1\n",
                           "0x_1", "0_1 ", "0_+1"}) {
    EXPECT_EQ(parse_offset(text), std::nullopt) << text;
  }
  EXPECT_EQ(parse_offset(std::string_view("0_1\0", 4)), std::nullopt);
}

}  // namespace
}  // namespace durable
