#include "streams/protocol/http/target.h"

#include <gtest/gtest.h>

namespace durable {
namespace {

TEST(TargetTest, ANameIsWhatFollowsTheRoot) {
  EXPECT_EQ(parse_stream_name("/v1/stream/orders/eu"), "orders/eu");
  EXPECT_EQ(parse_stream_name("/v1/stream/a%20b"), "a b");
  EXPECT_EQ(stream_path("a b/c"), "/v1/stream/a%20b/c");
  EXPECT_EQ(parse_stream_name("/v1/stream/%C3%A9t%C3%A9/.hidden/...x"),
            "\u00e9t\u00e9/.hidden/...x");
}

TEST(TargetTest, WhatCannotBeANameIsRefused) {
  EXPECT_EQ(parse_stream_name("/v1/streams/x").error().status, 404u);
  EXPECT_EQ(parse_stream_name("/").error().status, 404u);
  for (const char* bad : {"/v1/stream/", "/v1/stream//x", "/v1/stream/a%0Ab", "/v1/stream/a%00",
                          "/v1/stream/%7F", "/v1/stream/%zz"}) {
    EXPECT_EQ(parse_stream_name(bad).error().status, 400u) << bad;
  }
  EXPECT_TRUE(parse_stream_name("/v1/stream/" + std::string(kMaxStreamName, 'x')));
  EXPECT_FALSE(parse_stream_name("/v1/stream/" + std::string(kMaxStreamName + 1, 'x')));
}

TEST(TargetTest, ANameMayHaveEmptySegments) {
  for (const std::string name : {"a//b", "a/", "a//"}) {
    EXPECT_EQ(parse_stream_name("/v1/stream/" + name), name);
    EXPECT_EQ(broken_name_rule(name), nullptr) << name;
  }
}

TEST(TargetTest, ANameOfTheFirstReleaseIsParsedButInvalidForANewStream) {
  for (const std::string path : {"%FE", "a/%C3%28", "%ED%A0%80", "..", "a/./b", "a/%2e%2e/b"}) {
    const auto name = parse_stream_name("/v1/stream/" + path);
    ASSERT_TRUE(name) << path;
    EXPECT_NE(broken_name_rule(*name), nullptr) << path;
  }
}

TEST(TargetTest, StreamsAreBelowTheLongestRootThatFits) {
  const StreamRoots roots({"/", "/v1/streams/"});
  EXPECT_EQ(roots.parse_stream_name("/v1/stream/a/b"), "a/b");
  EXPECT_EQ(roots.parse_stream_name("/v1/streams/a"), "a");
  EXPECT_EQ(roots.parse_stream_name("/v1/other"), "v1/other");
  EXPECT_EQ(roots.parse_stream_name("/").error().status, 400u);
  EXPECT_EQ(roots.parse_stream_name("//x").error().status, 400u);
  EXPECT_TRUE(roots.is_root("/") && roots.is_root("/v1/streams/") && roots.is_root("/v1/stream/"));
  EXPECT_FALSE(roots.is_root("/v1/"));
  EXPECT_EQ(StreamRoots({"/x/"}).parse_stream_name("/y/z").error().status, 404u);
}

TEST(TargetTest, ARootThatNoClientCouldReachIsRefused) {
  for (const char* good : {"/", "/v1/streams/", "/a/b/", "/.well-known/"}) {
    EXPECT_EQ(StreamRoots::broken_rule(good), nullptr) << good;
  }
  for (const char* bad :
       {"", "x", "/x", "x/", "//", "/a//b/", "/./", "/a/../", "/a b/", "/%41/", "/?/"}) {
    EXPECT_NE(StreamRoots::broken_rule(bad), nullptr) << bad;
  }
}

TEST(TargetTest, TheControlPathsAreReserved) {
  EXPECT_TRUE(is_reserved("__ds"));
  EXPECT_TRUE(is_reserved("__ds/subscriptions/x"));
  EXPECT_TRUE(is_reserved("__groups/3"));
  EXPECT_FALSE(is_reserved("__dsx"));
  EXPECT_FALSE(is_reserved("a/__ds"));
}

}  // namespace
}  // namespace durable
