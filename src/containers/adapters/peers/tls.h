#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <memory>
#include <optional>
#include <string>

#include "base/adapters/tls/context.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/adapters/identity/certificate.h"
#include "containers/adapters/identity/node_identity.h"

namespace adapters {

using TlsStream = boost::asio::ssl::stream<boost::asio::ip::tcp::socket>;

/// For both sides of a connection between members: TLS 1.3, this node's certificate, and of others
/// only what the same authority signed. A certificate that has expired or is not valid yet passes
/// the handshake, so that it can be renewed: see proof_of. invalid: the identity's parts are of no
/// use.
core::Result<std::shared_ptr<TlsContext>> make_member_context(const NodeIdentity& identity);

/// For who joins: no certificate, and nobody is believed before check_authority.
std::shared_ptr<TlsContext> make_joiner_context();

/// Judges the other side's certificate by `now` instead of by the machine's clock. Before the
/// handshake.
void set_time(TlsStream& stream, core::WallMs now);

/// What the other side has proved to be in a handshake.
struct PeerProof {
  CertificateFacts certificate;
  bool is_expired = false;
  bool is_not_yet_valid = false;
};

/// None: it showed no certificate.
core::Result<std::optional<PeerProof>> proof_of(TlsStream& stream);

/// For who joins, after the handshake: whether the authority whose public key has this fingerprint
/// signed the certificate that was shown. invalid: it did not; that is another cluster, or somebody
/// in between.
core::Result<void> check_authority(TlsStream& stream, const std::string& fingerprint,
                                   core::WallMs now);

}  // namespace adapters
