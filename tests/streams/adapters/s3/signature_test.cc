#include "streams/adapters/s3/signature.h"

#include <gtest/gtest.h>

#include "base/core/encoding/percent.h"

namespace adapters::s3 {
namespace {

// The requests and signatures that Amazon publishes as examples of Signature Version 4 for S3.

const Credentials kCredentials{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
                               ""};
constexpr const char* kDate = "20130524T000000Z";
constexpr const char* kEmpty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

std::string signature_of(Signable request) {
  request.headers.emplace_back("host", "examplebucket.s3.amazonaws.com");
  request.headers.emplace_back("x-amz-content-sha256", request.sha256);
  request.headers.emplace_back("x-amz-date", kDate);
  const std::string value = authorization(request, kCredentials, "us-east-1", kDate);
  return value.substr(value.find("Signature=") + 10);
}

TEST(SignatureTest, AReadOfARangeIsSignedAsPublished) {
  const Signable request{"GET", "/test.txt", {}, {{"range", "bytes=0-9"}}, kEmpty};
  EXPECT_EQ(signature_of(request),
            "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
}

TEST(SignatureTest, AWriteIsSignedAsPublished) {
  const Signable request{
      "PUT",
      "/" + core::percent_encode("test$file.text", "/"),
      {},
      {{"x-amz-storage-class", "REDUCED_REDUNDANCY"}, {"date", "Fri, 24 May 2013 00:00:00 GMT"}},
      "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072"};
  EXPECT_EQ(signature_of(request),
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
}

TEST(SignatureTest, AQueryWithoutAValueIsSignedAsPublished) {
  const Signable request{"GET", "/", {{"lifecycle", ""}}, {}, kEmpty};
  EXPECT_EQ(signature_of(request),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
}

TEST(SignatureTest, AListIsSignedAsPublishedInWhateverOrderItsQueryIs) {
  const Signable request{"GET", "/", {{"prefix", "J"}, {"max-keys", "2"}}, {}, kEmpty};
  EXPECT_EQ(signature_of(request),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST(SignatureTest, WhatIsSignedIsNamedAndTheSecretIsNot) {
  const Signable request{"GET", "/", {}, {{"b", "2"}, {"a", "1"}}, kEmpty};
  const std::string value = authorization(request, kCredentials, "eu-west-1", kDate);
  EXPECT_TRUE(
      value.starts_with("AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/"
                        "eu-west-1/s3/aws4_request,SignedHeaders=a;b,Signature="));
  EXPECT_EQ(value.find(kCredentials.secret_key), std::string::npos);
}

TEST(SignatureTest, SpaceAroundAndWithinAValueDoesNotMatter) {
  EXPECT_EQ(signature_of({"GET", "/", {}, {{"range", " bytes=0-9  x "}}, kEmpty}),
            signature_of({"GET", "/", {}, {{"range", "bytes=0-9 x"}}, kEmpty}));
}

TEST(SignatureTest, AllButUnreservedCharactersAreEncoded) {
  EXPECT_EQ(core::percent_encode("aZ09-._~/ +=\xc3\xa4", "/"), "aZ09-._~/%20%2B%3D%C3%A4");
  EXPECT_EQ(core::percent_encode("a/b"), "a%2Fb");
  EXPECT_EQ(canonical_query({{"uploads", ""}, {"prefix", "a b/"}, {"list-type", "2"}}),
            "list-type=2&prefix=a%20b%2F&uploads=");
}

TEST(SignatureTest, ATimeIsWrittenInBasicIso8601) {
  EXPECT_EQ(amz_date(1369353600'000), kDate);
}

}  // namespace
}  // namespace adapters::s3
