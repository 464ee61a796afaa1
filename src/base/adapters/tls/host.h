#pragma once

#include <openssl/ssl.h>

#include <string>

namespace adapters {

/// Before a client's handshake: it will succeed only with who proves to be `host`, a name or an
/// address.
void expect_host(SSL* connection, const std::string& host);

}  // namespace adapters
