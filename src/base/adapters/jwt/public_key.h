#pragma once

#include <cjose/jwk.h>
#include <openssl/types.h>

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/result.h"

namespace adapters {

/// An RSA key of 2048 to 8192 bits, an EC key on P-256, P-384 or P-521, or an Ed25519 or Ed448 key.
/// Thread-safe.
class JwtPublicKey {
 public:
  /// invalid: the text does not start with a supported `PUBLIC KEY`.
  static core::Result<JwtPublicKey> from_pem(std::string_view pem);

  /// Returns the supported signing keys of a JWKS document (RFC 7517), and skips the others.
  /// invalid: the document is malformed or has too many keys.
  static core::Result<std::vector<JwtPublicKey>> from_jwks(std::string_view json);

  /// The key's `kid`. A key from a PEM file has none.
  std::string_view id() const { return id_; }

  bool has_signed(std::string_view jwt) const;

 private:
  JwtPublicKey() = default;
  static core::Result<JwtPublicKey> from_jwk(const nlohmann::json& jwk);
  static core::Result<JwtPublicKey> from_edwards_jwk(const nlohmann::json& jwk);

  // One of the two is set. cjose has no EdDSA.
  std::shared_ptr<const cjose_jwk_t> key_;
  std::shared_ptr<EVP_PKEY> edwards_key_;
  std::string id_;
};

}  // namespace adapters
