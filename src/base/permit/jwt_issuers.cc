#include "base/permit/jwt_issuers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "base/core/json/json_reader.h"

namespace permit {
namespace {

constexpr std::size_t kMaxIssuers = 32;       // Each JWKS URL has a thread.
constexpr std::size_t kMaxIssuerList = 32;    // A JWT is checked against each key and prefix.
constexpr std::size_t kMaxIssuerText = 1024;  // The limit of a stored token's grants.

core::Result<void> read_setting(const nlohmann::json& value, std::string& into) {
  if (value.is_string()) into = value.get<std::string>();
  if (value.is_string() && into.size() <= kMaxIssuerText && !core::has_controls(into)) return {};
  std::string shown = value.dump(-1, ' ', true);
  // A URL can have a password before an '@', and a key in its query.
  if (shown.find_first_of("@?") != std::string::npos) shown = "the value";
  return core::fail(
      core::Errc::invalid,
      fmt::format("{:.80} must be a string of at most {} bytes, without control characters", shown,
                  kMaxIssuerText));
}

core::Result<void> read_setting(const nlohmann::json& value, std::vector<std::string>& into) {
  if (!value.is_array() || value.size() > kMaxIssuerList) {
    return core::fail(core::Errc::invalid,
                      fmt::format("must be an array of at most {} strings", kMaxIssuerList));
  }
  for (const nlohmann::json& item : value) TRY_VOID(read_setting(item, into.emplace_back()));
  return {};
}

core::Result<void> read_conditions(const nlohmann::json& value, GrantRule& rule) {
  if (!value.is_object() || value.size() > kMaxIssuerList) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("'when' must be an object with at most {} claims", kMaxIssuerList));
  }
  for (const auto& [claim, wanted] : value.items()) {
    const bool is_literal = wanted.is_boolean() || wanted.is_number_integer();
    TRY_VOID(read_setting(is_literal ? nlohmann::json(wanted.dump()) : wanted, rule.when[claim]));
    if (is_scope_claim(claim) && rule.when[claim].find(' ') != std::string::npos) {
      return core::fail(core::Errc::invalid,
                        fmt::format("'when' takes one scope, not '{}'", rule.when[claim]));
    }
  }
  return {};
}

core::Result<void> read_setting(const nlohmann::json& value, std::vector<GrantRule>& into) {
  const std::string form =
      fmt::format(R"(must be an array of 1 to {} objects like {{"when":{{"scope":)"
                  R"("chat"}},"grants":["read:users/{{sub}}/"]}}, where "when" is optional)",
                  kMaxIssuerList);
  if (!value.is_array() || value.empty() || value.size() > kMaxIssuerList) {
    return core::fail(core::Errc::invalid, form);
  }
  for (const nlohmann::json& entry : value) {
    GrantRule& rule = into.emplace_back();
    const bool is_valid = entry.contains("grants") && entry.size() == 1 + entry.count("when") &&
                          read_setting(entry["grants"], rule.grants) && !rule.grants.empty();
    if (!is_valid) {
      return core::fail(core::Errc::invalid,
                        fmt::format("{}; rule {} is {:.200}", form, into.size(), entry.dump()));
    }
    if (entry.contains("when")) TRY_VOID(read_conditions(entry["when"], rule));
  }
  return {};
}

core::Result<void> read_issuer_field(const std::string& name, const nlohmann::json& value,
                                     JwtIssuer& issuer) {
  if (name == "issuer") return read_setting(value, issuer.issuer);
  if (name == "audience") return read_setting(value, issuer.audience);
  if (name == "prefixes") return read_setting(value, issuer.prefixes);
  if (name == "public_keys") return read_setting(value, issuer.public_keys);
  if (name == "jwks_url") return read_setting(value, issuer.jwks_url);
  if (name == "jwks_ca") return read_setting(value, issuer.jwks_ca);
  if (name == "grant_rules") return read_setting(value, issuer.grant_rules);
  return core::fail(core::Errc::invalid,
                    "unknown field; use issuer, audience, prefixes, public_keys, jwks_url, jwks_ca "
                    "or grant_rules");
}

const char* missing_issuer_field(const JwtIssuer& issuer) {
  if (issuer.issuer.empty()) return "'issuer'";
  if (issuer.audience.empty()) return "'audience'";
  if (issuer.prefixes.empty()) return "'prefixes'";
  if (issuer.public_keys.empty() && issuer.jwks_url.empty()) return "'public_keys' or 'jwks_url'";
  return nullptr;
}

core::Result<JwtIssuer> parse_issuer(const nlohmann::json& entry, const std::string& place) {
  if (!entry.is_object()) return core::fail(core::Errc::invalid, place + " must be an object");
  JwtIssuer issuer{};
  for (const auto& [name, value] : entry.items()) {
    if (const auto read = read_issuer_field(name, value, issuer); !read) {
      return core::fail(read.error(),
                        fmt::format("{}.{:.80}: {}", place, name, read.error().context));
    }
  }
  if (const char* missing = missing_issuer_field(issuer)) {
    return core::fail(core::Errc::invalid, fmt::format("{} needs a non-empty {}", place, missing));
  }
  for (const GrantRule& rule : issuer.grant_rules) {
    for (const std::string& grant : rule.grants) {
      const auto checked = check_grant_template(grant, issuer.prefixes);
      if (checked) continue;
      return core::fail(core::Errc::invalid, fmt::format("{}.grant_rules: '{}' {}", place, grant,
                                                         checked.error().context));
    }
  }
  return issuer;
}

}  // namespace

core::Result<std::vector<JwtIssuer>> parse_jwt_issuers(std::string_view text) {
  TRY(const auto file, core::read_json<nlohmann::json>(text, kMaxIssuersFileBytes));
  const auto list = file.find("issuers");
  if (list == file.end() || file.size() != 1 || !list->is_array() || list->size() > kMaxIssuers) {
    return core::fail(
        core::Errc::invalid,
        fmt::format(R"(the file must be {{"issuers":[...]}}, with at most {} issuers)",
                    kMaxIssuers));
  }
  std::vector<JwtIssuer> issuers;
  for (const nlohmann::json& entry : *list) {
    const std::string place = fmt::format("issuers[{}]", issuers.size());
    TRY(JwtIssuer issuer, parse_issuer(entry, place));
    if (std::ranges::count(issuers, issuer.issuer, &JwtIssuer::issuer) > 0) {
      return core::fail(
          core::Errc::invalid,
          fmt::format("{} repeats the issuer '{}'; merge the two entries", place, issuer.issuer));
    }
    issuers.push_back(std::move(issuer));
  }
  return issuers;
}

}  // namespace permit
