#include "base/core/marker.h"

#include <gtest/gtest.h>

#include "tests/base/support/golden.h"

namespace core {
namespace {

const Marker kMarker{.kind = StoreKind::chain_wal,
                     .cluster = {0x0123456789abcdef, 0xfedcba9876543210},
                     .store = {1, 2},
                     .label = "orders"};

TEST(MarkerTest, IsWrittenAndReadAsItAlwaysWas) {
  const std::string stored = tests::golden("streams/marker_1.bin", encode_marker(kMarker));
  EXPECT_EQ(encode_marker(kMarker), stored);
  const auto read = decode_marker(stored);
  ASSERT_TRUE(read);
  EXPECT_EQ(*read, kMarker);
}

TEST(MarkerTest, EveryFlippedBitIsNoticed) {
  const std::string whole = encode_marker(kMarker);
  for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
    std::string damaged = whole;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_FALSE(decode_marker(damaged)) << "bit " << bit;
  }
}

TEST(MarkerTest, EveryPartOfItIsRefused) {
  const std::string whole = encode_marker(kMarker);
  for (std::size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(decode_marker(whole.substr(0, size))) << size << " bytes";
  }
  EXPECT_FALSE(decode_marker(whole + "x"));
}

TEST(MarkerTest, ItsNameHoldsTheIdentityAndTheKind) {
  EXPECT_EQ(marker_name(kMarker.cluster, StoreKind::objects),
            "clusters/0123456789abcdeffedcba9876543210/objects");
}

TEST(IdentityTest, TextIsReadBack) {
  const ClusterIdentity identity{1, 0xffffffffffffffff};
  EXPECT_EQ(text_of(identity), "0000000000000001ffffffffffffffff");
  EXPECT_EQ(parse_cluster_identity(text_of(identity)), identity);
}

TEST(IdentityTest, WhatIsNotTheOneWayToWriteItIsRefused) {
  for (const char* text :
       {"", "0", "0000000000000001FFFFFFFFFFFFFFFF", "0000000000000001fffffffffffffff",
        "0000000000000001ffffffffffffffff0", "-000000000000001ffffffffffffffff",
        "0000000000000001 fffffffffffffff", "g000000000000001ffffffffffffffff"}) {
    EXPECT_EQ(parse_cluster_identity(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace core
