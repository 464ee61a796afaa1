#include "base/permit/grant_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/permit/jwt.h"
#include "tests/base/support/jwt_text.h"

namespace permit::grant_rules_test {

using testing::HasSubstr;

/// The grants of a JWT with these claims under these rules, or the first error.
std::string grants(const std::string& rules, const std::string& claims = "{}") {
  const auto issuers =
      parse_jwt_issuers(R"({"issuers":[{"issuer":"app","audience":"us","prefixes":["u/","t."],)"
                        R"("public_keys":["k"],"grant_rules":)" +
                        rules + "}]}");
  if (!issuers) return issuers.error().context;
  const auto token = token_of(read_jwt(tests::jwt_text(claims)).value(), issuers->front(), 0);
  return token ? text_of(token->grants) : token.error().context;
}

std::string rule(const std::string& grant, const std::string& when = "{}") {
  return R"([{"grants":[")" + grant + R"("],"when":)" + when + "}]";
}

TEST(GrantRulesTest, PlaceholdersTakeTheValuesOfClaimsAndTheGrantsClaimIsIgnored) {
  EXPECT_EQ(grants(rule("read:u/{sub}/")), "read:u/ann/");
  EXPECT_EQ(grants(rule("read=u/{org.id}/{sub}"), R"({"org":{"id":7}})"), "read=u/7/ann");
  EXPECT_EQ(grants(rule("read:u/{https://a.example/id}/"), R"({"https://a.example/id":"x"})"),
            "read:u/x/");
  EXPECT_EQ(grants(rule("append:u/{groups}/"), R"({"groups":["a","/b","","c",null]})"),
            "append:u/a/ append:u/c/");
  EXPECT_THAT(grants(rule("read:u/{sub}/"), R"({"aud":"other"})"), HasSubstr("'aud' must contain"));
}

TEST(GrantRulesTest, AValueNeverReachesTheNamesOfAnother) {
  for (const std::string value : {R"("")", R"("bob/x")", R"("/")", R"("..")", R"("a\nb")"}) {
    EXPECT_THAT(grants(rule("read:u/{id}/"), R"({"id":)" + value + "}"), HasSubstr("no grant"))
        << value;
  }
  for (const std::string value : {"null", "[]", R"({"a":"b"})", "1.5"}) {
    EXPECT_THAT(grants(rule("read:u/{id}/"), R"({"id":)" + value + "}"), HasSubstr("is missing"))
        << value;
  }
  EXPECT_THAT(grants(R"([{"grants":["read:t.{sub}.","read=t.{sub}"]}])", R"({"sub":"bob.inbox"})"),
              HasSubstr("one of '/.'"));
  EXPECT_EQ(grants(rule("read:u/{sub}/"), R"({"sub":"{aud} manage:u"})"), "read:u/{aud} manage:u/");
}

TEST(GrantRulesTest, AConditionMatchesAWholeValueOrScope) {
  const std::string by_scope = rule("read:u/", R"({"scope":"chat:read","verified":true})");
  EXPECT_EQ(grants(by_scope, R"({"scope":"openid chat:read","verified":true})"), "read:u/");
  EXPECT_THAT(grants(by_scope, R"({"scope":"chat:reader","verified":true})"),
              HasSubstr("'scope' lacks the value 'chat:read'"));
  EXPECT_THAT(grants(by_scope, R"({"scope":"chat:read","verified":false})"), HasSubstr("verified"));
  const std::string by_role = rule("manage:u/", R"({"realm_access.roles":"admin"})");
  EXPECT_EQ(grants(by_role, R"({"realm_access":{"roles":["a","admin"]}})"), "manage:u/");
  EXPECT_THAT(grants(by_role, R"({"realm_access":{"roles":"no admin"}})"), HasSubstr("no grant"));
}

TEST(GrantRulesTest, AnUnsafeRuleIsRefusedAtTheStart) {
  for (const char* grant : {"read:u/{sub}", "read:u/{sub}x/", "read=u/{a}{b}"}) {
    EXPECT_THAT(grants(rule(grant)), HasSubstr("the streams of 'alice'")) << grant;
  }
  for (const char* grant : {"read:{sub}/", "read:u{sub}/", "read:other/"}) {
    EXPECT_THAT(grants(rule(grant)), HasSubstr("the issuer's prefixes")) << grant;
  }
  for (const char* grant : {"read:u/{sub/", "read:u/{}/", "read:u/}a{/"}) {
    EXPECT_THAT(grants(rule(grant)), HasSubstr("malformed placeholder")) << grant;
  }
  EXPECT_THAT(grants(rule("read:u/*")), HasSubstr("needs no '*'"));
  EXPECT_THAT(grants(rule("read:u/${sub}/")), HasSubstr("no '$'"));
  EXPECT_THAT(grants(rule("read:u/{ sub }/")), HasSubstr("no space"));
  EXPECT_THAT(grants(R"([{"when":{"scope":"a b"},"grants":["read:u/"]}])"), HasSubstr("one scope"));
  EXPECT_THAT(grants(rule("admin")), HasSubstr("must be read, append or manage"));
  for (const char* rules :
       {"[]", "[1]", R"([{"grants":[]}])", R"([{"grants":["read:u/"],"if":1}])"}) {
    EXPECT_THAT(grants(rules), HasSubstr("issuers[0].grant_rules: must be an array")) << rules;
  }
}

TEST(GrantRulesTest, TheNumberOfGrantsIsLimited) {
  const nlohmann::json claims{{"a", std::vector<int>(40, 1)}};
  EXPECT_THAT(grants(rule("read:u/{a}/{a}/"), claims.dump()), HasSubstr("more than 1000 grants"));
}

}  // namespace permit::grant_rules_test
