#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/drivers/access/access_handler.h"
#include "base/drivers/access/jwt_verifier.h"
#include "base/drivers/access/token_book.h"
#include "base/permit/token.h"
#include "base/ports/http.h"
#include "base/ports/timers.h"
#include "streams/cli/server/serve_options.h"
#include "streams/kafka/kafka_door.h"
#include "streams/node/stream_tokens.h"

namespace app {

/// Who may do what on a stream node: puts what asks for tokens before what answers. All that it is
/// given outlives it.
class Doorkeeper {
 public:
  Doorkeeper(const ServeOptions& options, ports::Timers& clock)
      : options_(options), clock_(clock) {}

  /// Before anything else. invalid: --bootstrap-token-file holds no token, or --jwt-issuers is
  /// invalid.
  core::Result<void> open();

  /// Ends the requests whose tokens have expired. Runs on the logic thread until it is cancelled.
  ports::Task<void> run_expiry();

  const drivers::TokenBook& book() const { return *book_; }

  /// The command log has come so far. On the logic thread.
  void update(const stream::ViewPtr& view) { following_->update(view); }

  /// Before streams. `streams` itself, if nobody is asked: then nothing is in the way.
  ports::HttpHandler& before_streams(ports::HttpHandler& streams);

  ports::HttpHandler& before_admin(ports::HttpHandler& admin);

  ports::FrameHandler& before_kafka(drivers::KafkaHandler& kafka, drivers::KafkaListener listener);

 private:
  const ServeOptions& options_;
  ports::Timers& clock_;
  std::unique_ptr<drivers::JwtVerifier> jwts_;  // Null without --jwt-issuers.
  std::unique_ptr<drivers::TokenBook> book_;
  std::unique_ptr<drivers::StreamTokens> following_;
  std::unique_ptr<drivers::AccessHandler> streams_;
  std::unique_ptr<drivers::AccessHandler> admin_;
  std::vector<std::unique_ptr<ports::FrameHandler>> kafka_;
};

/// The token in this file, which may do everything; made first if there is no such file.
/// invalid: there is no token in it.
core::Result<permit::Token> read_first_token(const std::string& path);

}  // namespace app
