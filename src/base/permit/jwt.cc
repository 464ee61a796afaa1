#include "base/permit/jwt.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/base64.h"
#include "base/core/json/json_reader.h"

namespace permit {
namespace {

/// HMAC and `none` are absent, because a node must not be able to forge a JWT.
constexpr std::array<std::string_view, 12> kJwtAlgorithms{"RS256", "RS384", "RS512",   "PS256",
                                                          "PS384", "PS512", "ES256",   "ES384",
                                                          "ES512", "EdDSA", "Ed25519", "Ed448"};

/// An issuer that sets `nbf` to its current time can be slightly ahead of the node.
constexpr core::WallMs kNotBeforeSkewMs = 5'000;

std::unexpected<core::Error> bad_claim(std::string_view name, std::string_view rule) {
  return core::fail(core::Errc::invalid, fmt::format("the JWT's '{}' {}", name, rule));
}

core::Result<nlohmann::json> decode_jwt_part(std::string_view part, std::string_view name) {
  const auto bytes = core::decode_unpadded_base64url(part);
  auto json = core::json_or_null<nlohmann::json>(bytes.value_or(""), kMaxJwtBytes);
  if (json.is_object()) return json;
  return core::fail(core::Errc::invalid,
                    fmt::format("the JWT's {} must be a JSON object in base64url", name));
}

bool is_printable_string(const nlohmann::json& value) {
  return value.is_string() && !core::has_controls(value.get_ref<const std::string&>());
}

/// Returns an empty string if the claim is absent.
core::Result<std::string> text_claim(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end()) return std::string();
  if (is_printable_string(*found)) return found->get<std::string>();
  return bad_claim(name, "must be a string without control characters");
}

/// A single string counts as a list of one.
core::Result<std::vector<std::string>> list_claim(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end()) return bad_claim(name, "is required");
  if (found->is_object() || found->empty() ||
      !std::all_of(found->begin(), found->end(), is_printable_string)) {
    return bad_claim(name, "must be a non-empty array of strings without control characters");
  }
  std::vector<std::string> list;
  for (const nlohmann::json& item : *found) list.push_back(item.get<std::string>());
  return list;
}

core::Result<core::WallMs> time_claim(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end()) return bad_claim(name, "is required");
  const double at_ms = found->is_number() ? found->get<double>() * 1000 : -1;
  if (at_ms >= 0 && at_ms <= static_cast<double>(kMaxExpiryMs)) {
    return static_cast<core::WallMs>(at_ms);
  }
  return bad_claim(name, "must be a number of seconds, not milliseconds, since 1970");
}

core::Result<void> check_jwt_header(const nlohmann::json& header) {
  TRY(const std::string algorithm, text_claim(header, "alg"));
  if (std::ranges::count(kJwtAlgorithms, algorithm) == 0) {
    return bad_claim("alg", fmt::format("is '{:.20}', but must be one of {}", algorithm,
                                        fmt::join(kJwtAlgorithms, ", ")));
  }
  if (header.contains("crit"))
    return bad_claim("crit", "is unsupported; remove it from the header");
  return {};
}

core::Result<Grant> parse_jwt_grant(const std::string& text, const JwtIssuer& issuer) {
  auto grant = parse_grant(text);
  if (!grant || !is_over_names(grant->right)) {
    return bad_claim("grants",
                     fmt::format("has '{:.200}', but each must be read, append or manage, "
                                 "followed by :PREFIX or =NAME",
                                 text));
  }
  const auto covers_grant = [&](const std::string& prefix) {
    return grant->prefix.starts_with(prefix);
  };
  if (std::ranges::any_of(issuer.prefixes, covers_grant)) return grant;
  return bad_claim("grants", fmt::format("has '{:.200}', which is outside the issuer's prefixes in "
                                         "--jwt-issuers: {}",
                                         text, fmt::join(issuer.prefixes, " ")));
}

