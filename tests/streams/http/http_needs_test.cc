#include <gtest/gtest.h>

#include "streams/http/admin_handler.h"
#include "streams/http/stream_handler.h"

namespace drivers {
namespace {

using core::HttpMethod;
using permit::Need;
using permit::Right;
using Needs = std::vector<Need>;

core::HttpRequest request(HttpMethod method, std::string target) {
  core::HttpRequest asked;
  asked.method = method;
  asked.target = std::move(target);
  return asked;
}

Needs of_streams(HttpMethod method, std::string target) {
  return stream_needs(request(method, std::move(target)), {});
}

Needs of_admin(HttpMethod method, std::string target) {
  return admin_needs(request(method, std::move(target)), {});
}

TEST(HttpNeedsTest, EachMethodNeedsItsRightOverTheName) {
  EXPECT_EQ(of_streams(HttpMethod::get, "/v1/stream/a%2Fb?offset=-1"),
            (Needs{{Right::read, "a/b"}}));
  EXPECT_EQ(of_streams(HttpMethod::head, "/v1/stream/a"), (Needs{{Right::see, "a"}}));
  EXPECT_EQ(of_streams(HttpMethod::post, "/v1/stream/a"), (Needs{{Right::append, "a"}}));
  EXPECT_EQ(of_streams(HttpMethod::put, "/v1/stream/a"), (Needs{{Right::manage, "a"}}));
  EXPECT_EQ(of_streams(HttpMethod::remove, "/v1/stream/a"), (Needs{{Right::manage, "a"}}));
  EXPECT_EQ(of_streams(HttpMethod::other, "/v1/stream/a"), (Needs{{Right::manage, "a"}}));
  EXPECT_EQ(of_streams(HttpMethod::options, "/v1/stream/a"), Needs());
}

TEST(HttpNeedsTest, ATrimIsNoAppend) {
  for (const char* target : {"/v1/stream/a?trim_before=-1", "/v1/stream/a?trim%5Fbefore=x",
                             "/v1/stream/a?trim_before=1&trim_before=2"}) {
    EXPECT_EQ(of_streams(HttpMethod::post, target), (Needs{{Right::manage, "a"}})) << target;
  }
}

TEST(HttpNeedsTest, AListNeedsAllThatItMayShow) {
  EXPECT_EQ(of_streams(HttpMethod::get, "/v1/stream/"), (Needs{{Right::see, "", true}}));
  EXPECT_EQ(of_streams(HttpMethod::get, "/v1/stream/?prefix=orders/"),
            (Needs{{Right::see, "orders/", true}}));
}

TEST(HttpNeedsTest, AForkNeedsItsSourceAsWell) {
  core::HttpRequest fork = request(HttpMethod::put, "/v1/stream/b");
  fork.fields.add("stream-forked-from", "/v1/stream/a?x");
  EXPECT_EQ(stream_needs(fork, {}), (Needs{{Right::manage, "b"}, {Right::read, "a"}}));
  core::HttpRequest odd = request(HttpMethod::put, "/v1/stream/b");
  odd.fields.add("Stream-Forked-From", "elsewhere");
  EXPECT_EQ(stream_needs(odd, {}), (Needs{{Right::manage, "b"}, {Right::see, ""}}));
}

TEST(HttpNeedsTest, WhatIsNoStreamIsForWhoMaySeeAll) {
  for (const char* target : {"/", "/v1/stream//b", "/v1/stream/%zz", "/other"}) {
    EXPECT_EQ(of_streams(HttpMethod::get, target), (Needs{{Right::see, ""}})) << target;
  }
}

// A root may lie within the usual one: the name is what is behind the longer one, everywhere.
TEST(HttpNeedsTest, AStreamHasOneNameAtBothListeners) {
  const durable::StreamRoots roots({"/v1/stream/tenant/"});
  const core::HttpRequest asked = request(HttpMethod::get, "/v1/stream/tenant/a");
  EXPECT_EQ(stream_needs(asked, roots), (Needs{{Right::read, "a"}}));
  EXPECT_EQ(admin_needs(asked, roots), (Needs{{Right::read, "a"}}));
}

TEST(HttpNeedsTest, AdministrationIsLookedAtChangedAndGuarded) {
  EXPECT_EQ(of_admin(HttpMethod::get, "/metrics"), (Needs{{Right::view}}));
  EXPECT_EQ(of_admin(HttpMethod::get, "/v1/stream/__groups?node=2"), (Needs{{Right::view}}));
  EXPECT_EQ(of_streams(HttpMethod::get, "/v1/stream/__groups"), (Needs{{Right::view}}));
  EXPECT_EQ(of_streams(HttpMethod::get, "/v1/stream/__ds/compaction?node=2&topic=t"),
            (Needs{{Right::view}}));
  EXPECT_EQ(of_admin(HttpMethod::post, "/admin/compaction/enable"), (Needs{{Right::operate}}));
  EXPECT_EQ(of_admin(HttpMethod::post, "/admin/transfer"), (Needs{{Right::operate}}));
  EXPECT_EQ(of_admin(HttpMethod::get, "/admin/tokens"), (Needs{{Right::admin}}));
  EXPECT_EQ(of_admin(HttpMethod::remove, "/admin/tokens/a"), (Needs{{Right::admin}}));
  EXPECT_EQ(of_admin(HttpMethod::post, "/admin/abandon-objects"), (Needs{{Right::admin}}));
  EXPECT_EQ(of_admin(HttpMethod::get, "/ready"), Needs());
  EXPECT_EQ(of_admin(HttpMethod::get, "/v1/stream/a"), (Needs{{Right::read, "a"}}));
}

}  // namespace
}  // namespace drivers
