#include "base/adapters/tls/openssl.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/adapters/tls/keys.h"
#include "base/core/check.h"

namespace adapters {
namespace {

OpensslPtr<BIO> reader_of(std::string_view bytes) {
  OpensslPtr<BIO> bio(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  CHECK(bio);
  return bio;
}

// A key with a password would ask for it on the terminal.

}  // namespace

core::Result<OpensslPtr<EVP_PKEY>> read_private_key(std::string_view pem) {
  OpensslPtr<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, no_password, nullptr));
  ERR_clear_error();
  if (!key) return core::fail(core::Errc::invalid, "not a valid PEM private key");
  return key;
}

core::Result<OpensslPtr<X509>> read_x509(std::string_view pem) {
  OpensslPtr<X509> certificate(
      PEM_read_bio_X509(reader_of(pem).get(), nullptr, no_password, nullptr));
  ERR_clear_error();
  if (!certificate) return core::fail(core::Errc::invalid, "not a valid PEM certificate");
  return certificate;
}

std::string pem_of(X509* certificate) {
  const OpensslPtr<BIO> bio(BIO_new(BIO_s_mem()));
  CHECK(bio && PEM_write_bio_X509(bio.get(), certificate) == 1);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

std::string key_fingerprint(X509* certificate) {
  unsigned char* der = nullptr;
  const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der);
  CHECK(size > 0);
  const std::string bytes(reinterpret_cast<const char*>(der), static_cast<std::size_t>(size));
  OPENSSL_free(der);
  return fingerprint_of(bytes);
}

}  // namespace adapters