/// Splitting such a string would let a name with a space add a grant.
bool lists_several_grants(const std::string& text) {
  for (std::size_t at = text.find(' '); at != std::string::npos; at = text.find(' ', at + 1)) {
    const auto grant = parse_grant(std::string_view(text).substr(at + 1));
    if (grant && is_over_names(grant->right)) return true;
  }
  return false;
}

core::Result<std::vector<Grant>> listed_grants(const nlohmann::json& payload,
                                               const JwtIssuer& issuer) {
  if (!payload.contains("grants")) {
    return bad_claim("grants", "is required, unless the issuer has grant_rules in --jwt-issuers");
  }
  TRY(const std::vector<std::string> texts, list_claim(payload, "grants"));
  if (payload["grants"].is_string() && lists_several_grants(texts.front())) {
    return bad_claim("grants", "has several grants in one string; send them as an array");
  }
  std::vector<Grant> grants;
  for (const std::string& text : texts) {
    TRY(Grant grant, parse_jwt_grant(text, issuer));
    grants.push_back(std::move(grant));
  }
  return grants;
}

}  // namespace

bool has_jwt_form(std::string_view text) {
  const std::size_t first = text.find('.');
  const std::size_t second = first == std::string_view::npos ? first : text.find('.', first + 1);
  return second != std::string_view::npos && text.find('.', second + 1) == std::string_view::npos;
}

core::Result<JwtClaims> read_jwt(std::string_view text) {
  if (text.size() > kMaxJwtBytes) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("the JWT has {} bytes, but the limit is {}; use fewer grants or claims",
                    text.size(), kMaxJwtBytes));
  }
  if (!has_jwt_form(text)) {
    return core::fail(core::Errc::invalid, "a JWT must have three parts, separated by dots");
  }
  const std::size_t first = text.find('.');
  TRY(const auto header, decode_jwt_part(text.substr(0, first), "header"));
  TRY_VOID(check_jwt_header(header));
  TRY(auto payload,
      decode_jwt_part(text.substr(first + 1, text.rfind('.') - first - 1), "payload"));
  JwtClaims claims{};
  TRY(claims.key_id, text_claim(header, "kid"));
  TRY(claims.issuer, text_claim(payload, "iss"));
  if (claims.issuer.empty()) return bad_claim("iss", "is required");
  TRY(claims.audiences, list_claim(payload, "aud"));
  TRY(claims.subject, text_claim(payload, "sub"));
  TRY(claims.expires_at_ms, time_claim(payload, "exp"));
  if (payload.contains("nbf")) {
    TRY(claims.not_before_ms, time_claim(payload, "nbf"));
  }
  claims.payload = std::move(payload);
  return claims;
}

core::Result<Token> token_of(const JwtClaims& claims, const JwtIssuer& issuer,
                             core::WallMs now_ms) {
  if (std::ranges::count(claims.audiences, issuer.audience) == 0) {
    return bad_claim("aud", fmt::format("must contain '{}'", issuer.audience));
  }
  if (claims.not_before_ms && *claims.not_before_ms > now_ms + kNotBeforeSkewMs) {
    return bad_claim("nbf",
                     fmt::format("is {} seconds in the future; retry later, or check the clocks",
                                 (*claims.not_before_ms - now_ms) / 1000));
  }
  // The name of a stored token has no colon, so a subject cannot impersonate one.
  Token token{.name = fmt::format("jwt:{}#{:.200}", issuer.issuer, claims.subject),
              .grants = {},
              .expires_at_ms = claims.expires_at_ms,
              .is_jwt = true};
  TRY(token.grants, issuer.grant_rules.empty() ? listed_grants(claims.payload, issuer)
                                               : derive_grants(issuer.grant_rules, claims.payload));
  return token;
}

bool is_allowed_in_url(const Token& token) {
  const auto is_read = [](const Grant& grant) { return grant.right == Right::read; };
  return token.is_jwt && std::ranges::all_of(token.grants, is_read);
}

}  // namespace permit
