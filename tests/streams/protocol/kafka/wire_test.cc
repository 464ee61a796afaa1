#include "streams/protocol/kafka/wire.h"

#include <gtest/gtest.h>

namespace kafka {
namespace {

class WireTest : public testing::TestWithParam<bool> {};

TEST_P(WireTest, WhatIsWrittenIsRead) {
  Writer out(GetParam());
  out.i8(-1);
  out.i16(-2);
  out.i32(1 << 30);
  out.i64(-5'000'000'000);
  out.boolean(true);
  out.uuid({1, ~0ULL});
  out.string("name");
  out.nullable_string(std::nullopt);
  out.bytes(std::string("\0x", 2));
  out.nullable_bytes(std::nullopt);
  out.array(2);
  out.null_array();
  out.end_struct();
  const std::string bytes = out.take() + "zz";  // Two elements for the array to be credible.

  Reader in(bytes, GetParam());
  EXPECT_EQ(in.i8("a"), -1);
  EXPECT_EQ(in.i16("b"), -2);
  EXPECT_EQ(in.i32("c"), 1 << 30);
  EXPECT_EQ(in.i64("d"), -5'000'000'000);
  EXPECT_TRUE(in.boolean("e"));
  EXPECT_EQ(in.uuid("f"), (Uuid{1, ~0ULL}));
  EXPECT_EQ(in.string("g"), "name");
  EXPECT_EQ(in.nullable_string("h"), std::nullopt);
  EXPECT_EQ(in.bytes("i"), std::string_view("\0x", 2));
  EXPECT_EQ(in.nullable_bytes("j"), std::nullopt);
  EXPECT_EQ(in.array("k"), 2u);
  EXPECT_EQ(in.nullable_array("l"), std::nullopt);
  in.end_struct();
  EXPECT_TRUE(in.finish());
  EXPECT_EQ(in.rest(), "zz");
}

TEST_P(WireTest, TheFirstFieldThatMakesNoSenseIsNamedAndNothingIsReadAfterIt) {
  Writer out(GetParam());
  out.bytes_length(1'000'000);
  const std::string bytes = out.take() + "few";
  Reader in(bytes, GetParam());
  EXPECT_EQ(in.bytes("records"), "");
  EXPECT_EQ(in.i8("next"), 0);
  EXPECT_EQ(in.finish().error().context, "field 'records' is malformed or truncated");
}

TEST_P(WireTest, AnArrayHasNoMoreElementsThanBytesAreLeft) {
  Writer out(GetParam());
  out.array(4);
  const std::string bytes = out.take() + "abc";
  Reader in(bytes, GetParam());
  EXPECT_EQ(in.array("topics"), 0u);
  EXPECT_FALSE(in.ok());
}

INSTANTIATE_TEST_SUITE_P(, WireTest, testing::Values(false, true),
                         [](const auto& param) { return param.param ? "Flexible" : "Old"; });

TEST(TaggedFieldsTest, TaggedFieldsThatAreNotKnownAreSkipped) {
  Writer out(true);
  out.tags(2);
  out.tag(0, "abc");
  out.tag(7, "");
  out.i8(5);
  const std::string bytes = out.take();
  Reader in(bytes, true);
  in.end_struct();
  EXPECT_EQ(in.i8("next"), 5);
  EXPECT_TRUE(in.finish());
}

TEST(TaggedFieldsTest, ANumberOfVariableLengthEndsAfterTenBytes) {
  const std::string bytes(20, '\xff');
  Reader in(bytes, true);
  EXPECT_EQ(in.uvarint("tag"), 0u);
  EXPECT_FALSE(in.ok());
}

}  // namespace
}  // namespace kafka
