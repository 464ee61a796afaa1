#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace permit {

/// What a request needs, and what a token grants. The last four are rights over names: of streams,
/// topics and groups of consumers.
enum class Right : std::uint8_t {
  view,     // To look at what administration tells.
  operate,  // To change it as well, but for tokens.
  admin,    // Everything.
  see,      // To know that a name is there and how far it goes: for who has any right over it.
  read,
  append,
  manage,  // To make and delete it, and all that the others may.
};

bool is_over_names(Right right);

struct Grant {
  Right right;
  std::string prefix{};   // Of the names that it is about.
  bool is_exact = false;  // `prefix` is the only name that the grant covers.
  bool operator==(const Grant&) const = default;
};

/// `viewer`, `operator`, `admin`, or `read:PREFIX`, `append:PREFIX`, `manage:PREFIX`, where nothing
/// after the colon means all names. `read=NAME`, `append=NAME` and `manage=NAME` are exact grants.
/// invalid: with the value and the rule.
core::Result<Grant> parse_grant(std::string_view text);
std::string text_of(const Grant& grant);

/// One word a grant, for people.
std::string text_of(const std::vector<Grant>& grants);

struct Need {
  Right right;
  std::string name{};
  bool is_prefix = false;  // The request covers every name that starts with `name`.
  bool operator==(const Need&) const = default;
};

/// Whether whoever has these grants may have what needs this: the one place that decides it.
bool is_granted(const std::vector<Grant>& grants, const Need& need);

/// Whoever has these grants may have what needs this right over a name that begins with one of
/// these. The entry of an exact grant ends with a newline, so append one to the name first.
std::vector<std::string> prefixes_of(const std::vector<Grant>& grants, Right right);

/// `manage orders/eu`, for people.
std::string text_of(const Need& need);

}  // namespace permit
