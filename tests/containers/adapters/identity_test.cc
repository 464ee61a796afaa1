#include <gtest/gtest.h>
#include <sys/stat.h>

#include <ctime>
#include <filesystem>
#include <string>
#include <utility>

#include "base/adapters/files/whole_file.h"
#include "base/adapters/tls/keys.h"
#include "base/adapters/tls/openssl.h"
#include "containers/adapters/identity/certificate.h"
#include "containers/adapters/identity/join_token.h"
#include "containers/adapters/identity/node_identity.h"
#include "tests/base/support/scratch.h"
#include "tests/containers/adapters/peers_fixture.h"

namespace adapters {
namespace {

using core::Errc;
using core::NodeId;

constexpr core::WallMs kNow = 1'800'000'000'000;
constexpr core::WallMs kHourMs = 3'600'000;
constexpr core::ClusterIdentity kCluster{1, 2};
const std::string kAddress = "10.0.0.1:8421";

TEST(CertificateTest, SaysWhoseItIsAndForHowLong) {
  const tests::PeerCluster cluster(kNow);
  const NodeIdentity member = cluster.member(NodeId{3}, true, 2);
  const auto facts = read_certificate(member.certificate);
  ASSERT_TRUE(facts);
  EXPECT_EQ(facts->subject, (CertificateSubject{NodeId{3}, cluster.cluster, 2}));
  EXPECT_EQ(facts->key, fingerprint_of(*public_key_of(member.key)));
  // Clocks an hour apart (rule Q17).
  EXPECT_EQ(facts->begins_ms, kNow - kHourMs);
  EXPECT_FALSE(is_renewal_due(*facts, kNow + 59 * 24 * kHourMs));
  EXPECT_TRUE(is_renewal_due(*facts, kNow + 61 * 24 * kHourMs));
  EXPECT_GT(facts->ends_ms, kNow + 89 * 24 * kHourMs);
}

TEST(CertificateTest, IsNotGivenForWhatIsNoPublicKeyOrByHalfAnAuthority) {
  Authority authority = make_authority(kCluster, kNow);
  const CertificateSubject subject{NodeId{1}, kCluster, 1};
  EXPECT_EQ(issue_certificate(authority, subject, "a key", kNow).error().code, Errc::invalid);
  authority.key = make_private_key();
  const std::string key = *public_key_of(make_private_key());
  EXPECT_EQ(issue_certificate(authority, subject, key, kNow).error().code, Errc::invalid);
}

// Rule Q32.
TEST(CertificateTest, AnAuthorityLivesTenYearsOrMore) {
  const auto certificate = read_x509(make_authority(kCluster, kNow).certificate);
  ASSERT_TRUE(certificate);
  constexpr std::time_t kTenYearsS = std::time_t{10 * 365 + 3} * 24 * 3600;  // With leap days.
  const std::time_t then = static_cast<std::time_t>(kNow / 1000) + kTenYearsS;
  EXPECT_GE(ASN1_TIME_cmp_time_t(X509_get0_notAfter(certificate->get()), then), 0);
}

TEST(CertificateTest, AnAuthoritysIsNoNodes) {
  EXPECT_EQ(read_certificate(make_authority(kCluster, kNow).certificate).error().code,
            Errc::invalid);
  EXPECT_EQ(read_certificate("").error().code, Errc::invalid);
}

TEST(JoinTokenTest, ComesBackFromItsText) {
  const Authority authority = make_authority(kCluster, kNow);
  const auto token = make_join_token({kAddress, "[fd00::2]:8421"}, authority.certificate);
  ASSERT_TRUE(token);
  const std::string text = text_of(*token);
  EXPECT_EQ(text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                   "0123456789-_"),
            std::string::npos);
  EXPECT_EQ(parse_join_token(text), *token);
  EXPECT_NE(make_join_token({kAddress}, authority.certificate)->secret, token->secret);
}

TEST(JoinTokenTest, ADamagedOneIsRefusedWithoutRepeatingIt) {
  const Authority authority = make_authority(kCluster, kNow);
  const std::string text = text_of(*make_join_token({kAddress}, authority.certificate));
  for (std::size_t length = 0; length < text.size(); ++length) {
    const auto cut = parse_join_token(text.substr(0, length));
    ASSERT_FALSE(cut) << length;
    EXPECT_EQ(cut.error().code, Errc::invalid);
  }
  std::string changed = text;
  changed[40] = changed[40] == 'A' ? 'B' : 'A';
  const auto refused = parse_join_token(changed);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().context.find(changed.substr(20, 10)), std::string::npos);
}

