#include "streams/adapters/s3/place.h"

#include <gtest/gtest.h>

namespace adapters::s3 {
namespace {
namespace place_test {

std::string refusal(const std::string& url) {
  const auto place = parse_place(url);
  return place ? "accepted" : place.error().context;
}

TEST(S3PlaceTest, TheDefaultEndpointIsInTheRegionsPartition) {
  EXPECT_EQ(aws_endpoint("s3", "eu-west-1"), "https://s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(aws_endpoint("s3", "cn-north-1"), "https://s3.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(aws_endpoint("s3", "eusc-de-east-1"), "https://s3.eusc-de-east-1.amazonaws.eu");
}

TEST(S3PlaceTest, AUrlSaysBucketPrefixAndOptions) {
  const std::string url =
      "s3://my-bucket/some/where?region=eu-west-1&endpoint=http://127.0.0.1:9000&path-style=true";
  const Place place{"my-bucket", "some/where/", "eu-west-1", "http://127.0.0.1:9000", true};
  EXPECT_EQ(*parse_place(url), place);
  EXPECT_EQ(text_of(place), url);
  EXPECT_EQ(*parse_place("s3://abc"), (Place{"abc", "", "", "", false}));
  EXPECT_EQ(*parse_place("s3://abc/"), *parse_place("s3://abc"));
  EXPECT_EQ(parse_place("s3://abc?endpoint=https%3A%2F%2Fh%3A1/")->endpoint, "https://h:1");
}

TEST(S3PlaceTest, AUrlCanNameAProfile) {
  const std::string url = "s3://abc?profile=a%26b";
  EXPECT_EQ(parse_place(url)->profile, "a&b");
  EXPECT_EQ(text_of(*parse_place(url)), url);
  EXPECT_NE(refusal("s3://abc?profile=").find("profile= must be"), std::string::npos);
}

TEST(S3PlaceTest, WhatMakesNoSenseIsRefusedWithTheRule) {
  EXPECT_NE(refusal("s3://Ab").find("bucket name"), std::string::npos);
  EXPECT_NE(refusal("s3://").find("bucket name"), std::string::npos);
  EXPECT_NE(refusal("s3://abc/a//b").find("prefix"), std::string::npos);
  EXPECT_NE(refusal("s3://abc/../b").find("prefix"), std::string::npos);
  EXPECT_NE(refusal("s3://abc?endpoint=ftp://h").find("endpoint="), std::string::npos);
  EXPECT_NE(refusal("s3://abc?endpoint=http://h/path").find("endpoint="), std::string::npos);
  EXPECT_NE(refusal("s3://abc?path-style=yes").find("path-style="), std::string::npos);
  EXPECT_NE(refusal("s3://abc?region").find("name=value"), std::string::npos);
  EXPECT_NE(refusal("s3://abc?region=a%2").find("%"), std::string::npos);
  EXPECT_NE(refusal("s3://abc?acl=x").find("the only supported options"), std::string::npos);
}

TEST(S3PlaceTest, CredentialsInAUrlAreRefusedAndNotRepeated) {
  const std::string said = refusal("s3://KEY:hidden@abc");
  EXPECT_NE(said.find("AWS_ACCESS_KEY_ID"), std::string::npos);
  EXPECT_EQ(said.find("hidden"), std::string::npos);
}

TEST(S3PlaceTest, PathStyleIsUsedWhereAVirtualHostCannotWork) {
  const auto is_path = [](const char* url) { return uses_path_style(*parse_place(url)); };
  EXPECT_TRUE(is_path("s3://abc?endpoint=http://127.0.0.1:9000"));
  EXPECT_TRUE(is_path("s3://abc?endpoint=https://[::1]:9000&path-style=false"));
  EXPECT_TRUE(is_path("s3://a.b.c?endpoint=https://h.example"));
  EXPECT_TRUE(is_path("s3://abc?endpoint=https://h.example&path-style=true"));
  EXPECT_FALSE(is_path("s3://abc?endpoint=https://1.h.example"));
  EXPECT_FALSE(is_path("s3://a.b.c?endpoint=http://h.example"));
  const std::string chosen = "s3://a.b.c?endpoint=https://h.example&path-style=false";
  EXPECT_FALSE(is_path(chosen.c_str()));
  EXPECT_EQ(text_of(*parse_place(chosen)), chosen);
}

TEST(S3PlaceTest, AHostHasItsPortUnlessItIsTheSchemesOwn) {
  EXPECT_EQ(host_of("https://h.example"), "h.example");
  EXPECT_EQ(host_of("https://h.example:443"), "h.example");
  EXPECT_EQ(host_of("http://127.0.0.1:9000"), "127.0.0.1:9000");
}

}  // namespace place_test
}  // namespace
}  // namespace adapters::s3
