#include "base/permit/jwt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/base/support/jwt_text.h"

namespace permit::jwt_test {

using testing::HasSubstr;

core::Result<Token> accept(const std::string& jwt) {
  TRY(const JwtClaims claims, read_jwt(jwt));
  return token_of(claims, {"app", "us", {"chat/", "news"}}, 50'000);
}

std::string refusal(const std::string& claims, const std::string& header = "{}") {
  const auto token = accept(tests::jwt_text(claims, header));
  return token ? "accepted" : token.error().context;
}

TEST(JwtTest, TheClaimsBecomeATokenWhoseNameNoStoredTokenCanHave) {
  const Token token = accept(tests::jwt_text(R"({"exp":100.5,"aud":["other","us"]})")).value();
  EXPECT_EQ(token.name, "jwt:app#ann");
  EXPECT_NE(broken_name_rule(token.name), nullptr);
  EXPECT_EQ(text_of(token.grants), "read=chat/1");
  EXPECT_FALSE(is_expired(token, 100'499));
  EXPECT_TRUE(is_expired(token, 100'500));
}

TEST(JwtTest, RequiredClaimsMustBePresentAndValid) {
  for (const std::string name : {"iss", "aud", "exp", "grants"}) {
    const char* remedy =
        name == "grants" ? ", unless the issuer has grant_rules in --jwt-issuers" : "";
    EXPECT_EQ(refusal("{\"" + name + "\":null}"), "the JWT's '" + name + "' is required" + remedy);
    for (const char* value : {"true", "[]", "[1]", R"({"a":"us"})", R"("a\nb")", "-1", "1e300"}) {
      EXPECT_THAT(refusal("{\"" + name + "\":" + value + "}"), HasSubstr("'" + name + "' must be"))
          << value;
    }
  }
  EXPECT_EQ(refusal(R"({"aud":"user"})"), "the JWT's 'aud' must contain 'us'");
  EXPECT_THAT(refusal(R"({"exp":1800000000000})"), HasSubstr("not milliseconds"));
}

TEST(JwtTest, NotBeforeAllowsFiveSecondsOfSkew) {
  EXPECT_EQ(refusal(R"({"nbf":55})"), "accepted");
  EXPECT_THAT(refusal(R"({"nbf":56})"), HasSubstr("6 seconds in the future"));
}

TEST(JwtTest, GrantsStayWithinThePrefixesOfTheIssuer) {
  const auto with = [](const std::string& grant) {
    return refusal(R"({"grants":["read:chat/",")" + grant + "\"]}");
  };
  for (const char* grant : {"manage:chat/", "append=news", "read:newsletters/"}) {
    EXPECT_EQ(with(grant), "accepted");
  }
  for (const char* grant : {"read:", "read:chat", "read=chat", "manage:other/chat/"}) {
    EXPECT_THAT(with(grant), HasSubstr("outside the issuer's prefixes"));
  }
  for (const char* grant : {"admin", "operator", "viewer", "see:chat/", "read="}) {
    EXPECT_THAT(with(grant), HasSubstr("each must be read, append or manage"));
  }
}

TEST(JwtTest, SeveralGrantsInOneStringAreRefusedButANameMayHaveASpace) {
  EXPECT_THAT(refusal(R"({"grants":"read:chat/a append:chat/a"})"), HasSubstr("as an array"));
  EXPECT_EQ(refusal(R"({"grants":"read:chat/a b"})"), "accepted");
}

TEST(JwtTest, OnlyPublicKeyAlgorithmsWithoutExtensionsAreAccepted) {
  for (const char* header : {R"({"alg":"none"})", R"({"alg":"HS256"})", R"({"alg":null})"}) {
    EXPECT_THAT(refusal("{}", header), HasSubstr("must be one of RS256"));
  }
  EXPECT_THAT(refusal("{}", R"({"crit":["b64"]})"), HasSubstr("'crit' is unsupported"));
}

TEST(JwtTest, MalformedOrLongTextIsRefused) {
  for (const char* text : {"", "..", "a.b", "a.b.c", "e30.e30.", "W10.W10.a"}) {
    EXPECT_FALSE(read_jwt(text)) << text;
  }
  std::string jwt = tests::jwt_text();
  EXPECT_FALSE(read_jwt(jwt + ".a"));
  jwt.resize(kMaxJwtBytes, 'a');
  EXPECT_TRUE(read_jwt(jwt));
  EXPECT_THAT(read_jwt(jwt + "a").error().context, HasSubstr("32769 bytes"));
}

TEST(JwtTest, OnlyAReadOnlyJwtIsAllowedInAUrl) {
  Token token = accept(tests::jwt_text()).value();
  EXPECT_TRUE(is_allowed_in_url(token));
  EXPECT_FALSE(is_allowed_in_url({"stored", token.grants}));
  token.grants.push_back({Right::append, "chat/"});
  EXPECT_FALSE(is_allowed_in_url(token));
}

TEST(JwtIssuersTest, AnErrorNamesTheFieldAndTheRule) {
  const auto parse = [](const std::string& entries) {
    const auto issuers = parse_jwt_issuers(R"({"issuers":[)" + entries + "]}");
    return issuers ? issuers->at(0).prefixes.at(0) : issuers.error().context;
  };
  const std::string start = R"({"issuer":"a","audience":"b","prefixes":["c"])";
  const std::string valid = start + R"(,"jwks_url":"u"})";
  EXPECT_EQ(parse(valid), "c");
  EXPECT_EQ(parse(start + "}"), "issuers[0] needs a non-empty 'public_keys' or 'jwks_url'");
  EXPECT_EQ(parse(R"({"issuer":"a"})"), "issuers[0] needs a non-empty 'audience'");
  EXPECT_THAT(parse(start + R"(,"public_keys":"k"})"),
              HasSubstr("[0].public_keys: must be an array"));
  EXPECT_THAT(parse(start + R"(,"jwks_url":7})"), HasSubstr("[0].jwks_url: 7 must be a string"));
  EXPECT_THAT(parse(valid + "," + valid), HasSubstr("issuers[1] repeats the issuer 'a'"));
  for (const char* text : {"", "[]", "{}", R"({"issuers":{}})", R"({"issuers":[1]})"}) {
    EXPECT_FALSE(parse_jwt_issuers(text)) << text;
  }
}

}  // namespace permit::jwt_test