class NodeIdentityTest : public testing::Test {
 protected:
  std::string data_dir() const { return directory.path(); }
  std::string file(const std::string& name) const { return data_dir() + "/identity/" + name; }

  tests::Scratch directory;
};

TEST_F(NodeIdentityTest, AFoundedOneIsReadBack) {
  const auto founded = found_identity(data_dir(), kCluster, kAddress, kNow);
  ASSERT_TRUE(founded) << founded.error().context;
  EXPECT_EQ(founded->node, NodeId{1});
  EXPECT_EQ(founded->members.at(NodeId{1}), kAddress);
  EXPECT_TRUE(founded->signer());
  EXPECT_EQ(load_identity(data_dir()), *founded);
}

// Rule Q32.
TEST_F(NodeIdentityTest, OnlyItsOwnerReadsTheKeys) {
  ASSERT_TRUE(found_identity(data_dir(), kCluster, kAddress, kNow));
  for (const char* name : {"node.key", "authority.key", "sealing.key"}) {
    struct stat status {};
    ASSERT_EQ(::stat(file(name).c_str(), &status), 0);
    EXPECT_EQ(status.st_mode & 0777, 0600U) << name;
  }
}

TEST_F(NodeIdentityTest, ALearnerHasNoKeyOfTheAuthority) {
  const tests::PeerCluster cluster(kNow);
  ASSERT_TRUE(store_identity(data_dir(), cluster.member(NodeId{4})));
  const NodeIdentity learner = cluster.member(NodeId{4}, false);
  ASSERT_TRUE(store_identity(data_dir(), learner));
  EXPECT_EQ(load_identity(data_dir()), learner);
  EXPECT_FALSE(learner.signer());
  EXPECT_FALSE(std::filesystem::exists(file("authority.key")));
}

// Rule Q31: an emptied data_dir is nobody's.
TEST_F(NodeIdentityTest, AnEmptyDirectoryIsNobody) {
  EXPECT_EQ(load_identity(data_dir()).error().code, Errc::not_found);
  ASSERT_TRUE(ensure_private_key(data_dir()));
  EXPECT_EQ(load_identity(data_dir()).error().code, Errc::not_found);
}

TEST_F(NodeIdentityTest, ASecondOneIsNotMadeInTheSamePlace) {
  const auto first = found_identity(data_dir(), kCluster, kAddress, kNow);
  const auto second = found_identity(data_dir(), {3, 4}, kAddress, kNow);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::conflict);
  EXPECT_EQ(load_identity(data_dir()), *first);
}

TEST_F(NodeIdentityTest, DamageNamesTheFile) {
  ASSERT_TRUE(found_identity(data_dir(), kCluster, kAddress, kNow));
  const tests::PeerCluster other(kNow);
  const NodeIdentity stranger = other.member(NodeId{1});
  const std::pair<const char*, std::string> damages[] = {{"node", "CLDRNODE but no more"},
                                                         {"node.key", stranger.key},
                                                         {"node.key", ""},
                                                         {"node.crt", stranger.certificate},
                                                         {"authority.crt", stranger.authority},
                                                         {"sealing.key", "5"},
                                                         {"authority.key", stranger.authority_key}};
  for (const auto& [name, bytes] : damages) {
    const auto whole = read_file(file(name));
    ASSERT_TRUE(whole && *whole);
    ASSERT_TRUE(replace_file(data_dir() + "/identity", name, bytes));
    const auto read = load_identity(data_dir());
    ASSERT_FALSE(read) << name;
    EXPECT_NE(read.error().context.find(data_dir() + "/identity/"), std::string::npos)
        << read.error().context;
    ASSERT_TRUE(replace_file(data_dir() + "/identity", name, **whole));
  }
  std::filesystem::remove(file("node.crt"));
  const auto missing = load_identity(data_dir());
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error().code, Errc::corrupt);
  EXPECT_NE(missing.error().context.find("node.crt is missing"), std::string::npos);
}

TEST_F(NodeIdentityTest, TheKeyOfAJoinIsMadeOnce) {
  const auto first = ensure_private_key(data_dir());
  ASSERT_TRUE(first);
  EXPECT_EQ(ensure_private_key(data_dir()), *first);
}

}  // namespace
}  // namespace adapters
