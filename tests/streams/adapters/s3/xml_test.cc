#include "streams/adapters/s3/xml.h"

#include <gtest/gtest.h>

namespace adapters::s3 {
namespace {

TEST(S3XmlTest, AListPageHasItsKeysDecodedAndSaysWhereItGoesOn) {
  const auto page = parse_list_page(
      R"(<?xml version="1.0"?><ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">)"
      "<EncodingType>url</EncodingType><IsTruncated>true</IsTruncated>"
      "<NextContinuationToken>t=1&amp;</NextContinuationToken>"
      "<Contents><Key>a%2Fb+c%25</Key><Size>5</Size><ETag>&quot;x&quot;</ETag></Contents>"
      "<Contents><Key>d</Key><Size>18446744073709551615</Size></Contents></ListBucketResult>");
  ASSERT_TRUE(page) << page.error().context;
  EXPECT_EQ(*page, (ListPage{{{"a/b c%", 5}, {"d", 18446744073709551615U}}, "t=1&"}));
}

TEST(S3XmlTest, AListThatIsCutShortWithoutATokenOrHasNoSizesIsNone) {
  EXPECT_FALSE(
      parse_list_page("<ListBucketResult><IsTruncated>true</IsTruncated>"
                      "</ListBucketResult>"));
  EXPECT_FALSE(
      parse_list_page("<ListBucketResult><Contents><Key>a</Key><Size>-1</Size></Contents>"
                      "</ListBucketResult>"));
  EXPECT_FALSE(parse_list_page("<html><body>Sign in to this hotel</body></html>"));
  EXPECT_FALSE(parse_list_page("<ListBucketResult><Contents>"));
  EXPECT_TRUE(parse_list_page("<ListBucketResult/>"));
}

TEST(S3XmlTest, AnErrorSaysItsCodeAndAnythingElseNone) {
  EXPECT_EQ(parse_error("<Error><Code>NoSuchKey</Code><Message>m</Message></Error>"),
            (ErrorBody{"NoSuchKey", "m", ""}));
  EXPECT_EQ(parse_error("busy"), ErrorBody{});
  EXPECT_EQ(parse_error(""), ErrorBody{});
}

TEST(S3XmlTest, AnUploadHasAnId) {
  EXPECT_EQ(*parse_upload_id("<InitiateMultipartUploadResult><UploadId>u1</UploadId>"
                             "</InitiateMultipartUploadResult>"),
            "u1");
  EXPECT_FALSE(parse_upload_id("<InitiateMultipartUploadResult/>"));
  EXPECT_EQ(*parse_started_uploads("<ListMultipartUploadsResult><Upload><Key>k</Key>"
                                   "<UploadId>u</UploadId><Initiated>2026-01-31T12:00:00.000Z"
                                   "</Initiated></Upload></ListMultipartUploadsResult>"),
            (std::vector<StartedUpload>{{"k", "u", "2026-01-31T12:00:00.000Z"}}));
}

TEST(S3XmlTest, DeletionsAreAskedForByNameAndTheirErrorsNamed) {
  EXPECT_EQ(delete_body({"a", "b<&>"}),
            R"(<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Object><Key>a</Key>)"
            "</Object><Object><Key>b&lt;&amp;&gt;</Key></Object><Quiet>true</Quiet></Delete>");
  EXPECT_EQ(*parse_delete_errors("<DeleteResult><Error><Key>a</Key><Code>AccessDenied</Code>"
                                 "<Message>no</Message></Error></DeleteResult>"),
            (std::vector<KeyError>{{"a", {"AccessDenied", "no", ""}}}));
  EXPECT_TRUE(parse_delete_errors("<DeleteResult/>")->empty());
}

TEST(S3XmlTest, PartsAreCompletedInOrder) {
  EXPECT_EQ(complete_body({"\"e1\"", "e2"}),
            R"(<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Part>)"
            "<PartNumber>1</PartNumber><ETag>\"e1\"</ETag></Part><Part><PartNumber>2</PartNumber>"
            "<ETag>e2</ETag></Part></CompleteMultipartUpload>");
}

TEST(S3XmlTest, VersionsAndRulesAreSeen) {
  EXPECT_EQ(*parse_versioning("<VersioningConfiguration><Status>Enabled</Status>"
                              "</VersioningConfiguration>"),
            "Enabled");
  EXPECT_EQ(*parse_versioning("<VersioningConfiguration/>"), "");
  EXPECT_EQ(*count_expiring_rules(
                "<LifecycleConfiguration>"
                "<Rule><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>"
                "<Rule><Status>Disabled</Status><Expiration><Days>1</Days></Expiration></Rule>"
                "<Rule><Status>Enabled</Status><AbortIncompleteMultipartUpload/></Rule>"
                "</LifecycleConfiguration>"),
            1u);
}

}  // namespace
}  // namespace adapters::s3
