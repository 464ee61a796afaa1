#include "containers/adapters/https/openssl_codec.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "base/adapters/tls/keys.h"
#include "base/adapters/tls/openssl.h"
#include "base/core/check.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/base64.h"
#include "containers/adapters/identity/certificate.h"

namespace adapters {
namespace {

using core::Errc;

/// The format of lego's account keys. Traefik reads it too.
std::string traditional_pem(EVP_PKEY* key) {
  const OpensslPtr<BIO> bio(BIO_new(BIO_s_mem()));
  CHECK(key != nullptr && bio);
  CHECK(PEM_write_bio_PrivateKey_traditional(bio.get(), key, nullptr, nullptr, 0, nullptr,
                                             nullptr) == 1);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

core::WallMs certificate_time(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? core::WallMs{::timegm(&parts)} * 1000 : 0;
}

std::vector<std::string> dns_names_of(X509* certificate) {
  auto* all = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all); ++i) {
    int type = 0;
    const auto* name =
        static_cast<ASN1_STRING*>(GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all, i), &type));
    if (type != GEN_DNS) continue;
    const std::string_view text(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name)),
                                static_cast<std::size_t>(ASN1_STRING_length(name)));
    if (std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; })) {
      names.push_back(core::lower_case(text));
    }
  }
  GENERAL_NAMES_free(all);
  return names;
}

/// Each block starts on its own line, whatever the files before it ended with.
core::Result<std::vector<OpensslPtr<X509>>> read_all_x509(std::string_view pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  std::vector<OpensslPtr<X509>> all;
  for (std::size_t at = pem.find(kBegin); at != std::string::npos; at = pem.find(kBegin, at + 1)) {
    auto one = read_x509(pem.substr(at));
    if (!one) {
      return core::fail(Errc::invalid, fmt::format("certificate {} is malformed", all.size() + 1));
    }
    const auto is_same = [&one](const auto& other) {
      return X509_cmp(other.get(), one->get()) == 0;
    };
    if (std::ranges::none_of(all, is_same)) all.push_back(std::move(*one));
  }
  if (all.empty()) {
    return core::fail(Errc::invalid, "there is no PEM certificate",
                      "convert a DER or PKCS #12 file with `openssl x509` or `openssl pkcs12`");
  }
  return all;
}

bool is_browser_key(EVP_PKEY* key) {
  std::array<char, 32> curve{};
  if (EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) != 1) {
    return EVP_PKEY_is_a(key, "RSA") == 1 && EVP_PKEY_get_bits(key) >= 2048;
  }
  const std::string_view name = curve.data();
  return name == "prime256v1" || name == "secp384r1" || name == "secp521r1";
}

std::string unpadded_base64url(std::string_view bytes) {
  std::string text;
  core::append_base64(bytes, text, core::Base64::url);
  return std::string(core::trimmed(text, "="));
}

}  // namespace

core::Result<container::Certificate> OpensslCertificateCodec::read(const std::string& pem) const {
  TRY(auto chain, read_all_x509(pem));
  const auto key = read_private_key(pem);
  if (!key) {
    return core::fail(Errc::invalid, "there is no unencrypted PEM private key",
                      "add the key, or remove its passphrase with `openssl pkey`");
  }
  const auto leaf = std::ranges::find_if(chain, [&key](const auto& one) {
    return X509_check_private_key(one.get(), key->get()) == 1;
  });
  const bool is_supported = is_browser_key(key->get());
  ERR_clear_error();
  if (leaf == chain.end()) {
    return core::fail(Errc::invalid, "the private key does not match the certificate");
  }
  if (!is_supported) {
    return core::fail(Errc::invalid,
                      "the key must be RSA with at least 2048 bits, or ECDSA with a NIST curve");
  }
  std::rotate(chain.begin(), leaf, leaf + 1);
  X509* own = chain.front().get();
  container::Certificate result{.names = dns_names_of(own),
                                .begins_ms = certificate_time(X509_get0_notBefore(own)),
                                .ends_ms = certificate_time(X509_get0_notAfter(own)),
                                .chain = "",
                                .key = traditional_pem(key->get())};
  if (result.names.empty()) {
    return core::fail(
        Errc::invalid,
        "the certificate has no domain in its subjectAltName, which browsers require");
  }
  for (const auto& one : chain) result.chain += pem_of(one.get());
  return result;
}

std::string OpensslCertificateCodec::make_account_key() const {
  const auto key = read_private_key(make_server_key());
  CHECK(key.has_value());
  return traditional_pem(key->get());
}

container::Certificate OpensslCertificateCodec::make_default_certificate(
    core::WallMs now_ms) const {
  const std::string key = make_server_key();
  auto certificate = issue_server_certificate(make_server_authority(now_ms), key,
                                              {"no-certificate.invalid"}, now_ms)
                         .and_then([&](const std::string& chain) { return read(key + chain); });
  CHECK(certificate.has_value());
  return *std::move(certificate);
}

core::Result<std::string> OpensslCertificateCodec::thumbprint(
    const std::string& account_key) const {
  // The SubjectPublicKeyInfo of a P-256 key ends with its two coordinates.
  constexpr std::size_t kInfoBytes = 91;
  constexpr std::size_t kCoordinateBytes = 32;
  TRY(const std::string info, public_key_of(account_key));
  if (info.size() != kInfoBytes) return core::fail(Errc::invalid, "not a P-256 key");
  const std::string point = info.substr(kInfoBytes - 2 * kCoordinateBytes);
  const std::string jwk = fmt::format(R"({{"crv":"P-256","kty":"EC","x":"{}","y":"{}"}})",
                                      unpadded_base64url(point.substr(0, kCoordinateBytes)),
                                      unpadded_base64url(point.substr(kCoordinateBytes)));
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(jwk.data()), jwk.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return unpadded_base64url(digest);
}

}  // namespace adapters
