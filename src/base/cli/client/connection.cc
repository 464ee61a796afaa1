#include "base/cli/client/connection.h"

#include "base/cli/client/endpoints.h"

namespace app {

core::Result<Connection> connection_of(const Flags& flags) {
  Connection connection{std::make_shared<adapters::TlsTrust>(flags.text("tls-ca"))};
  if (flags.is_set("tls-ca")) {
    const auto read = connection.trust->context();
    if (!read) return flags.refuse("tls-ca", read.error().context);
  }
  if (flags.is_set("token-file")) {
    auto token = read_token(flags.text("token-file"));
    if (!token) return flags.refuse("token-file", token.error().context);
    connection.token = std::move(*token);
  }
  return connection;
}

}  // namespace app
