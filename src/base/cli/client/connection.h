#pragma once

#include <memory>
#include <string>

#include "base/adapters/tls/trust.h"
#include "base/cli/flags.h"

namespace app {

/// Whom a command believes, and who it is, whatever it talks to: --tls-ca and --token-file.
struct Connection {
  std::shared_ptr<adapters::TlsTrust> trust;
  std::string token{};  // Empty: it says nothing of itself.
};

/// invalid: a file is of no use; nothing of its content is repeated.
core::Result<Connection> connection_of(const Flags& flags);

}  // namespace app
