#pragma once

#include <openssl/ssl.h>
#include <sys/types.h>
#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "base/adapters/tls/context.h"

namespace adapters {

/// TLS on a connected socket that somebody else owns and waits for. receive(), send() and peek()
/// are what recv and sendmsg are to a bare socket that does not block: results and errno alike.
/// SIGPIPE must be ignored.
class TlsChannel {
 public:
  enum class Step : std::uint8_t { done, wants_read, wants_write, failed };

  /// The server's side.
  TlsChannel(TlsContext& context, int socket);

  /// The client's. Who does not prove to be `host`, a name or an address, is not spoken to.
  TlsChannel(TlsContext& context, int socket, const std::string& host);

  /// To be called again when the socket is ready for what it wants, until it is done or has failed.
  Step shake_hands();

  /// Why it failed.
  std::string failure() const;

  /// What a record holds, at least 16 KiB of room provided.
  ssize_t receive(char* into, std::size_t size);

  /// At most a record. After EAGAIN the same bytes must come again first.
  ssize_t send(std::span<const iovec> pieces);

  /// 1: something is there to be received; the socket may not show it any more.
  ssize_t peek();
  bool has_unread() const { return SSL_pending(ssl_.get()) > 0; }

  /// Tells the other side that nothing more comes, so that it knows that nothing was cut off.
  void finish();

 private:
  struct Free {
    void operator()(SSL* ssl) const { SSL_free(ssl); }
  };
  ssize_t result_of(int returned);

  std::unique_ptr<SSL, Free> ssl_;
  std::string failure_;
};

}  // namespace adapters
