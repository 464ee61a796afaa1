#include <gtest/gtest.h>

#include <array>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/hex.h"
#include "base/core/encoding/percent.h"
#include "base/core/encoding/size_unit.h"

namespace core {
namespace {

TEST(PercentTest, PercentSignsAreDecodedAndEncoded) {
  EXPECT_EQ(percent_decode("a%20b%2Fc%e4"), "a b/c\xe4");
  EXPECT_EQ(percent_decode("%"), std::nullopt);
  EXPECT_EQ(percent_decode("%4"), std::nullopt);
  EXPECT_EQ(percent_decode("%4g"), std::nullopt);
  EXPECT_EQ(percent_decode("%-1"), std::nullopt);
  EXPECT_EQ(percent_encode("a/b"), "a%2Fb");
  EXPECT_EQ(percent_encode("a b/c\xe4~", "/"), "a%20b/c%E4~");
}

TEST(HexTest, EachByteHasTwoLowerCaseDigits) {
  const std::array<unsigned char, 3> bytes{0x00, 0x0a, 0xff};
  EXPECT_EQ(to_hex(bytes), "000aff");
}

TEST(AsciiTest, TrimmingRemovesOnlyTheGivenCharactersAtTheEnds) {
  EXPECT_EQ(trimmed(" \ta b\t "), "a b");
  EXPECT_EQ(trimmed(" a\r"), "a\r");
  EXPECT_EQ(trimmed(" a\r", " \r"), "a");
  EXPECT_EQ(trimmed("  "), "");
}

TEST(SizeUnitTest, UnitsArePowersOf1024InAnyCase) {
  EXPECT_EQ(size_unit_shift(""), 0U);
  EXPECT_EQ(size_unit_shift("B"), 0U);
  EXPECT_EQ(size_unit_shift("kb"), 10U);
  EXPECT_EQ(size_unit_shift("MiB"), 20U);
  EXPECT_EQ(size_unit_shift("p"), 50U);
  for (const char* bad : {"x", "kk", "ki", "ib"}) EXPECT_FALSE(size_unit_shift(bad)) << bad;
}

}  // namespace
}  // namespace core
