#include "base/core/encoding/crc32c.h"

#include <gtest/gtest.h>

#include <string>

namespace core {
namespace {

// Vectors of RFC 3720, appendix B.4.
TEST(Crc32cTest, AgreesWithThePublishedVectors) {
  EXPECT_EQ(crc32c("123456789"), 0xE3069283u);
  EXPECT_EQ(crc32c(""), 0u);
  EXPECT_EQ(crc32c(std::string(32, '\0')), 0x8A9136AAu);
  EXPECT_EQ(crc32c(std::string(32, '\xff')), 0x62A8AB43u);
}

TEST(Crc32cTest, MayBeComputedInPieces) {
  std::string text;
  for (int i = 0; i < 1000; ++i) text += std::to_string(i);
  for (std::size_t cut = 0; cut < text.size(); cut += 7) {
    const std::string_view view(text);
    EXPECT_EQ(extend_crc32c(crc32c(view.substr(0, cut)), view.substr(cut)), crc32c(text));
  }
}

TEST(Crc32cTest, BytesThatEndWithTheirOwnAreTakenAndNoOthers) {
  std::string bytes = "abc";
  append_crc32c(bytes);
  EXPECT_EQ(bytes.size(), 3 + kCrc32cSize);
  EXPECT_EQ(before_crc32c(bytes), "abc");
  EXPECT_EQ(before_crc32c(std::string(4, '\0')), "") << "that of nothing";
  bytes[1] = 'x';
  EXPECT_EQ(before_crc32c(bytes), std::nullopt);
  EXPECT_EQ(before_crc32c("abc"), std::nullopt) << "too short";
}

}  // namespace
}  // namespace core
