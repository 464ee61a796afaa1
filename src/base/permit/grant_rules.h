#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/permit/grant.h"

namespace permit {

/// Derives grants from a JWT's ordinary claims.
struct GrantRule {
  std::map<std::string, std::string> when;  // Each of these claims must have this value.
  std::vector<std::string> grants;          // With placeholders, as in `read:users/{sub}/`.
  bool operator==(const GrantRule&) const = default;
};

/// Bounds the time to authorize a request.
inline constexpr std::size_t kMaxDerivedGrants = 1'000;

/// Whether the claim holds OAuth scopes, which are words with spaces between them.
inline bool is_scope_claim(std::string_view name) {
  return name == "scope" || name == "scp";
}

/// Checks a grant of a rule. invalid: some value of a claim could take it outside `prefixes`, or to
/// the names of another value.
core::Result<void> check_grant_template(const std::string& text,
                                        const std::vector<std::string>& prefixes);

/// Applies checked rules to the verified payload of a JWT. A value that is empty or contains a
/// separator yields no grant. invalid: no grant results, or too many; the message is safe to log.
core::Result<std::vector<Grant>> derive_grants(const std::vector<GrantRule>& rules,
                                               const nlohmann::json& payload);

}  // namespace permit
