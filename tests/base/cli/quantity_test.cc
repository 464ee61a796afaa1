#include "base/cli/quantity.h"

#include <gtest/gtest.h>

namespace app {
namespace {

TEST(QuantityTest, BytesTakeAUnit) {
  EXPECT_EQ(*parse_bytes("100"), 100U);
  EXPECT_EQ(*parse_bytes("64k"), 64U << 10);
  EXPECT_EQ(*parse_bytes("10MiB"), 10U << 20);
  EXPECT_EQ(*parse_bytes("2GB"), 2ULL << 30);
  for (const char* bad :
       {"", "k", "1x", "1kk", "-1", "1.5M", "99999999999999999999", "20000000T"}) {
    EXPECT_FALSE(parse_bytes(bad).has_value()) << bad;
  }
}

TEST(QuantityTest, HttpUrlsAreTakenApart) {
  EXPECT_EQ(*parse_http_url("http://127.0.0.1:4437"), (HttpUrl{"127.0.0.1", 4437, ""}));
  EXPECT_EQ(*parse_http_url("http://h/a/b/"), (HttpUrl{"h", 80, "/a/b"}));
  EXPECT_EQ(*parse_http_url("HTTP://[::1]:1/"), (HttpUrl{"::1", 1, ""}));
  EXPECT_EQ(parse_http_url("http://[::1]:1")->text(), "http://[::1]:1");
  EXPECT_EQ(*parse_http_url("https://h/"), (HttpUrl{"h", 443, "", true}));
  EXPECT_EQ(parse_http_url("https://h:1")->text(), "https://h:1");
  EXPECT_EQ(*parse_http_urls("http://a:1,http://b"), (HttpUrls{{"a", 1, ""}, {"b", 80, ""}}));
  EXPECT_FALSE(parse_http_urls("http://a,").has_value());
  for (const char* bad :
       {"", "127.0.0.1:4437", "ftp://h", "https:/h", "http://", "http://:1", "http://h:0",
        "http://h:99999", "http://h:x", "http://u@h", "http://h/?a=b", "http://h h"}) {
    EXPECT_FALSE(parse_http_url(bad).has_value()) << bad;
  }
}

}  // namespace
}  // namespace app
