#pragma once

#include <cstdint>
#include <string_view>

#include "base/core/result.h"

namespace container {

enum class RemoteKind : std::uint8_t {
  path,  // On whatever node leads.
  ssh,
  https,
};

/// What kind of remote the URL names. invalid: none that a backup could go to, or it has a password
/// in it, which everybody would see.
core::Result<RemoteKind> check_backup_url(std::string_view url);

/// invalid: git would not take it for the name of a branch.
core::Result<void> check_branch_name(std::string_view name);

}  // namespace container
