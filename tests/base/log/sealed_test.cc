#include "base/log/sealed.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cmdlog {
namespace {

using core::Errc;
using testing::HasSubstr;

TEST(SealedTest, WhatWasSealedComesBack) {
  for (const std::string& body : {std::string(), std::string("body"), std::string(3, '\0')}) {
    const std::string bytes = seal(2, body);
    const auto opened = unseal(1, 3, bytes);
    ASSERT_TRUE(opened) << opened.error().context;
    EXPECT_EQ(*opened, body);
  }
}

TEST(SealedTest, EveryFlippedBitIsNoticed) {
  const std::string bytes = seal(2, "snapshot");
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    std::string damaged = bytes;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    const auto opened = unseal(0, 255, damaged);
    ASSERT_FALSE(opened) << "bit " << bit;
    EXPECT_EQ(opened.error().code, Errc::corrupt);
  }
}

TEST(SealedTest, WhatIsTooShortForAHeadIsDamaged) {
  const std::string bytes = seal(2, "");
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(unseal(1, 3, std::string_view(bytes).substr(0, size))) << size;
  }
}

TEST(SealedTest, AnotherVersionIsRefusedByItsNumber) {
  for (const std::uint8_t version : std::array<std::uint8_t, 2>{1, 4}) {
    const auto opened = unseal(2, 3, seal(version, "body"));
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().context, HasSubstr(std::to_string(version)));
    EXPECT_THAT(opened.error().context, HasSubstr("2 to 3"));
  }
}

}  // namespace
}  // namespace cmdlog
