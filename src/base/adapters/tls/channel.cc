#include "base/adapters/tls/channel.h"

#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "base/adapters/tls/host.h"
#include "base/core/check.h"

namespace adapters {
namespace {

constexpr std::size_t kRecord = 16 * 1024;

}  // namespace

TlsChannel::TlsChannel(TlsContext& context, int socket) : ssl_(SSL_new(context.native_handle())) {
  CHECK(ssl_ && SSL_set_fd(ssl_.get(), socket) == 1);
  SSL_set_accept_state(ssl_.get());
}

TlsChannel::TlsChannel(TlsContext& context, int socket, const std::string& host)
    : ssl_(SSL_new(context.native_handle())) {
  CHECK(ssl_ && SSL_set_fd(ssl_.get(), socket) == 1);
  SSL_set_connect_state(ssl_.get());
  expect_host(ssl_.get(), host);
}

TlsChannel::Step TlsChannel::shake_hands() {
  ERR_clear_error();
  const int returned = SSL_do_handshake(ssl_.get());
  if (returned == 1) return Step::done;
  const int error = SSL_get_error(ssl_.get(), returned);
  if (error == SSL_ERROR_WANT_READ) return Step::wants_read;
  if (error == SSL_ERROR_WANT_WRITE) return Step::wants_write;
  const long verdict = SSL_get_verify_result(ssl_.get());
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  if (verdict != X509_V_OK) {
    failure_ =
        std::string("certificate verification failed: ") + X509_verify_cert_error_string(verdict);
  } else {
    failure_ = std::string("TLS handshake failed: ") +
               (reason == nullptr ? "the peer closed the connection" : reason);
  }
  ERR_clear_error();
  return Step::failed;
}

std::string TlsChannel::failure() const {
  return failure_;
}

ssize_t TlsChannel::result_of(int returned) {
  if (returned > 0) return returned;
  const int error = SSL_get_error(ssl_.get(), returned);
  ERR_clear_error();
  if (error == SSL_ERROR_ZERO_RETURN) return 0;
  const bool may_come = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
  errno = may_come ? EAGAIN : ECONNRESET;
  return -1;
}

ssize_t TlsChannel::receive(char* into, std::size_t size) {
  ERR_clear_error();
  return result_of(SSL_read(ssl_.get(), into, static_cast<int>(size)));
}

ssize_t TlsChannel::peek() {
  ERR_clear_error();
  char byte = 0;
  return result_of(SSL_peek(ssl_.get(), &byte, 1));
}

/// Small pieces share a record: each costs more than their bytes do.
ssize_t TlsChannel::send(std::span<const iovec> pieces) {
  thread_local std::array<char, kRecord> joined;
  const void* from = pieces.front().iov_base;
  std::size_t size = std::min(pieces.front().iov_len, kRecord);
  if (size < kRecord && pieces.size() > 1) {
    size = 0;
    for (const iovec& piece : pieces) {
      const std::size_t share = std::min(piece.iov_len, kRecord - size);
      std::memcpy(joined.data() + size, piece.iov_base, share);
      size += share;
    }
    from = joined.data();
  }
  ERR_clear_error();
  const ssize_t sent = result_of(SSL_write(ssl_.get(), from, static_cast<int>(size)));
  if (sent != 0) return sent;
  errno = ECONNRESET;
  return -1;
}

void TlsChannel::finish() {
  if ((SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) != 0) return;
  ERR_clear_error();
  (void)SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

}  // namespace adapters
