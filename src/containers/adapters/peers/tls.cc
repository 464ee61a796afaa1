#include "containers/adapters/peers/tls.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "base/adapters/tls/openssl.h"
#include "base/core/check.h"

namespace adapters {

using core::Errc;

namespace {

std::shared_ptr<TlsContext> make_context() {
  auto context = std::make_shared<TlsContext>(TlsContext::tls);
  SSL_CTX* native = context->native_handle();
  CHECK(SSL_CTX_set_min_proto_version(native, TLS1_3_VERSION) == 1);
  // Each connection is proved anew: a node that was removed must not come back by a ticket.
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(native, SSL_OP_NO_TICKET);
  CHECK(SSL_CTX_set_num_tickets(native, 0) == 1);
  return context;
}

bool is_date_error(int error) {
  return error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
}

/// A CA is trusted for its key. Its dates may come from a wrong clock, and replacing it needs
/// working connections. OpenSSL checks the node's dates after the CA's.
int ignore_ca_dates(int is_good, X509_STORE_CTX* context) {
  const bool is_ca = X509_STORE_CTX_get_error_depth(context) > 0;
  if (!is_ca || !is_date_error(X509_STORE_CTX_get_error(context))) return is_good;
  X509_STORE_CTX_set_error(context, X509_V_OK);
  return 1;
}

/// An error in the node's dates remains as the result of the verification, for proof_of().
int defer_date_errors(int is_good, X509_STORE_CTX* context) {
  if (ignore_ca_dates(is_good, context) == 1) return 1;
  return is_date_error(X509_STORE_CTX_get_error(context)) ? 1 : 0;
}

}  // namespace

core::Result<std::shared_ptr<TlsContext>> make_member_context(const NodeIdentity& identity) {
  TRY(const OpensslPtr<EVP_PKEY> key, read_private_key(identity.key));
  TRY(const OpensslPtr<X509> certificate, read_x509(identity.certificate));
  TRY(const OpensslPtr<X509> authority, read_x509(identity.authority));
  std::shared_ptr<TlsContext> context = make_context();
  SSL_CTX* native = context->native_handle();
  // The authority is sent along: who joins knows only its fingerprint.
  const bool is_good = SSL_CTX_use_certificate(native, certificate.get()) == 1 &&
                       SSL_CTX_add1_chain_cert(native, authority.get()) == 1 &&
                       SSL_CTX_use_PrivateKey(native, key.get()) == 1 &&
                       X509_STORE_add_cert(SSL_CTX_get_cert_store(native), authority.get()) == 1;
  ERR_clear_error();
  if (!is_good) return core::fail(Errc::invalid, "the node's key does not match its certificate");
  for (const std::string& other : {identity.next.certificate, identity.former_authority}) {
    if (other.empty()) continue;
    TRY(const OpensslPtr<X509> believed, read_x509(other));
    CHECK(X509_STORE_add_cert(SSL_CTX_get_cert_store(native), believed.get()) == 1);
  }
  SSL_CTX_set_verify(native, SSL_VERIFY_PEER, defer_date_errors);
  return context;
}

std::shared_ptr<TlsContext> make_joiner_context() {
  std::shared_ptr<TlsContext> context = make_context();
  SSL_CTX_set_verify(context->native_handle(), SSL_VERIFY_NONE, nullptr);
  return context;
}

void set_time(TlsStream& stream, core::WallMs now) {
  X509_VERIFY_PARAM_set_time(SSL_get0_param(stream.native_handle()),
                             static_cast<std::time_t>(now / 1000));
}

core::Result<std::optional<PeerProof>> proof_of(TlsStream& stream) {
  X509* certificate = SSL_get0_peer_certificate(stream.native_handle());
  if (certificate == nullptr) return std::optional<PeerProof>();
  PeerProof proof;
  TRY(proof.certificate, read_certificate(pem_of(certificate)));
  const long result = SSL_get_verify_result(stream.native_handle());
  proof.is_not_yet_valid = result == X509_V_ERR_CERT_NOT_YET_VALID;
  proof.is_expired = result != X509_V_OK && !proof.is_not_yet_valid;
  return std::optional(std::move(proof));
}

core::Result<void> check_authority(TlsStream& stream, const std::string& fingerprint,
                                   core::WallMs now) {
  SSL* native = stream.native_handle();
  X509* shown = SSL_get0_peer_certificate(native);
  STACK_OF(X509)* chain = SSL_get_peer_cert_chain(native);
  X509* authority = nullptr;
  for (int i = 0; chain != nullptr && i < sk_X509_num(chain); ++i) {
    if (key_fingerprint(sk_X509_value(chain, i)) == fingerprint)
      authority = sk_X509_value(chain, i);
  }
  if (shown == nullptr || authority == nullptr) {
    return core::fail(Errc::invalid,
                      "the peer belongs to a different cluster: its CA does not match the "
                      "fingerprint in the join token. The token was not sent");
  }
  const OpensslPtr<X509_STORE> store(X509_STORE_new());
  const OpensslPtr<X509_STORE_CTX> judge(X509_STORE_CTX_new());
  CHECK(store && judge && X509_STORE_add_cert(store.get(), authority) == 1);
  CHECK(X509_STORE_CTX_init(judge.get(), store.get(), shown, nullptr) == 1);
  X509_STORE_CTX_set_time(judge.get(), 0, static_cast<std::time_t>(now / 1000));
  X509_STORE_CTX_set_verify_cb(judge.get(), ignore_ca_dates);
  const bool is_good = X509_verify_cert(judge.get()) == 1;
  ERR_clear_error();
  if (is_good) return {};
  const int error = X509_STORE_CTX_get_error(judge.get());
  return core::fail(
      Errc::invalid,
      fmt::format("the peer's certificate is invalid: {}{}", X509_verify_cert_error_string(error),
                  is_date_error(error) ? "; check the clocks of both machines" : ""));
}

}  // namespace adapters
