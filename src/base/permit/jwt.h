#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/permit/jwt_issuers.h"
#include "base/permit/token.h"

namespace permit {

/// Holds the 200 group IDs that some identity providers send. A listener that accepts JWTs adds it
/// to the limit of a request's head.
inline constexpr std::size_t kMaxJwtBytes = std::size_t{32} * 1024;

/// The header and claims of a JWT (RFC 7519). Trust them only after verifying the signature.
struct JwtClaims {
  std::string key_id;  // Empty: the header has none.
  std::string issuer;
  std::vector<std::string> audiences;
  std::string subject;
  core::WallMs expires_at_ms = 0;
  std::optional<core::WallMs> not_before_ms{};
  nlohmann::json payload{};  // All claims.
  bool operator==(const JwtClaims&) const = default;
};

/// Whether the text has the three parts of a signed JWT.
bool has_jwt_form(std::string_view text);

/// invalid: the JWT is malformed or too long, lacks a required claim, or is not signed with a
/// public-key algorithm. The message is safe to log.
core::Result<JwtClaims> read_jwt(std::string_view text);

/// Returns the token that the verified claims of `issuer` stand for. The caller checks its expiry.
/// invalid: the audience is wrong, the JWT is not valid yet, or the issuer may not give a grant.
core::Result<Token> token_of(const JwtClaims& claims, const JwtIssuer& issuer, core::WallMs now_ms);

/// Whether the token may be sent in a URL, which is true only of a JWT that can do nothing but
/// read.
bool is_allowed_in_url(const Token& token);

}  // namespace permit
