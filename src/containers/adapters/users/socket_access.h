#pragma once

#include <sys/types.h>

#include <string>

namespace adapters {

/// Whether the modes and ACLs of a Unix socket and its directories let an unprivileged user connect
/// to it. The user's groups come from the user database, so the call can block on a network.
bool may_use_socket(uid_t user, const std::string& path);

}  // namespace adapters
