#include "base/permit/secret.h"

#include <sodium.h>

#include <utility>

#include "base/core/check.h"

namespace permit {
namespace {

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* bytes_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

/// PBKDF2 with one block, which RFC 5802 calls Hi.
std::string stretched(Hash hash, std::string_view password, const std::string& salt,
                      std::uint32_t rounds) {
  std::string last = keyed_digest(hash, password, salt + std::string("\0\0\0\1", 4));
  std::string all = last;
  for (std::uint32_t i = 1; i < rounds; ++i) {
    last = keyed_digest(hash, password, last);
    for (std::size_t at = 0; at < all.size(); ++at) {
      all[at] = static_cast<char>(all[at] ^ last[at]);
    }
  }
  return all;
}

}  // namespace

std::string digest(Hash hash, std::string_view text) {
  const bool is_long = hash == Hash::sha512;
  std::string out(is_long ? crypto_hash_sha512_BYTES : crypto_hash_sha256_BYTES, '\0');
  if (is_long) {
    crypto_hash_sha512(bytes_of(out), bytes_of(text), text.size());
  } else {
    crypto_hash_sha256(bytes_of(out), bytes_of(text), text.size());
  }
  return out;
}

std::string keyed_digest(Hash hash, std::string_view key, std::string_view text) {
  if (hash == Hash::sha512) {
    crypto_auth_hmacsha512_state state;
    std::string out(crypto_auth_hmacsha512_BYTES, '\0');
    crypto_auth_hmacsha512_init(&state, bytes_of(key), key.size());
    crypto_auth_hmacsha512_update(&state, bytes_of(text), text.size());
    crypto_auth_hmacsha512_final(&state, bytes_of(out));
    return out;
  }
  crypto_auth_hmacsha256_state state;
  std::string out(crypto_auth_hmacsha256_BYTES, '\0');
  crypto_auth_hmacsha256_init(&state, bytes_of(key), key.size());
  crypto_auth_hmacsha256_update(&state, bytes_of(text), text.size());
  crypto_auth_hmacsha256_final(&state, bytes_of(out));
  return out;
}

bool is_same_secret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && sodium_memcmp(a.data(), b.data(), a.size()) == 0;
}

ScramKeys scram_keys(Hash hash, std::string_view password, std::string salt, std::uint32_t rounds) {
  CHECK(rounds > 0);
  const std::string salted = stretched(hash, password, salt, rounds);
  ScramKeys keys;
  keys.rounds = rounds;
  keys.salt = std::move(salt);
  keys.stored = digest(hash, keyed_digest(hash, salted, "Client Key"));
  keys.server = keyed_digest(hash, salted, "Server Key");
  return keys;
}

}  // namespace permit
