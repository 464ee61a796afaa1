#include "base/core/encoding/number.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace core {
namespace {

TEST(NumberTest, AllOfATextIsTakenOrNothing) {
  EXPECT_EQ(parse_number<std::uint64_t>("18446744073709551615"), ~std::uint64_t{0});
  EXPECT_EQ(parse_number<std::uint64_t>("007"), 7u);
  EXPECT_EQ(parse_number<std::int32_t>("-7"), -7);
  EXPECT_EQ(parse_number<std::uint64_t>("ff", 16), 255u);
  for (const char* text : {"", "-1", "+1", " 1", "1 ", "1x", "18446744073709551616"}) {
    EXPECT_EQ(parse_number<std::uint64_t>(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace core
