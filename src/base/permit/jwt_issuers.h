#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/permit/grant_rules.h"

namespace permit {

/// An application that signs JWTs, and the names on which its JWTs may have grants.
struct JwtIssuer {
  std::string issuer;
  std::string audience;
  std::vector<std::string> prefixes;
  std::vector<std::string> public_keys{};  // Paths of PEM files.
  std::string jwks_url{};                  // Empty: none.
  std::string jwks_ca{};                   // Path of a PEM file. Empty: the system's CAs.
  std::vector<GrantRule> grant_rules{};    // Empty: the claim `grants` lists the grants.
  bool operator==(const JwtIssuer&) const = default;
};

inline constexpr std::size_t kMaxIssuersFileBytes = 1 << 20;  // Far above a valid file.

/// Parses the file of `serve --jwt-issuers`. invalid: names the field and the rule.
core::Result<std::vector<JwtIssuer>> parse_jwt_issuers(std::string_view text);

}  // namespace permit
