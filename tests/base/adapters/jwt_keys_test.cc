#include <cjose/cjose.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <semaphore>
#include <set>

#include "base/adapters/jwt/issuer_keys.h"
#include "sim/base/fake_jwt_keys.h"

namespace adapters::jwt_keys_test {

using core::Errc;

struct FakeIssuer {
  void publish(std::set<std::string> ids) { keys.publish(std::move(ids)); }
  static std::string sign(const std::string& id) { return "a.b." + id; }

  sim::FakeJwtKeys keys;
};

/// Every fetch waits until the test gives it a document.
class RealIssuer {
 public:
  RealIssuer() { has_started_.acquire(); }
  ~RealIssuer() {
    is_ending_ = true;
    may_return_.release();
  }

  /// Returns when the next fetch has started, so `document` has been processed.
  void respond(core::Result<std::string> document) {
    document_ = std::move(document);
    may_return_.release();
    has_started_.acquire();
  }

  void publish(const std::set<std::string>& ids) {
    std::string list;
    for (const std::string& id : ids) {
      const std::unique_ptr<char, decltype(&std::free)> json(
          cjose_jwk_to_json(key(id), false, nullptr), std::free);
      list += (list.empty() ? "" : ",") + std::string(json.get());
    }
    respond(R"({"keys":[)" + list + "]}");
  }

  std::string sign(const std::string& id) {
    const std::shared_ptr<cjose_header_t> header(cjose_header_new(nullptr), cjose_header_release);
    cjose_header_set(header.get(), CJOSE_HDR_ALG, CJOSE_HDR_ALG_ES256, nullptr);
    const std::uint8_t payload = 0;
    const std::shared_ptr<cjose_jws_t> jws(
        cjose_jws_sign(key(id), header.get(), &payload, 1, nullptr), cjose_jws_release);
    const char* text = nullptr;
    return cjose_jws_export(jws.get(), &text, nullptr) ? text : "";
  }

 private:
  cjose_jwk_t* key(const std::string& id) {
    auto& key = private_keys_[id];
    if (!key) {
      key.reset(cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, nullptr), cjose_jwk_release);
      cjose_jwk_set_kid(key.get(), id.data(), id.size(), nullptr);
    }
    return key.get();
  }

  core::Result<std::string> fetch() {
    if (!is_ending_) {
      has_started_.release();
      may_return_.acquire();
    }
    return document_;
  }

  std::map<std::string, std::shared_ptr<cjose_jwk_t>> private_keys_;
  core::Result<std::string> document_;
  std::binary_semaphore has_started_{0};
  std::binary_semaphore may_return_{0};
  std::atomic<bool> is_ending_{false};

 public:
  IssuerKeys keys{{}, JwksSource{"test", [this](const auto&) { return fetch(); }, {}, {}}};
};

template <class Issuer>
class JwtKeysTest : public testing::Test {};
using Issuers = testing::Types<FakeIssuer, RealIssuer>;
TYPED_TEST_SUITE(JwtKeysTest, Issuers, );

TYPED_TEST(JwtKeysTest, OnlyAPublishedKeyVerifiesAndOnlyItsOwnSignature) {
  TypeParam issuer;
  const std::string jwt = issuer.sign("a");
  EXPECT_EQ(issuer.keys.verify(jwt, "a").error().code, Errc::unavailable);
  issuer.publish({"a", "b"});
  EXPECT_TRUE(issuer.keys.verify(jwt, "a"));
  EXPECT_EQ(issuer.keys.verify(jwt, "b").error().code, Errc::invalid);
  const std::uint64_t version = issuer.keys.version();
  issuer.publish({"b"});
  EXPECT_NE(issuer.keys.version(), version);
  EXPECT_EQ(issuer.keys.verify(jwt, "a").error().code, Errc::unavailable);
  for (int i = 0; i < 2; ++i) issuer.publish({"b"});  // The first fetch had begun already.
  EXPECT_EQ(issuer.keys.verify(jwt, "a").error().code, Errc::not_found);
}

TEST(IssuerKeysTest, AnUnknownKeyStaysPendingWhileFetchesFail) {
  RealIssuer issuer;
  issuer.publish({"a"});
  const std::string jwt = issuer.sign("new");
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(issuer.keys.verify(jwt, "new").error().code, Errc::unavailable);
    issuer.respond(core::fail(Errc::unavailable, "429"));
  }
  EXPECT_EQ(issuer.keys.fetches().value().failures, 3U);
  EXPECT_FALSE(issuer.keys.fetches().value().is_healthy);
  issuer.publish({"a", "new"});
  EXPECT_TRUE(issuer.keys.verify(jwt, "new"));
  EXPECT_TRUE(issuer.keys.fetches().value().is_healthy);
}

TEST(IssuerKeysTest, AFailedMalformedOrUnchangedFetchKeepsTheKeysAndTheirVersion) {
  RealIssuer issuer;
  issuer.publish({"a"});
  const std::uint64_t version = issuer.keys.version();
  issuer.respond(core::fail(Errc::unavailable, "down"));
  issuer.respond("<html>");
  issuer.respond(R"({"error":"busy"})");
  EXPECT_TRUE(issuer.keys.verify(issuer.sign("a"), ""));
  issuer.publish({"a"});
  EXPECT_EQ(issuer.keys.version(), version);
}

TEST(IssuerKeysTest, SymmetricAndMalformedKeysAreSkipped) {
  const auto keys = JwtPublicKey::from_jwks(
      R"({"keys":[{"kty":"oct","k":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"},7,{},{"kty":"RSA"},
          {"kty":"RSA","n":"AQAB"},{"kty":"EC","crv":"P-256"},{"kty":"EC","crv":"P-256","x":"AA","y":"AA"}]})");
  EXPECT_TRUE(keys.value().empty());
}

TEST(IssuerKeysTest, PlainHttpIsAllowedOnlyOnLoopback) {
  for (const char* url :
       {"https://keys.invalid/", "http://localhost:1/", "http://127.0.0.2/", "http://[::1]:1/"}) {
    EXPECT_TRUE(jwks_source(url, "")) << url;
  }
  for (const char* url : {"http://keys.invalid/", "http://127.0.0.1.invalid/", "file:///keys",
                          "https://a:b@keys.invalid/", "keys"}) {
    EXPECT_FALSE(jwks_source(url, "")) << url;
  }
}

TEST(IssuerKeysTest, AUrlInAMessageHasNoPasswordAndNoQuery) {
  EXPECT_EQ(url_for_messages("https://u:a@b@h:1/keys?key=c"), "https://***@h:1/keys");
  EXPECT_EQ(url_for_messages("https://u:a/b@h/keys?key=c"), "https://***@h/keys");
  EXPECT_EQ(url_for_messages("u:a://b@h"), "***@h");
  for (const char* url : {"https://u:a?b@h/", "https://u:a#b@h/", "https://h:1/?key=a@b"}) {
    EXPECT_EQ(url_for_messages(url), "https://***") << url;
  }
  EXPECT_EQ(url_for_messages("https://h/keys/app@example?key=a@b"), "https://h/keys/app@example");
}

}  // namespace adapters::jwt_keys_test
