#include "base/adapters/tls/context.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <boost/asio/buffer.hpp>
#include <string>

#include "base/adapters/tls/openssl.h"
#include "base/core/check.h"

namespace adapters {
namespace {

using core::Errc;

// Of TLS 1.2 only what keeps a recorded conversation secret when the key is lost later.
constexpr const char* kCiphers = "ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr std::string_view kHttp = "\x08http/1.1";

int choose_protocol(SSL* /*connection*/, const unsigned char** chosen, unsigned char* size,
                    const unsigned char* offered, unsigned int offered_size, void* /*data*/) {
  unsigned char* found = nullptr;
  const auto* ours = reinterpret_cast<const unsigned char*>(kHttp.data());
  const int result = SSL_select_next_proto(&found, size, ours, kHttp.size(), offered, offered_size);
  *chosen = found;
  return result == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

std::shared_ptr<TlsContext> make_context() {
  auto context = std::make_shared<TlsContext>(TlsContext::tls);
  SSL_CTX* native = context->native_handle();
  CHECK(SSL_CTX_set_min_proto_version(native, TLS1_2_VERSION) == 1);
  CHECK(SSL_CTX_set_cipher_list(native, kCiphers) == 1);
  SSL_CTX_set_options(native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  // Whoever sends comes again with the same bytes, not from the same place; and a connection that
  // is idle keeps no buffers.
  SSL_CTX_set_mode(native, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                               SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_default_passwd_cb(native, no_password);
  return context;
}

}  // namespace

core::Result<std::shared_ptr<TlsContext>> make_server_context(std::string_view certificate,
                                                              std::string_view key) {
  namespace asio = boost::asio;
  std::shared_ptr<TlsContext> context = make_context();
  SSL_CTX* native = context->native_handle();
  TRY_VOID(read_x509(certificate));
  boost::system::error_code error;
  context->use_certificate_chain(asio::buffer(certificate), error);
  ERR_clear_error();
  if (error) {
    return core::fail(Errc::invalid, fmt::format("invalid certificate: {}", error.message()));
  }
  TRY(const OpensslPtr<EVP_PKEY> secret, read_private_key(key));
  const bool fits =
      SSL_CTX_use_PrivateKey(native, secret.get()) == 1 && SSL_CTX_check_private_key(native) == 1;
  ERR_clear_error();
  if (!fits) return core::fail(Errc::invalid, "the private key does not match the certificate");
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);  // Clients keep theirs: tickets.
  SSL_CTX_set_alpn_select_cb(native, choose_protocol, nullptr);
  return context;
}

core::Result<std::shared_ptr<TlsContext>> make_client_context(std::string_view authorities) {
  std::shared_ptr<TlsContext> context = make_context();
  boost::system::error_code error;
  if (authorities.empty()) {
    context->set_default_verify_paths(error);
  } else {
    context->add_certificate_authority(boost::asio::buffer(authorities), error);
  }
  ERR_clear_error();
  if (error) return core::fail(Errc::invalid, "the file contains no PEM certificate");
  SSL_CTX_set_verify(context->native_handle(), SSL_VERIFY_PEER, nullptr);
  return context;
}

}  // namespace adapters
