#include "base/http/target.h"

#include <gtest/gtest.h>

namespace http {
namespace {

TEST(TargetTest, PathAndQueryAreCutApart) {
  EXPECT_EQ(split_target("/v1/stream/a?b=c?d").path, "/v1/stream/a");
  EXPECT_EQ(split_target("/v1/stream/a?b=c?d").query, "b=c?d");
  EXPECT_EQ(split_target("http://host:1/x?y").path, "/x");
  EXPECT_EQ(split_target("http://host").path, "/");
  EXPECT_EQ(split_target("https://host:1/x?y").path, "/x");
}

TEST(QueryTest, AParameterThatMattersIsThereOnceAndClean) {
  const Query query = Query::parse("offset=-1&&live=sse&x&empty=&t=1&t=2&c=now%0D%0A").value();
  EXPECT_EQ(query.single("offset").value(), "-1");
  EXPECT_EQ(query.single("absent").value(), std::nullopt);
  EXPECT_EQ(query.first("live"), "sse");
  EXPECT_EQ(query.single("empty").error().status, 400u);
  EXPECT_EQ(query.single("t").error().text, "the parameter 't' is given twice");
  EXPECT_EQ(query.single("c").error().text, "the parameter 'c' has control characters");
}

TEST(QueryTest, ABadlyEncodedQueryIsRefused) {
  EXPECT_FALSE(Query::parse("a=%f"));
}

}  // namespace
}  // namespace http
