#include "streams/adapters/s3/answer.h"

#include <gtest/gtest.h>

#include "streams/adapters/s3/multipart.h"

namespace adapters::s3 {
namespace {

Meaning meaning(int status, const char* code = "") {
  Answer answer;
  answer.status = status;
  answer.was_sent = true;
  return meaning_of(answer, code);
}

TEST(S3AnswerTest, WithoutAnAnswerOnlyWhatWasNotSentDidNotHappen) {
  Answer answer;
  EXPECT_EQ(meaning_of(answer, ""), Meaning::later);
  answer.was_sent = true;
  EXPECT_EQ(meaning_of(answer, ""), Meaning::unclear);
}

TEST(S3AnswerTest, AConflictOfRequestsIsNotAnObjectThatExists) {
  EXPECT_EQ(meaning(409, "ConditionalRequestConflict"), Meaning::later);
  EXPECT_EQ(meaning(412, "PreconditionFailed"), Meaning::exists);
  EXPECT_EQ(meaning(412), Meaning::exists);
  EXPECT_EQ(meaning(409, "BucketNotEmpty"), Meaning::refused);
}

TEST(S3AnswerTest, ABusyStoreDidNothingAndABrokenOneMayHave) {
  EXPECT_EQ(meaning(503, "SlowDown"), Meaning::later);
  EXPECT_EQ(meaning(429), Meaning::later);
  EXPECT_EQ(meaning(400, "RequestTimeout"), Meaning::later);
  EXPECT_EQ(meaning(503), Meaning::unclear);  // Perhaps a proxy's.
  EXPECT_EQ(meaning(500, "InternalError"), Meaning::unclear);
  EXPECT_EQ(meaning(504), Meaning::unclear);
}

TEST(S3AnswerTest, AMissingBucketIsNotAMissingObject) {
  EXPECT_EQ(meaning(404, "NoSuchKey"), Meaning::absent);
  EXPECT_EQ(meaning(404), Meaning::absent);
  EXPECT_EQ(meaning(404, "NoSuchBucket"), Meaning::refused);
  EXPECT_EQ(meaning(404, "NoSuchUpload"), Meaning::refused);
}

TEST(S3AnswerTest, WhatNeedsAHumanIsRefused) {
  EXPECT_EQ(meaning(403, "AccessDenied"), Meaning::refused);
  EXPECT_EQ(meaning(400, "InvalidRequest"), Meaning::refused);
  EXPECT_EQ(meaning(501, "NotImplemented"), Meaning::refused);
  EXPECT_EQ(meaning(301, "PermanentRedirect"), Meaning::refused);
  EXPECT_EQ(meaning(403, "RequestTimeTooSkewed"), Meaning::skewed);
  EXPECT_EQ(meaning(507), Meaning::full);
  EXPECT_EQ(meaning(416, "InvalidRange"), Meaning::beyond);
  EXPECT_EQ(meaning(206), Meaning::done);
}

TEST(S3AnswerTest, ARangeIsWholeIfItHasAllThatThereIs) {
  EXPECT_EQ(parse_content_range("bytes 5-9/20"), (ContentRange{5, 9, 20}));
  for (const char* bad : {"", "bytes */20", "bytes 9-5/20", "bytes 5-20/20", "bytes 5-9/20x"}) {
    EXPECT_FALSE(parse_content_range(bad)) << bad;
  }
  EXPECT_TRUE(is_whole_range({5, 9, 20}, 5, 5, 5));
  EXPECT_TRUE(is_whole_range({5, 19, 20}, 5, 100, 15));
  EXPECT_FALSE(is_whole_range({5, 9, 20}, 5, 5, 4));   // Cut off.
  EXPECT_FALSE(is_whole_range({5, 9, 20}, 5, 10, 5));  // Fewer than there are.
  EXPECT_FALSE(is_whole_range({6, 10, 20}, 5, 5, 5));  // From elsewhere.
}

TEST(S3AnswerTest, ABodyIsCutIntoPartsOfOneSizeButForTheLast) {
  const std::vector<core::Bytes> parts = {core::Bytes(std::string("abc")), core::Bytes(),
                                          core::Bytes(std::string("defgh"))};
  std::string text;
  for (const auto& run : cut_into(parts, 4)) {
    for (const core::Bytes& piece : run) text += std::string(piece.view()) + ".";
    text += "|";
  }
  EXPECT_EQ(text, "abc.d.|efgh.|");
}

}  // namespace
}  // namespace adapters::s3
