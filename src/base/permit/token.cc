#include "base/permit/token.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/core/encoding/number.h"
#include "base/permit/secret.h"

namespace permit {
namespace {

constexpr std::size_t kMostName = 64;
constexpr std::size_t kMostFieldBytes = 1024;  // What the command log takes.
constexpr std::uint32_t kMostRounds = 1'000'000;
constexpr const char* kGrants = "grants";
// Older releases ignore unknown fields. A token with an expiry has its grants under another name,
// so that those releases reject the token instead of accepting it forever.
constexpr const char* kExpiringGrants = "expiring-grants";
constexpr const char* kExpiry = "expires-at-ms";
constexpr const char* kDigest = "sha-256";
constexpr const char* kScram256 = "scram-sha-256";
constexpr const char* kScram512 = "scram-sha-512";

std::string text_of(const ScramKeys& keys) {
  return std::to_string(keys.rounds) + ":" + core::to_base64(keys.salt) + ":" +
         core::to_base64(keys.stored) + ":" + core::to_base64(keys.server);
}

std::string_view cut(std::string_view& text, char end) {
  const std::size_t at = std::min(text.find(end), text.size());
  const std::string_view part = text.substr(0, at);
  text.remove_prefix(std::min(at + 1, text.size()));
  return part;
}

std::optional<ScramKeys> parse_keys(std::string_view text, std::size_t bytes) {
  const auto rounds = core::parse_number<std::uint32_t>(cut(text, ':'));
  const auto salt = core::decode_base64(cut(text, ':'));
  const auto stored = core::decode_base64(cut(text, ':'));
  const auto server = core::decode_base64(text);
  const bool is_good = rounds && *rounds >= kRounds && *rounds <= kMostRounds && salt &&
                       !salt->empty() && stored && stored->size() == bytes && server &&
                       server->size() == bytes;
  if (!is_good) return std::nullopt;
  return ScramKeys{*rounds, *salt, *stored, *server};
}

core::Result<std::string> field(const TokenFields& fields, const char* name) {
  const auto found = fields.find(name);
  if (found == fields.end()) {
    return core::fail(core::Errc::invalid, std::string("'") + name + "' is missing");
  }
  if (found->second.size() > kMostFieldBytes) {
    return core::fail(core::Errc::invalid, std::string("'") + name + "' has " +
                                               std::to_string(found->second.size()) +
                                               " bytes, but the limit is 1024");
  }
  return found->second;
}

core::Result<core::WallMs> parse_expiry(const TokenFields& fields) {
  TRY(const std::string text, field(fields, kExpiry));
  const auto at_ms = core::parse_number<core::WallMs>(text);
  if (at_ms && *at_ms > 0 && *at_ms <= kMaxExpiryMs) return *at_ms;
  return core::fail(core::Errc::invalid,
                    fmt::format("'{}' is '{}', but must be milliseconds since 1970, from 1 to {}",
                                kExpiry, text, kMaxExpiryMs));
}

}  // namespace

std::string expiry_text(const Token& token) {
  const std::time_t seconds = token.expires_at_ms.value_or(0) / 1000;
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}Z", fmt::gmtime(seconds));
}

std::string expiry_message(const Token& token) {
  return fmt::format("the access token '{}' expired at {}; use a new one", token.name,
                     expiry_text(token));
}

bool is_limited(const Token& token) {
  return token.expires_at_ms || std::ranges::any_of(token.grants, &Grant::is_exact);
}

const char* broken_name_rule(std::string_view name) {
  const bool is_good = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_';
  });
  if (is_good && !name.empty() && name.size() <= kMostName) return nullptr;
  return "a token name must be 1 to 64 letters, digits, dashes or underscores";
}

Token make_token(std::string name, std::vector<Grant> grants, std::string_view secret,
                 const std::string& salt) {
  Token token{std::move(name), std::move(grants)};
  token.digest = digest(Hash::sha256, secret);
  token.scram_sha256 = scram_keys(Hash::sha256, secret, salt, kRounds);
  token.scram_sha512 = scram_keys(Hash::sha512, secret, salt, kRounds);
  return token;
}

std::string text_of(const Claim& claim) {
  return claim.name + "." + claim.secret;
}

std::optional<Claim> parse_claim(std::string_view text) {
  const std::size_t dot = text.find('.');
  if (dot == std::string_view::npos || dot == 0 || dot + 1 == text.size()) return std::nullopt;
  return Claim{std::string(text.substr(0, dot)), std::string(text.substr(dot + 1))};
}

const Token* holder_of(const Tokens& tokens, const Claim& claim) {
  const auto found = tokens.find(claim.name);
  if (found == tokens.end()) return nullptr;
  const std::string shown = digest(Hash::sha256, claim.secret);
  return is_same_secret(shown, found->second.digest) ? &found->second : nullptr;
}

TokenFields fields_of(const Token& token) {
  std::string grants;
  for (const Grant& grant : token.grants) grants += text_of(grant) + "\n";
  TokenFields fields{{token.expires_at_ms ? kExpiringGrants : kGrants, grants},
                     {kDigest, core::to_base64(token.digest)},
                     {kScram256, text_of(token.scram_sha256)},
                     {kScram512, text_of(token.scram_sha512)}};
  if (token.expires_at_ms) fields[kExpiry] = std::to_string(*token.expires_at_ms);
  return fields;
}

core::Result<Token> parse_token(std::string name, const TokenFields& fields) {
  if (const char* rule = broken_name_rule(name); rule != nullptr) {
    return core::fail(core::Errc::invalid, "'" + name + "': " + rule);
  }
  Token token{std::move(name), {}};
  const bool is_expiring = fields.contains(kExpiringGrants);
  if (is_expiring || fields.contains(kExpiry)) {
    TRY(token.expires_at_ms, parse_expiry(fields));
  }
  TRY(const std::string grants, field(fields, is_expiring ? kExpiringGrants : kGrants));
  for (std::string_view rest = grants; !rest.empty();) {
    TRY(Grant grant, parse_grant(cut(rest, '\n')));
    token.grants.push_back(std::move(grant));
  }
  if (token.grants.empty()) {
    return core::fail(core::Errc::invalid, "the access token has no grants");
  }
  TRY(const std::string kept, field(fields, kDigest));
  TRY(const std::string short_keys, field(fields, kScram256));
  TRY(const std::string long_keys, field(fields, kScram512));
  const auto digest = core::decode_base64(kept);
  auto scram_sha256 = parse_keys(short_keys, 32);
  auto scram_sha512 = parse_keys(long_keys, 64);
  if (!digest || digest->size() != 32 || !scram_sha256 || !scram_sha512) {
    return core::fail(core::Errc::invalid,
                      "the access token has a malformed secret hash or SCRAM key");
  }
  token.digest = *digest;
  token.scram_sha256 = std::move(*scram_sha256);
  token.scram_sha512 = std::move(*scram_sha512);
  return token;
}

}  // namespace permit
