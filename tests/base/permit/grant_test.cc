#include "base/permit/grant.h"

#include <gtest/gtest.h>

namespace permit {
namespace {

bool may(const char* grant, Right right, std::string name = {}) {
  return is_granted({*parse_grant(grant)}, {right, std::move(name)});
}

TEST(GrantTest, AnAdminMayEverything) {
  for (const Right right : {Right::view, Right::operate, Right::admin, Right::see, Right::read,
                            Right::append, Right::manage}) {
    EXPECT_TRUE(may("admin", right, "any"));
  }
}

TEST(GrantTest, AnOperatorChangesEverythingButTokensAndReadsNoStreams) {
  EXPECT_TRUE(may("operator", Right::view));
  EXPECT_TRUE(may("operator", Right::operate));
  EXPECT_FALSE(may("operator", Right::admin));
  EXPECT_FALSE(may("operator", Right::see, "a"));
  EXPECT_TRUE(may("viewer", Right::view));
  EXPECT_FALSE(may("viewer", Right::operate));
  EXPECT_FALSE(may("viewer", Right::read, "a"));
}

TEST(GrantTest, RightsOverNamesHoldBelowTheirPrefix) {
  EXPECT_TRUE(may("read:orders/", Right::read, "orders/eu"));
  EXPECT_FALSE(may("read:orders/", Right::read, "orders"));
  EXPECT_FALSE(may("read:orders/", Right::read, "order"));
  EXPECT_TRUE(may("read:", Right::read, "anything"));
  EXPECT_FALSE(may("read:", Right::view));
}

TEST(GrantTest, WhoReadsDoesNotAppendAndTheOtherWayRound) {
  EXPECT_FALSE(may("read:", Right::append, "a"));
  EXPECT_FALSE(may("append:", Right::read, "a"));
  for (const char* grant : {"read:a", "append:a", "manage:a"}) {
    EXPECT_TRUE(may(grant, Right::see, "a")) << grant;
    EXPECT_FALSE(may(grant, Right::see, "b")) << grant;
  }
  for (const Right right : {Right::read, Right::append, Right::manage}) {
    EXPECT_TRUE(may("manage:a", right, "ab"));
  }
  EXPECT_FALSE(may("append:a", Right::manage, "a"));
}

TEST(GrantTest, AnExactGrantCoversOneNameAndNoListing) {
  EXPECT_TRUE(may("read=chat/1", Right::read, "chat/1"));
  EXPECT_TRUE(may("manage=chat/1", Right::append, "chat/1"));
  for (const char* name : {"chat/10", "chat/1/a", "chat/", ""}) {
    EXPECT_FALSE(may("manage=chat/1", Right::see, name)) << name;
  }
  const Need listing{Right::see, "chat/1", true};
  EXPECT_FALSE(is_granted({*parse_grant("read=chat/1")}, listing));
  EXPECT_TRUE(is_granted({*parse_grant("read:chat/1")}, listing));
}

TEST(GrantTest, NothingIsGrantedByNothing) {
  EXPECT_FALSE(is_granted({}, {Right::view}));
  EXPECT_FALSE(is_granted({}, {Right::see}));
}

TEST(GrantTest, ItsTextComesBack) {
  for (const char* text : {"viewer", "operator", "admin", "read:", "append:a b/", "manage:a:b",
                           "read:a=b", "read=a:b"}) {
    EXPECT_EQ(text_of(*parse_grant(text)), text);
  }
  for (const char* bad :
       {"", "read", "viewer:a", "see:a", "Read:", "root", ":", "read=", "admin=a"}) {
    const auto refused = parse_grant(bad);
    ASSERT_FALSE(refused) << bad;
    EXPECT_TRUE(refused.error().context.starts_with(std::string(bad) + ": must be viewer, "));
  }
}

}  // namespace
}  // namespace permit
