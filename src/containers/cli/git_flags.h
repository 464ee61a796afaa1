#pragma once

#include <string>
#include <vector>

#include "base/cli/flags.h"
#include "base/core/result.h"

namespace app {

/// What opens a git repository, as `backup set` and `restore` are told.
struct GitAccess {
  std::string ssh_key;
  std::string password;
  std::string host_key;
};

/// Before the command's own.
std::vector<FlagSpec> git_flags(std::vector<FlagSpec> own);

core::Result<GitAccess> git_access(const Flags& flags);

}  // namespace app
