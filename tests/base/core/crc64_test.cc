#include "base/core/encoding/crc64.h"

#include <gtest/gtest.h>

namespace core {
namespace {

TEST(Crc64Test, GivesTheCheckValueOfItsKind) {
  EXPECT_EQ(extend_crc64(0, "123456789"), 0x995dc9bbdf1939faU);  // CRC-64/XZ.
}

TEST(Crc64Test, OfTwoPiecesIsThatOfBoth) {
  EXPECT_EQ(extend_crc64(extend_crc64(0, "1234"), "56789"), extend_crc64(0, "123456789"));
  EXPECT_EQ(extend_crc64(0, ""), 0U);
}

}  // namespace
}  // namespace core
