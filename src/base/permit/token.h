#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/permit/grant.h"
#include "base/permit/secret.h"

namespace permit {

/// A token as services keep it: who its holder is called, what it grants, and by what its secret is
/// known again. Nobody can be its holder with that.
struct Token {
  std::string name;
  std::vector<Grant> grants;
  std::string digest{};      // SHA-256 of the secret, which is too long to be guessed.
  ScramKeys scram_sha256{};  // Of the secret, for clients that prove that they know it.
  ScramKeys scram_sha512{};
  std::optional<core::WallMs> expires_at_ms{};
  bool is_jwt = false;  // It stands for a verified JWT, so it has no secret and is not stored.
  bool operator==(const Token&) const = default;
};

/// The end of the year 9999, which is the last time that RFC 3339 can express.
inline constexpr core::WallMs kMaxExpiryMs = 253'402'300'799'999;

inline bool is_expired(const Token& token, core::WallMs now_ms) {
  return token.expires_at_ms && *token.expires_at_ms <= now_ms;
}

/// Returns the expiry in RFC 3339 format. The token must have one.
std::string expiry_text(const Token& token);

/// Explains to a client that its token has expired.
std::string expiry_message(const Token& token);

/// Whether the token has an expiry or an exact grant, which older releases cannot read.
bool is_limited(const Token& token);

using Tokens = std::map<std::string, Token, std::less<>>;

/// The rule that a token's name breaks; null: none.
const char* broken_name_rule(std::string_view name);

/// `secret`: at least 128 bits of chance. `salt`: as good, and for this token alone.
Token make_token(std::string name, std::vector<Grant> grants, std::string_view secret,
                 const std::string& salt);

/// What a holder shows: `NAME.SECRET`.
struct Claim {
  std::string name;
  std::string secret;
};
std::string text_of(const Claim& claim);
std::optional<Claim> parse_claim(std::string_view text);

/// Null: there is no such token, or that is not its secret.
const Token* holder_of(const Tokens& tokens, const Claim& claim);

/// Everything but its name, as text by names of their own: how a token is stored and sent.
/// Stored: names and forms stay; docs/internals/decisions/0031 has them.
using TokenFields = std::map<std::string, std::string>;
TokenFields fields_of(const Token& token);

/// invalid: something is missing, is too long to be kept, or makes no sense.
core::Result<Token> parse_token(std::string name, const TokenFields& fields);

}  // namespace permit
