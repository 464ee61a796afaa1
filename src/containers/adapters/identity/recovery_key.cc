#include "containers/adapters/identity/recovery_key.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "base/core/check.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/hex.h"

namespace adapters {

using core::Errc;

namespace {

constexpr std::string_view kPrefix = "clouduler-recovery-1-";

using Half = std::array<unsigned char, crypto_box_SECRETKEYBYTES>;
static_assert(crypto_box_SECRETKEYBYTES == crypto_box_PUBLICKEYBYTES);

void start_sodium() {
  CHECK(sodium_init() >= 0);
}

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* bytes_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

/// Empty: these are no hexadecimal digits.
std::string from_hex(std::string_view text) {
  std::string bytes(text.size() / 2, '\0');
  std::size_t size = 0;
  const int failed = sodium_hex2bin(bytes_of(bytes), bytes.size(), text.data(), text.size(),
                                    nullptr, &size, nullptr);
  return failed == 0 && 2 * size == text.size() ? bytes : "";
}

Half public_half(std::string_view secret) {
  CHECK(secret.size() == crypto_box_SECRETKEYBYTES);
  start_sodium();
  Half half{};
  CHECK(crypto_scalarmult_base(half.data(), bytes_of(secret)) == 0);
  return half;
}

}  // namespace

std::string make_recovery_secret() {
  start_sodium();
  std::string secret(crypto_box_SECRETKEYBYTES, '\0');
  randombytes_buf(secret.data(), secret.size());
  return secret;
}

std::string recovery_word(std::string_view secret) {
  std::string bytes(secret);
  core::append_crc32c(bytes);
  return std::string(kPrefix) + core::to_hex({bytes_of(bytes), bytes.size()});
}

core::Result<std::string> parse_recovery_word(std::string_view word) {
  // Typed from paper, or pasted with what stood around it.
  std::string plain;
  for (const char c : word) {
    const auto letter = static_cast<unsigned char>(c);
    if (std::isspace(letter) == 0) plain += static_cast<char>(std::tolower(letter));
  }
  if (!plain.starts_with(kPrefix)) {
    return core::fail(Errc::invalid,
                      "invalid recovery key: a recovery key begins with " + std::string(kPrefix));
  }
  const std::string bytes = from_hex(std::string_view(plain).substr(kPrefix.size()));
  const auto secret = core::before_crc32c(bytes);
  if (!secret || secret->size() != crypto_box_SECRETKEYBYTES) {
    return core::fail(
        Errc::invalid,
        "the recovery key has a wrong, missing or extra digit; compare it with the original");
  }
  return std::string(*secret);
}

std::string recovery_public_key(std::string_view secret) {
  const Half half = public_half(secret);
  return core::to_hex(half);
}

core::Result<std::string> seal_to_recovery_key(std::string_view public_key, std::string_view text) {
  start_sodium();
  const std::string half = from_hex(public_key);
  std::string sealed(text.size() + crypto_box_SEALBYTES, '\0');
  const bool is_sealed =
      half.size() == crypto_box_PUBLICKEYBYTES &&
      crypto_box_seal(bytes_of(sealed), bytes_of(text), text.size(), bytes_of(half)) == 0;
  if (is_sealed) return sealed;
  return core::fail(
      Errc::invalid,
      "the public part of a recovery key must be a valid public key of 64 hexadecimal digits");
}

core::Result<std::string> open_with_recovery_key(std::string_view secret, std::string_view sealed) {
  const Half half = public_half(secret);
  if (sealed.size() >= crypto_box_SEALBYTES) {
    std::string text(sealed.size() - crypto_box_SEALBYTES, '\0');
    if (crypto_box_seal_open(bytes_of(text), bytes_of(sealed), sealed.size(), half.data(),
                             bytes_of(secret)) == 0) {
      return text;
    }
  }
  return core::fail(Errc::conflict,
                    "the data is corrupt or was encrypted with a different recovery key");
}

}  // namespace adapters
