#include "containers/model/secret/secret_box.h"

#include <sodium.h>

#include <array>
#include <utility>

#include "base/core/check.h"

namespace container {
namespace {

/// What is sealed begins with it: another way of sealing gets another number. Stored.
constexpr char kVersion = 1;

constexpr std::size_t kNonce = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kTag = crypto_aead_xchacha20poly1305_ietf_ABYTES;
/// Texts are filled up to a multiple of it: how long a password is tells something of it.
constexpr std::size_t kBlock = 64;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* bytes_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

std::string padded(std::string_view text) {
  std::string whole(text);
  whole += '\x80';
  whole.resize((whole.size() + kBlock - 1) / kBlock * kBlock, '\0');
  return whole;
}

/// What is derived from the first line of `lines`.
struct Keys {
  explicit Keys(std::string_view lines) {
    const std::string_view key = lines.substr(0, lines.find('\n'));
    Key whole{};
    crypto_generichash(whole.data(), whole.size(), bytes_of(key), key.size(), nullptr, 0);
    constexpr const char* kPurpose = "clsecret";
    static_assert(crypto_kdf_KEYBYTES == 32 && crypto_kdf_CONTEXTBYTES == 8);
    crypto_kdf_derive_from_key(texts.data(), texts.size(), 1, kPurpose, whole.data());
    crypto_kdf_derive_from_key(nonces.data(), nonces.size(), 2, kPurpose, whole.data());
  }

  using Key = std::array<unsigned char, 32>;
  Key texts{};
  Key nonces{};
};

}  // namespace

SecretBox::SecretBox(std::string_view keys)
    : SecretBox([kept = std::string(keys)] { return kept; }) {}

SecretBox::SecretBox(std::function<std::string()> keys) : keys_(std::move(keys)) {
  CHECK(sodium_init() >= 0);  // Looks for what this processor does quickly.
}

/// The nonce is a keyed hash of place and text: it is never the same for two texts, which is all
/// that the cipher asks of it.
std::string SecretBox::seal(std::string_view place, std::string_view text) const {
  const Keys keys(keys_());
  const std::string plain = padded(text);
  const std::string named = std::string(place) + '\0';  // No place has one of its own.
  crypto_generichash_state hash;
  crypto_generichash_init(&hash, keys.nonces.data(), keys.nonces.size(), kNonce);
  crypto_generichash_update(&hash, bytes_of(named), named.size());
  crypto_generichash_update(&hash, bytes_of(plain), plain.size());

  std::string sealed(1 + kNonce + plain.size() + kTag, kVersion);
  unsigned char* const nonce = bytes_of(sealed) + 1;
  crypto_generichash_final(&hash, nonce, kNonce);
  crypto_aead_xchacha20poly1305_ietf_encrypt(nonce + kNonce, nullptr, bytes_of(plain), plain.size(),
                                             bytes_of(place), place.size(), nullptr, nonce,
                                             keys.texts.data());
  return sealed;
}

core::Result<std::string> SecretBox::open(std::string_view place, std::string_view sealed) const {
  const auto refuse = [](const char* why) { return core::fail(core::Errc::corrupt, why); };
  if (sealed.empty() || sealed.front() != kVersion) {
    return refuse("the value was encrypted in a format that this release does not support");
  }
  if (sealed.size() < 1 + kNonce + kTag) return refuse("the encrypted value is corrupt");
  const unsigned char* const nonce = bytes_of(sealed) + 1;
  std::string text(sealed.size() - 1 - kNonce - kTag, '\0');
  for (std::string lines = keys_() + "\n"; !lines.empty(); lines.erase(0, lines.find('\n') + 1)) {
    const int failed = crypto_aead_xchacha20poly1305_ietf_decrypt(
        bytes_of(text), nullptr, nullptr, nonce + kNonce, sealed.size() - 1 - kNonce,
        bytes_of(place), place.size(), nonce, Keys(lines).texts.data());
    const std::size_t end = text.rfind('\x80');
    if (failed == 0 && end != std::string::npos) return text.substr(0, end);
  }
  return refuse(
      "the value is corrupt or was encrypted with a key that is not in this node's sealing.key");
}

std::string place_of(std::string_view stack, std::string_view secret) {
  return std::string(stack) + "/" + std::string(secret);
}

// A secret's name does not begin with a slash: these are places of their own.

std::string place_of_variable(std::string_view stack, std::string_view name) {
  return place_of(stack, "/variable/" + std::string(name));
}

std::string place_of_file(std::string_view stack, std::string_view path) {
  return place_of(stack, "/file/" + std::string(path));
}

std::string place_of_volume(std::string_view name) {
  return place_of("", "/volume/" + std::string(name));
}

std::string place_of_environment(std::string_view stack, std::string_view service) {
  return place_of(stack, "/environment/" + std::string(service));
}

}  // namespace container
