#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/drivers/access/token_book.h"
#include "base/permit/grant.h"
#include "base/ports/http.h"
#include "base/ports/timers.h"

namespace drivers {

/// What stands before a listener that others reach: who shows no token that grants what a request
/// needs is told so, and `next` never hears of it (docs/how-to/tls-and-tokens.md).
/// A handler can end its response at the token's expiry. A request that is still running shortly
/// after that, or after its token has been revoked, is aborted.
class AccessHandler final : public ports::HttpHandler {
 public:
  using Needs = std::function<std::vector<permit::Need>(const core::HttpRequest&)>;

  struct Options {
    bool asks = true;  // False: everybody may do everything; changes are still written down.
    /// Builds a 401 or 403 response from its status and reason. Null: the response is JSON.
    core::HttpResponse (*rejection)(unsigned status, std::string_view why) = nullptr;
    std::vector<permit::Grant> anonymous{};  // The grants that every client has.
    bool accepts_url_credential = false;     // See url_credential.h.
  };

  /// `clock`: only its now() and wall_now() are used, from any thread.
  AccessHandler(ports::HttpHandler& next, const TokenBook& book, Needs needs,
                const ports::Timers& clock, Options options)
      : next_(next),
        book_(book),
        needs_(std::move(needs)),
        clock_(clock),
        options_(std::move(options)) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override;

 private:
  /// None: it may pass. `writes`: changes are written down now. Sets `token` if the request
  /// passes because of its access token.
  ports::Task<std::optional<core::HttpResponse>> judge(ports::HttpExchange& exchange, bool writes,
                                                       std::shared_ptr<const permit::Token>& token);
  /// Delays the response to a wrong credential. Sets `token` instead if the credential is a JWT
  /// whose key arrives during the delay.
  ports::Task<std::optional<core::HttpResponse>> turn_away(
      ports::HttpExchange& exchange, std::string credential, core::Error error,
      std::shared_ptr<const permit::Token>& token);
  void log_wrong_credential(std::string_view credential, const core::Error& error);
  /// `token` is null for an anonymous client. Returns the first need that is not granted, or null.
  const permit::Need* first_missing(const permit::Token* token,
                                    const std::vector<permit::Need>& needs) const;
  /// Returns the refusal of an authenticated request, if there is one.
  std::optional<core::HttpResponse> authorize(const permit::Token& token, bool is_in_url,
                                              core::WallMs at_ms,
                                              const std::vector<permit::Need>& needs) const;
  core::HttpResponse refusal(unsigned status, const std::string& why) const;

  ports::HttpHandler& next_;
  const TokenBook& book_;
  const Needs needs_;
  const ports::Timers& clock_;
  const Options options_;
  std::atomic<core::Time::rep> quiet_until_{0};  // No line of the log about wrong tokens before.
};

}  // namespace drivers
