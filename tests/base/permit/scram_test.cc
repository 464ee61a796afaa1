#include "base/permit/scram.h"

#include <gtest/gtest.h>

#include "base/core/encoding/base64.h"

namespace permit {
namespace {

// The conversation of RFC 7677.
constexpr const char* kFirst = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
constexpr const char* kNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
constexpr const char* kAsked =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
const std::string kFinal = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=";
const std::string kProof = "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";

ScramKeys keys_of(const char* password) {
  return scram_keys(Hash::sha256, password, *core::decode_base64("W22ZaJ0SNY7soEsUEjb6gQ=="), 4096);
}

TEST(ScramTest, WhoKnowsThePasswordIsBelievedAndToldThatWeKnowItToo) {
  ScramServer server(Hash::sha256, kNonce);
  EXPECT_EQ(server.hear_first(kFirst), "user");
  EXPECT_EQ(server.ask(keys_of("pencil")), kAsked);
  EXPECT_EQ(server.hear_proof(kFinal + kProof), "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

TEST(ScramTest, WhoDoesNotIsNot) {
  ScramServer server(Hash::sha256, kNonce);
  ASSERT_TRUE(server.hear_first(kFirst));
  (void)server.ask(keys_of("pen"));
  EXPECT_EQ(server.hear_proof(kFinal + kProof).error().context,
            "the SCRAM client proof does not match the password");
  ScramServer unknown(Hash::sha256, kNonce);
  ASSERT_TRUE(unknown.hear_first(kFirst));
  (void)unknown.ask(decoy_keys(Hash::sha256, "user", "pepper"));
  EXPECT_EQ(unknown.hear_proof(kFinal + kProof).error().context,
            "the SCRAM client proof does not match the password");
}

TEST(ScramTest, WordsThatMakeNoSenseAreRefused) {
  for (const char* bad : {"", "n", "n,,", "n,,n=user", "n,,r=x,n=user", "p=tls-unique,,n=u,r=x",
                          "n,a=other,n=user,r=x", "n,,n=user,r="}) {
    EXPECT_FALSE(ScramServer(Hash::sha256, kNonce).hear_first(bad)) << bad;
  }
  ScramServer server(Hash::sha256, kNonce);
  ASSERT_TRUE(server.hear_first(kFirst));
  (void)server.ask(keys_of("pencil"));
  for (const std::string& bad : {std::string(), std::string("c=biws"), kFinal, kFinal + "AAAA",
                                 "c=eSws" + kFinal.substr(6) + kProof, "c=biws,r=x,p=" + kProof}) {
    EXPECT_FALSE(server.hear_proof(bad)) << bad;
  }
}

TEST(ScramTest, TheClientNonceMayBeRepeatedOnceAsOldLibrdkafkaDoes) {
  const std::string client = "rOprNGfwEbeRWgbNEkqO";
  const ScramKeys keys = keys_of("pencil");
  const auto signature_of = [&keys](const std::string& without_proof) {
    const std::string first = std::string(kFirst).substr(3);
    return keyed_digest(Hash::sha256, keys.stored, first + "," + kAsked + "," + without_proof);
  };
  const auto exclusive_or = [](std::string one, const std::string& other) {
    for (std::size_t i = 0; i < one.size(); ++i) one[i] = static_cast<char>(one[i] ^ other[i]);
    return one;
  };
  const std::string client_key =
      exclusive_or(*core::decode_base64(kProof), signature_of("c=biws,r=" + client + kNonce));
  // Each of these messages has a correct proof.
  const auto is_accepted = [&](const std::string& nonce) {
    ScramServer server(Hash::sha256, kNonce);
    EXPECT_TRUE(server.hear_first(kFirst));
    (void)server.ask(keys);
    std::string message = "c=biws,r=" + nonce;
    const std::string proof = exclusive_or(client_key, signature_of(message));
    message += ",p=";
    core::append_base64(proof, message);
    return server.hear_proof(message).has_value();
  };
  EXPECT_TRUE(is_accepted(client + kNonce));
  EXPECT_TRUE(is_accepted(client + client + kNonce));
  for (const std::string& bad : {client, client + client, "x" + client + kNonce,
                                 client + client + client + kNonce, client + client + "other"}) {
    EXPECT_FALSE(is_accepted(bad)) << bad;
  }
}

TEST(ScramTest, NamesMayHaveCommas) {
  EXPECT_EQ(ScramServer(Hash::sha512, kNonce).hear_first("y,,n=a=2Cb=3D,r=x"), "a,b=");
}

}  // namespace
}  // namespace permit
