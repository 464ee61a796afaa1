#include "containers/adapters/identity/certificate.h"

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <chrono>
#include <ctime>
#include <utility>

#include "base/adapters/tls/keys.h"
#include "base/adapters/tls/openssl.h"
#include "base/core/check.h"
#include "base/core/encoding/number.h"

namespace adapters {

using core::Errc;

namespace {

constexpr std::chrono::hours kClocksDiffer(1);
constexpr std::chrono::hours kAuthorityLife(24 * 3653);  // Ten years.
constexpr std::chrono::hours kNodeLife(24 * 90);
constexpr int kSerialBits = 127;  // Positive, and never drawn twice.

void add_name(X509_NAME* name, const char* field, const std::string& text) {
  CHECK(X509_NAME_add_entry_by_txt(name, field, MBSTRING_ASC,
                                   reinterpret_cast<const unsigned char*>(text.data()),
                                   static_cast<int>(text.size()), -1, 0) == 1);
}

std::string name_entry(X509* certificate, int field) {
  X509_NAME* name = X509_get_subject_name(certificate);
  const int position = X509_NAME_get_index_by_NID(name, field, -1);
  if (position < 0) return {};
  const ASN1_STRING* text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, position));
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

void add_extension(X509* certificate, X509* issuer, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_nconf_nid(nullptr, &context, kind, value);
  CHECK(extension != nullptr && X509_add_ext(certificate, extension, -1) == 1);
  X509_EXTENSION_free(extension);
}

/// All but names, extensions and signature.
OpensslPtr<X509> begin_certificate(EVP_PKEY* public_key, core::WallMs now,
                                   std::chrono::seconds life) {
  OpensslPtr<X509> certificate(X509_new());
  BIGNUM* number = BN_new();
  CHECK(certificate && number != nullptr);
  CHECK(BN_rand(number, kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1);
  CHECK(BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate.get())) != nullptr);
  BN_free(number);

  const auto now_s = static_cast<std::time_t>(now / 1000);
  const std::chrono::seconds early = kClocksDiffer;
  CHECK(X509_set_version(certificate.get(), X509_VERSION_3) == 1);
  CHECK(ASN1_TIME_set(X509_getm_notBefore(certificate.get()), now_s - early.count()) != nullptr);
  CHECK(ASN1_TIME_set(X509_getm_notAfter(certificate.get()), now_s + life.count()) != nullptr);
  CHECK(X509_set_pubkey(certificate.get(), public_key) == 1);
  return certificate;
}

core::WallMs wall_of(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return 0;
  return static_cast<core::WallMs>(timegm(&parts)) * 1000;
}

template <class T>
bool take_number(const std::string& text, T& number) {
  number = core::parse_number<T>(text).value_or(0);
  return number != 0;
}

/// Ed25519 signs without a separate digest.
const EVP_MD* digest_for(const EVP_PKEY* signer) {
  return EVP_PKEY_get_base_id(signer) == EVP_PKEY_ED25519 ? nullptr : EVP_sha256();
}

Authority self_signed_authority(std::string private_key, const std::string& organization,
                                core::WallMs now) {
  Authority authority;
  authority.key = std::move(private_key);
  const auto key = read_private_key(authority.key);
  CHECK(key);
  const OpensslPtr<X509> certificate = begin_certificate(key->get(), now, kAuthorityLife);
  X509_NAME* name = X509_get_subject_name(certificate.get());
  add_name(name, "O", organization);
  add_name(name, "CN", "clouduler authority");
  CHECK(X509_set_issuer_name(certificate.get(), name) == 1);
  add_extension(certificate.get(), certificate.get(), NID_basic_constraints, "critical,CA:TRUE");
  add_extension(certificate.get(), certificate.get(), NID_key_usage, "critical,keyCertSign");
  add_extension(certificate.get(), certificate.get(), NID_subject_key_identifier, "hash");
  CHECK(X509_sign(certificate.get(), key->get(), digest_for(key->get())) > 0);
  authority.certificate = pem_of(certificate.get());
  return authority;
}

struct Issuer {
  OpensslPtr<EVP_PKEY> key;
  OpensslPtr<X509> certificate;
};

core::Result<Issuer> read_issuer(const Authority& authority) {
  Issuer issuer;
  TRY(issuer.key, read_private_key(authority.key));
  TRY(issuer.certificate, read_x509(authority.certificate));
  if (X509_check_private_key(issuer.certificate.get(), issuer.key.get()) != 1) {
    return core::fail(Errc::invalid, "the CA key does not match the CA certificate");
  }
  return issuer;
}

