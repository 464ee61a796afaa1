#include "base/drivers/access/jwt_verifier.h"

#include <gtest/gtest.h>

#include "base/drivers/access/url_credential.h"
#include "sim/base/fake_jwt_keys.h"
#include "tests/base/support/jwt_text.h"

namespace drivers::jwt_verifier_test {

class JwtVerifierTest : public testing::Test {
 protected:
  std::vector<JwtVerifier::Issuer> issuers() {
    auto owned = std::make_unique<sim::FakeJwtKeys>();
    keys = owned.get();
    keys->publish({"k"});
    std::vector<JwtVerifier::Issuer> all;
    all.push_back({{"other", "us", {""}}, std::make_unique<sim::FakeJwtKeys>()});
    all.push_back({{"app", "us", {"chat/"}}, std::move(owned)});
    return all;
  }

  sim::FakeJwtKeys* keys = nullptr;
  JwtVerifier verifier{issuers(), 20'000};
  const std::string jwt = tests::jwt_text();
};

TEST_F(JwtVerifierTest, ASignatureIsVerifiedOnceUntilTheKeysChange) {
  EXPECT_TRUE(verifier.verify(jwt, 0));
  EXPECT_TRUE(verifier.verify(jwt, 0));
  EXPECT_EQ(keys->verifications, 1);
  EXPECT_FALSE(verifier.verify(jwt + "x", 0));
  keys->publish({"new"});
  EXPECT_FALSE(verifier.verify(jwt, 0));
}

TEST_F(JwtVerifierTest, TheKeyOfOneIssuerDoesNotSignForAnother) {
  EXPECT_FALSE(verifier.verify(tests::jwt_text(R"({"iss":"other"})"), 0));
  EXPECT_FALSE(verifier.verify(tests::jwt_text(R"({"iss":"unknown"})"), 0));
}

TEST_F(JwtVerifierTest, ARefusalIsNotCached) {
  const std::string early = tests::jwt_text(R"({"nbf":50})");
  EXPECT_FALSE(verifier.verify(early, 0));
  EXPECT_TRUE(verifier.verify(early, 50'000));
}

TEST_F(JwtVerifierTest, AFullCacheFreesItsOldestEntries) {
  const std::weak_ptr<const permit::Token> first = verifier.verify(jwt, 0).value();
  EXPECT_FALSE(first.expired());
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(verifier.verify(tests::jwt_text("{\"jti\":" + std::to_string(i) + "}"), 0));
  }
  EXPECT_TRUE(first.expired());
}

TEST(UrlCredentialTest, EveryAcceptedCredentialIsRemovedFromTheLog) {
  for (const char* target :
       {"/a?access_token=j.w.t", "/a?x=1&access_token=j%2Ew.t&y=2",
        "/access_token=?access_token=j.w.t", "/a?my_access_token=1&access_token=j.w.t"}) {
    EXPECT_EQ(url_credential(target), "j.w.t") << target;
    EXPECT_EQ(loggable_target(target).find("w.t"), std::string::npos) << target;
  }
  for (const char* target :
       {"/a", "/access_token=j", "/a?my_access_token=j", "/a?access%5Ftoken=j"}) {
    EXPECT_EQ(url_credential(target), "") << target;
  }
  EXPECT_EQ(loggable_target("/a?x=1"), "/a?x=1");
}

}  // namespace drivers::jwt_verifier_test
