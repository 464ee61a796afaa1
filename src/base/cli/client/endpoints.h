#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/adapters/tls/trust.h"
#include "base/cli/flags.h"

namespace app {

/// Where a command finds the nodes that it talks to, any of which will do, whom it believes there,
/// and who it is.
struct Endpoints {
  HttpUrls urls;
  std::shared_ptr<adapters::TlsTrust> trust = std::make_shared<adapters::TlsTrust>();
  std::string token{};  // Empty: it says nothing of itself.
  /// Whether a request goes on to the next node when one says that it did nothing of it.
  bool passes_over_503 = true;
};

/// With those that every command has which talks to nodes, beside the one that names them.
std::vector<FlagSpec> with_connection(std::vector<FlagSpec> flags);

/// Reads the flags of with_connection(), and leaves `urls` empty. Errors quote no file content.
core::Result<Endpoints> connection_of(const Flags& flags);

/// invalid: what the flag `name` names is no node, or one of with_connection() makes no sense.
core::Result<Endpoints> endpoints_of(const Flags& flags, const std::string& name);

/// What a file says that `--token-file` names, or stdin if it is `-`. invalid: there is no token in
/// it; nothing of its content is repeated.
core::Result<std::string> read_token(const std::string& path);

/// invalid: stdin, which holds what the command is to send, is to hold the token too.
core::Result<void> keep_stdin(const Flags& flags);

}  // namespace app
