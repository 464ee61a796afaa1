#pragma once

#include <cjose/jwk.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/result.h"

namespace adapters {

/// An RSA key of 2048 to 8192 bits, or an EC key on P-256, P-384 or P-521. Thread-safe.
class JwtPublicKey {
 public:
  /// invalid: the text does not start with a supported `PUBLIC KEY`.
  static core::Result<JwtPublicKey> from_pem(std::string_view pem);

  /// Returns the supported signing keys of a JWKS document (RFC 7517), and skips the others.
  /// invalid: the document is malformed or has too many keys.
  static core::Result<std::vector<JwtPublicKey>> from_jwks(std::string_view json);

  /// The key's `kid`. A key from a PEM file has none.
  std::string_view id() const;

  bool has_signed(std::string_view jwt) const;

 private:
  explicit JwtPublicKey(std::shared_ptr<const cjose_jwk_t> key) : key_(std::move(key)) {}
  static core::Result<JwtPublicKey> from_jwk(const std::string& json);

  std::shared_ptr<const cjose_jwk_t> key_;
};

}  // namespace adapters
