#pragma once

#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string_view>

#include "base/core/result.h"

namespace adapters {

using TlsContext = boost::asio::ssl::context;

/// For a server that clients of all kinds come to: TLS 1.2 and 1.3, HTTP/1.1 for who negotiates a
/// protocol. `certificate` is the server's own with those between it and an authority behind it;
/// both as PEM. invalid: they are of no use, and why.
core::Result<std::shared_ptr<TlsContext>> make_server_context(std::string_view certificate,
                                                              std::string_view key);

/// For clients that believe servers whose certificate one of these authorities (PEM) has signed;
/// none: those that this system trusts. invalid: there is no certificate in it.
core::Result<std::shared_ptr<TlsContext>> make_client_context(std::string_view authorities);

}  // namespace adapters
