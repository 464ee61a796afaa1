#include "streams/adapters/s3/digest.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <cstdint>
#include <memory>

#include "base/core/check.h"
#include "base/core/encoding/base64.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"

namespace adapters::s3 {

Sha256 sha256(std::string_view text) {
  Sha256 digest{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return digest;
}

Sha256 sha256(const std::vector<core::Bytes>& parts) {
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(),
                                                                   EVP_MD_CTX_free);
  CHECK(context && EVP_DigestInit_ex(context.get(), EVP_sha256(), nullptr) == 1);
  for (const core::Bytes& part : parts) {
    CHECK(EVP_DigestUpdate(context.get(), part.data(), part.size()) == 1);
  }
  Sha256 digest{};
  CHECK(EVP_DigestFinal_ex(context.get(), digest.data(), nullptr) == 1);
  return digest;
}

Sha256 hmac_sha256(std::string_view key, std::string_view text) {
  Sha256 digest{};
  unsigned int length = 0;
  CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
             reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(),
             &length) != nullptr);
  return digest;
}

std::string crc32c_base64(const std::vector<core::Bytes>& parts) {
  std::uint32_t crc = 0;
  for (const core::Bytes& part : parts) crc = core::extend_crc32c(crc, part.view());
  std::string bytes;
  core::put_be(bytes, crc);
  std::string text;
  core::append_base64(bytes, text);
  return text;
}

std::string md5_base64(const std::vector<core::Bytes>& parts) {
  std::string whole;
  for (const core::Bytes& part : parts) whole += part.view();
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int length = 0;
  if (EVP_Digest(whole.data(), whole.size(), digest.data(), &length, EVP_md5(), nullptr) != 1) {
    return {};
  }
  std::string text;
  core::append_base64(std::string_view(reinterpret_cast<const char*>(digest.data()), length), text);
  return text;
}

}  // namespace adapters::s3
