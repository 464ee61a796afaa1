#include "base/core/url.h"

#include <gtest/gtest.h>

namespace core {
namespace {

TEST(UrlTest, EveryPartIsOptional) {
  EXPECT_EQ(split_url("ssh://u:p@h:22/a?b"), (UrlParts{"ssh", "u:p", "h:22", "/a?b"}));
  EXPECT_EQ(split_url("h/v1/"), (UrlParts{"", std::nullopt, "h", "/v1/"}));
  EXPECT_EQ(split_url("http://@"), (UrlParts{"http", "", "", ""}));
  EXPECT_EQ(split_url(""), UrlParts{});
}

TEST(UrlTest, NoPartOfAPasswordIsTakenForTheAddress) {
  EXPECT_EQ(split_url("https://u:p?@#@h/a@b"), (UrlParts{"https", "u:p?@#", "h", "/a@b"}));
}

TEST(UrlTest, AnEmptyPortDiffersFromAMissingPort) {
  EXPECT_EQ(split_address("h"), (AddressParts{"h", std::nullopt}));
  EXPECT_EQ(split_address("h:"), (AddressParts{"h", ""}));
  EXPECT_EQ(split_address("[::1]"), (AddressParts{"::1", std::nullopt}));
  EXPECT_EQ(split_address("[::1"), (AddressParts{"[::1", std::nullopt}));
  for (const char* text : {"[::1]:80", "[::1]80", "::1:80"}) {
    EXPECT_EQ(split_address(text), (AddressParts{"::1", "80"})) << text;
  }
}

}  // namespace
}  // namespace core