std::string sign_leaf(X509* certificate, const Issuer& issuer) {
  X509* const ca = issuer.certificate.get();
  CHECK(X509_set_issuer_name(certificate, X509_get_subject_name(ca)) == 1);
  add_extension(certificate, ca, NID_basic_constraints, "critical,CA:FALSE");
  add_extension(certificate, ca, NID_key_usage, "critical,digitalSignature");
  add_extension(certificate, ca, NID_authority_key_identifier, "keyid");
  CHECK(X509_sign(certificate, issuer.key.get(), digest_for(issuer.key.get())) > 0);
  return pem_of(certificate);
}

bool is_ip_address(const std::string& host) {
  ASN1_OCTET_STRING* const address = a2i_IPADDRESS(host.c_str());
  const bool is_address = address != nullptr;
  ASN1_OCTET_STRING_free(address);
  return is_address;
}

}  // namespace

Authority make_authority(core::ClusterIdentity cluster, core::WallMs now) {
  return self_signed_authority(make_private_key(), text_of(cluster), now);
}

Authority make_server_authority(core::WallMs now) {
  // A trust store finds a CA by its name, so each CA gets another one.
  return self_signed_authority(make_server_key(), make_secret().substr(0, 16), now);
}

core::Result<std::string> issue_server_certificate(const Authority& authority, std::string_view key,
                                                   const std::vector<std::string>& hosts,
                                                   core::WallMs now) {
  TRY(const Issuer issuer, read_issuer(authority));
  TRY(const OpensslPtr<EVP_PKEY> own, read_private_key(key));
  const OpensslPtr<X509> certificate = begin_certificate(own.get(), now, kAuthorityLife);
  CHECK(X509_set1_notAfter(certificate.get(), X509_get0_notAfter(issuer.certificate.get())) == 1);
  add_name(X509_get_subject_name(certificate.get()), "CN", "clouduler server");
  std::string names;
  for (const std::string& host : hosts) {
    names +=
        fmt::format("{}{}:{}", names.empty() ? "" : ",", is_ip_address(host) ? "IP" : "DNS", host);
  }
  add_extension(certificate.get(), issuer.certificate.get(), NID_subject_alt_name, names.c_str());
  add_extension(certificate.get(), issuer.certificate.get(), NID_ext_key_usage, "serverAuth");
  return sign_leaf(certificate.get(), issuer);
}

core::Result<std::string> issue_certificate(const Authority& authority, CertificateSubject subject,
                                            std::string_view public_key, core::WallMs now) {
  TRY(const Issuer issuer, read_issuer(authority));
  const auto* at = reinterpret_cast<const unsigned char*>(public_key.data());
  const OpensslPtr<EVP_PKEY> key(d2i_PUBKEY(nullptr, &at, static_cast<long>(public_key.size())));
  // Only what nodes make: nobody signs keys of kinds that they have not thought about.
  if (!key || EVP_PKEY_get_base_id(key.get()) != EVP_PKEY_ED25519) {
    return core::fail(Errc::invalid, "the public key is not an Ed25519 key");
  }
  const OpensslPtr<X509> certificate = begin_certificate(key.get(), now, kNodeLife);
  X509_NAME* name = X509_get_subject_name(certificate.get());
  add_name(name, "O", text_of(subject.cluster));
  add_name(name, "OU", std::to_string(subject.generation));
  add_name(name, "CN", std::to_string(core::raw(subject.node)));
  return sign_leaf(certificate.get(), issuer);
}

core::Result<CertificateFacts> read_certificate(std::string_view certificate) {
  TRY(const OpensslPtr<X509> x509, read_x509(certificate));
  CertificateFacts facts;
  const auto cluster = core::parse_cluster_identity(name_entry(x509.get(), NID_organizationName));
  std::uint32_t node = 0;
  if (!cluster || !take_number(name_entry(x509.get(), NID_commonName), node) ||
      !take_number(name_entry(x509.get(), NID_organizationalUnitName), facts.subject.generation)) {
    return core::fail(Errc::invalid, "the certificate's subject does not identify a cluster node");
  }
  facts.subject.cluster = *cluster;
  facts.subject.node = core::NodeId{node};
  facts.key = key_fingerprint(x509.get());
  facts.begins_ms = wall_of(X509_get0_notBefore(x509.get()));
  facts.ends_ms = wall_of(X509_get0_notAfter(x509.get()));
  return facts;
}

bool is_renewal_due(const CertificateFacts& facts, core::WallMs now) {
  if (now < facts.begins_ms) return true;
  return now >= facts.begins_ms + (facts.ends_ms - facts.begins_ms) / 3 * 2;
}

}  // namespace adapters
