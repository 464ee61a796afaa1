#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/core/result.h"

namespace ports {

/// The public keys of one JWT issuer. All methods are thread-safe and never wait for the network.
class JwtKeys {
 public:
  JwtKeys() = default;
  JwtKeys(const JwtKeys&) = delete;
  JwtKeys& operator=(const JwtKeys&) = delete;
  virtual ~JwtKeys() = default;

  /// Verifies the signature of a JWT whose header has `key_id`, which may be empty.
  /// invalid: the signature is wrong. not_found: the key is unknown, even after a refresh.
  /// unavailable: the key is unknown, and no refresh has succeeded since the JWT was first seen.
  virtual core::Result<void> verify(std::string_view jwt, std::string_view key_id) = 0;

  /// Changes whenever the keys change, which makes earlier results of verify() obsolete.
  virtual std::uint64_t version() const = 0;

  struct Fetches {
    std::uint64_t failures = 0;
    bool is_healthy = true;  // The last fetch succeeded.
  };
  /// None: the issuer has only configured keys.
  virtual std::optional<Fetches> fetches() const { return std::nullopt; }
};

}  // namespace ports
