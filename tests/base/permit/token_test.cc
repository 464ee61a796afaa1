#include "base/permit/token.h"

#include <gtest/gtest.h>

#include "base/core/encoding/codec.h"
#include "tests/base/support/golden.h"

namespace permit {
namespace {

Token sample() {
  return make_token("web", {{Right::read, "orders/"}, {Right::view}}, "secret", "0123456789abcdef");
}

TEST(TokenTest, OnlyWhoHasTheSecretIsItsHolder) {
  const Tokens tokens{{"web", sample()}};
  EXPECT_EQ(holder_of(tokens, {"web", "secret"}), &tokens.at("web"));
  for (const char* wrong : {"", "Secret", "secre", "secret "}) {
    EXPECT_EQ(holder_of(tokens, {"web", wrong}), nullptr);
  }
  EXPECT_EQ(holder_of(tokens, {"we", "secret"}), nullptr);
}

TEST(TokenTest, WhatAHolderShowsIsTakenApart) {
  const auto claim = parse_claim("web.a.b");
  ASSERT_TRUE(claim);
  EXPECT_EQ(claim->name, "web");
  EXPECT_EQ(claim->secret, "a.b");
  EXPECT_EQ(text_of(*claim), "web.a.b");
  for (const char* bad : {"", ".", "web", "web.", ".secret"}) EXPECT_FALSE(parse_claim(bad)) << bad;
}

TEST(TokenTest, WhatIsKeptComesBackAndHasNoSecret) {
  const TokenFields fields = fields_of(sample());
  EXPECT_EQ(fields.at("grants"), "read:orders/\nviewer\n");
  EXPECT_EQ(fields.at("sha-256"), "K7gNU3sdo+OL0wNhqoVWhr3g6s1xYv72ol/pe/Unols=");
  for (const auto& [name, value] : fields) EXPECT_EQ(value.find("secret"), std::string::npos);
  EXPECT_EQ(*parse_token("web", fields), sample());
}

TEST(TokenTest, ALimitedTokenKeepsItsEncodingAndLacksTheFieldThatOlderReleasesRequire) {
  Token token = sample();
  EXPECT_FALSE(is_limited(token));
  token.grants.push_back({Right::append, "jobs/7", true});
  EXPECT_TRUE(is_limited(token));
  token.expires_at_ms = 1'800'000'000'999;
  EXPECT_EQ(expiry_text(token), "2027-01-15T08:00:00Z");
  const std::string written = core::encoded(fields_of(token));
  const std::string bytes = tests::golden("streams/limited_token_11.bin", written);
  EXPECT_EQ(bytes, written);
  TokenFields fields = core::decoded<TokenFields>(bytes).value();
  EXPECT_EQ(parse_token("web", fields).value(), token);
  EXPECT_FALSE(fields.contains("grants"));
  for (const char* invalid : {"", "0", "-1", "soon", "253402300800000"}) {
    fields["expires-at-ms"] = invalid;
    EXPECT_FALSE(parse_token("web", fields)) << invalid;
  }
  fields.erase("expires-at-ms");
  EXPECT_EQ(parse_token("web", fields).error().context, "'expires-at-ms' is missing");
}

TEST(TokenTest, WhatMakesNoSenseIsRefusedWithTheReason) {
  const TokenFields good = fields_of(sample());
  const auto told = [&](const char* name, std::string value) {
    TokenFields fields = good;
    fields[name] = std::move(value);
    const auto token = parse_token("web", fields);
    return token ? std::string("accepted") : token.error().context;
  };
  EXPECT_EQ(told("grants", ""), "the access token has no grants");
  EXPECT_TRUE(told("grants", "all").starts_with("all: must be viewer"));
  EXPECT_EQ(told("grants", "read:" + std::string(1100, 'x')),
            "'grants' has 1105 bytes, but the limit is 1024");
  EXPECT_EQ(told("sha-256", "AAAA"), "the access token has a malformed secret hash or SCRAM key");
  EXPECT_EQ(told("scram-sha-256", "1:AAAA:AAAA:AAAA"),
            "the access token has a malformed secret hash or SCRAM key");
  EXPECT_EQ(parse_token("web", {}).error().context, "'grants' is missing");
  EXPECT_EQ(parse_token("a.b", good).error().context,
            "'a.b': a token name must be 1 to 64 letters, digits, dashes or underscores");
}

}  // namespace
}  // namespace permit
