#include "base/adapters/tls/keys.h"

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <array>

#include "base/adapters/tls/openssl.h"
#include "base/core/check.h"
#include "base/core/encoding/hex.h"

namespace adapters {

namespace {

std::string private_key_pem(const OpensslPtr<EVP_PKEY>& key) {
  const OpensslPtr<BIO> bio(BIO_new(BIO_s_mem()));
  CHECK(key && bio);
  CHECK(PEM_write_bio_PKCS8PrivateKey(bio.get(), key.get(), nullptr, nullptr, 0, nullptr,
                                      nullptr) == 1);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

}  // namespace

std::string make_private_key() {
  return private_key_pem(OpensslPtr<EVP_PKEY>(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")));
}

std::string make_server_key() {
  return private_key_pem(OpensslPtr<EVP_PKEY>(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")));
}

core::Result<std::string> public_key_of(std::string_view private_key) {
  TRY(const OpensslPtr<EVP_PKEY> key, read_private_key(private_key));
  unsigned char* der = nullptr;
  const int size = i2d_PUBKEY(key.get(), &der);
  CHECK(size > 0);
  std::string bytes(reinterpret_cast<const char*>(der), static_cast<std::size_t>(size));
  OPENSSL_free(der);
  return bytes;
}

std::string fingerprint_of(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  return core::to_hex(digest);
}

std::string make_secret() {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> bytes{};
  CHECK(RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) == 1);
  return core::to_hex(bytes);
}

}  // namespace adapters
