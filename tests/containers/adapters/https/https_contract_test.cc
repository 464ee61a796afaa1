#include <gmock/gmock.h>

#include "base/adapters/tls/keys.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/https/address_program.h"
#include "containers/adapters/https/openssl_codec.h"
#include "containers/adapters/identity/certificate.h"
#include "sim/containers/modules/https.h"

// tests/containers/scenario/network/https_test.py runs the ACME client and the proxy's side
// against Pebble and Traefik.

namespace adapters::https_contract_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr core::WallMs kIssuedMs = 1'800'000'000'000;

class CertificateCodecTest : public testing::TestWithParam<bool> {
 protected:
  const ports::CertificateCodec& codec() const {
    return GetParam() ? static_cast<const ports::CertificateCodec&>(real_) : fake_;
  }

  Authority ca_ = make_server_authority(kIssuedMs);
  std::string key_ = make_server_key();
  std::string leaf_ =
      issue_server_certificate(ca_, key_, {"Shop.test", "10.0.0.1"}, kIssuedMs).value();
  OpensslCertificateCodec real_;
  sim::SimWorld world_{1};
  sim::SimInternet fake_{world_};
};

TEST_P(CertificateCodecTest, ACertificateIsReadBackFromItsSecret) {
  auto first = codec().read(GetParam() ? key_ + leaf_ : "shop.test 1 1900000000000").value();
  EXPECT_THAT(first.names, ElementsAre("shop.test"));
  EXPECT_LE(first.begins_ms, kIssuedMs);
  EXPECT_GT(first.ends_ms, kIssuedMs);
  first.directory = "https://ca.test";
  const auto second = codec().read(certificate_secret_text(first)).value();
  EXPECT_EQ(second.chain + second.key, first.chain + first.key);
  EXPECT_EQ(codec().read("text").error().code, core::Errc::invalid);
}

TEST_P(CertificateCodecTest, OnlyAnAccountKeyHasAThumbprint) {
  EXPECT_THAT(codec().thumbprint(codec().make_account_key()).value(),
              testing::MatchesRegex("[A-Za-z0-9_-]+"));
  EXPECT_FALSE(codec().thumbprint(make_private_key()));
}

TEST_F(CertificateCodecTest, TheDefaultCertificateIsForNoRealDomainWhateverTheClockShows) {
  for (const core::WallMs now_ms : {core::WallMs{0}, kIssuedMs}) {
    const auto made = real_.make_default_certificate(now_ms);
    EXPECT_THAT(real_.read(made.key + made.chain).value().names,
                ElementsAre("no-certificate.invalid"));
  }
}

TEST_F(CertificateCodecTest, TheKeyFindsItsCertificateInAnyOrder) {
  EXPECT_EQ(real_.read("A comment\n" + ca_.certificate + leaf_ + leaf_ + key_).value().chain,
            leaf_ + ca_.certificate);
  EXPECT_THAT(real_.read(leaf_).error().context, HasSubstr("no unencrypted PEM private key"));
  EXPECT_THAT(real_.read(leaf_ + make_server_key()).error().context, HasSubstr("does not match"));
  EXPECT_THAT(real_.read(key_ + leaf_ + leaf_.substr(0, 100)).error().context,
              HasSubstr("certificate 2 is malformed"));
}

INSTANTIATE_TEST_SUITE_P(RealAndFake, CertificateCodecTest, testing::Bool());

TEST(AddressProgramTest, TheCommandGetsItsNodeAndItsLastLineExplainsAFailure) {
  AddressProgram program(
      {"/bin/sh", "-c", "echo first; echo $CLOUDULER_NODE $CLOUDULER_NODE_ADDRESS; exit 1"});
  container::NodeFacts facts;
  facts.address = "10.0.0.1:8421";
  boost::asio::io_context io;
  std::optional<core::Result<void>> result;
  ports::spawn(io.get_executor(), ports::store_result(program.run("a", facts), result));
  io.run();
  EXPECT_EQ(result.value().error().context, "/bin/sh failed: a 10.0.0.1:8421");
}

}  // namespace
}  // namespace adapters::https_contract_test
