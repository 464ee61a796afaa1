#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/adapters/http/server.h"
#include "base/adapters/tls/certificate_files.h"
#include "base/cli/server/gate.h"
#include "base/drivers/access/access_handler.h"
#include "base/drivers/access/token_book.h"
#include "base/drivers/http/stranger_handler.h"
#include "base/drivers/metrics_text.h"
#include "base/ports/timers.h"
#include "base/web/page_handler.h"
#include "containers/cli/daemon/local_users.h"
#include "containers/cli/daemon/node_config.h"
#include "containers/service/access_tokens.h"
#include "containers/service/node.h"

namespace app {

/// Where a container node's API and its web page are reached, and by whom. On its own machine that
/// is always 127.0.0.1, without TLS; `api.loopback` selects the local users who need a
/// token. Others speak TLS and show one, or are trusted all alike (--insecure-allow-remote).
class ApiDoor {
 public:
  ApiDoor(const NodeConfig& config, bool trusts_everybody, const ports::Timers& clock);

  /// Takes the ports; everybody is told that the node is starting. invalid: the certificate is of
  /// no use.
  core::Result<void> listen();

  /// Before the node starts: tokens are then known before anybody can show one.
  void follow(drivers::ContainerNode& node);

  /// From now on `api` answers, which outlives this.
  void open(ports::HttpHandler& api, drivers::ContainerNode& node);

  const drivers::TokenBook& tokens() const { return book_; }
  const adapters::CertificateFiles* certificate() const { return certificate_.get(); }

  /// What other nodes tell of this one; empty: only its own machine reaches it.
  std::string url() const;
  std::string text() const;  // `10.0.0.1:8420 with TLS`, for the log.

  /// Who was turned away, and when the certificate ends.
  std::vector<drivers::Sample> samples() const;

  /// Takes no more connections, and gives those that are there their time.
  ports::Task<void> close(core::Time at_most);

 private:
  /// What stands before the API, for who comes from one side.
  struct Way {
    Way(ports::HttpHandler& api, const drivers::TokenBook& book, const ports::Timers& clock,
        drivers::AccessHandler::Needs needs, drivers::AccessHandler::Options options,
        bool is_local);
    drivers::AccessHandler access;
    drivers::StrangerHandler strangers;
    PageHandler page;
  };

  core::Result<std::uint16_t> take(const std::string& host, std::uint16_t port);

  const NodeConfig& config_;
  const bool trusts_everybody_;
  const ports::Timers& clock_;
  std::unique_ptr<adapters::CertificateFiles> certificate_;  // Null: no TLS.
  drivers::TokenBook book_;
  drivers::AccessTokens tokens_{book_};
  std::unique_ptr<Way> from_elsewhere_;
  std::unique_ptr<Way> from_here_;
  std::unique_ptr<Way> from_restricted_user_;
  Gate remote_gate_;
  Gate local_gate_;
  Gate restricted_gate_;
  LocalUserHandler local_users_;
  std::uint16_t port_ = 0;
  adapters::HttpServer server_{std::size_t{1}};  // Last: its thread calls all of the above.
};

}  // namespace app
