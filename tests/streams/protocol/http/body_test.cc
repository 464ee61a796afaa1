#include "streams/protocol/http/body.h"

#include <gtest/gtest.h>

#include <string>

namespace durable {
namespace {

// What kLargestBody is reckoned from: nothing grows more than an array of digits.
TEST(BodyTest, ADenseJsonBodyGrowsSixfoldAtMost) {
  BodyFramer framer;
  std::string body = "[0";
  for (int i = 1; i < 3'000'000; ++i) body += ",0";  // Beyond 2^21: indexes of four bytes.
  body += "]";
  const auto framed = framer.frame("application/json", body, 1);
  ASSERT_TRUE(framed);
  EXPECT_EQ(framed->records, 3'000'000u);
  EXPECT_LE(framed->bytes.size(), 6 * body.size());
  EXPECT_LT(6 * kLargestBody, stream::kMaxBatchSize);
}

TEST(BodyTest, ABodyThatCouldOutgrowABatchIsRefused) {
  BodyFramer framer;
  const std::string body(kLargestBody + 1, ' ');  // Pages that nobody looks at.
  for (const char* type : {"application/json", "text/plain"}) {
    const auto refused = framer.frame(type, body, 1);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, core::Errc::limit);
    EXPECT_EQ(refused.error().context, "the request body exceeds the limit of 134217728 bytes");
  }
}

std::string text_of(const core::Result<std::vector<core::Bytes>>& parts) {
  std::string text;
  for (const core::Bytes& part : *parts) text += part.view();
  return text;
}

stream::BatchSlice slice_of(std::string_view type, std::string_view body) {
  BodyFramer framer;
  auto batch = framer.frame(type, body, 0).value();
  return {core::Bytes(std::move(batch.bytes)), 0, batch.records};
}

std::string stored(std::string_view json) {
  return text_of(join_body("application/json", {slice_of("application/json", json)}));
}

TEST(BodyTest, JsonIsStoredWithoutWhiteSpaceBetweenItsTokens) {
  EXPECT_EQ(stored(" { \"a b\" :\t[ 1 , 2 ]\r\n} "), "[{\"a b\":[1,2]}]");
  EXPECT_EQ(stored("[ {\"a\" : 1} , \" x \" ,\n[ ] ]"), "[{\"a\":1},\" x \",[]]");
}

TEST(BodyTest, JsonIsOtherwiseStoredByteForByte) {
  const std::string exact =
      "{\"b\":1.0000000000000000001,\"a\":-0.0e+05,\"a\":12345678901234567890123,"
      "\"s\":\"\\u00e9\\/ \\\" \u00e9\"}";
  EXPECT_EQ(stored(exact), "[" + exact + "]");
  EXPECT_EQ(stored("[ " + exact + " ,null]"), "[" + exact + ",null]");
}

TEST(BodyTest, WhiteSpaceIsJudgedBeforeItIsDropped) {
  BodyFramer framer;
  for (const char* body : {"1 2", "[1 2]", "tr ue", "{\"a\" \"b\"}", "- 1"}) {
    EXPECT_FALSE(framer.frame("application/json", body, 0)) << body;
  }
}

TEST(BodyTest, PiecesAreTogetherTheWholeBody) {
  const std::string_view json = "application/json";
  BodyPieces pieces(json);
  EXPECT_EQ(text_of(pieces.next({slice_of(json, "[1,2]"), slice_of(json, "3")}, false)), "[1,2,3");
  EXPECT_EQ(text_of(pieces.next({}, false)), "");
  EXPECT_EQ(text_of(pieces.next({slice_of(json, "4")}, false)), ",4");
  EXPECT_EQ(text_of(pieces.next({slice_of(json, "5")}, true)), ",5]");
  BodyPieces none(json);
  EXPECT_EQ(text_of(none.next({}, false)), "[");
  EXPECT_EQ(text_of(none.next({}, true)), "]");
  BodyPieces text("text/plain");
  EXPECT_EQ(text_of(text.next({slice_of("text/plain", "a,")}, false)), "a,");
  EXPECT_EQ(text_of(text.next({slice_of("text/plain", "b")}, true)), "b");
}

}  // namespace
}  // namespace durable
