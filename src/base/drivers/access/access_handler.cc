#include "base/drivers/access/access_handler.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "base/drivers/access/caller.h"
#include "base/drivers/access/revocation_guard.h"
#include "base/drivers/access/url_credential.h"
#include "base/drivers/http/json_answer.h"
#include "base/permit/jwt.h"
#include "base/permit/token.h"

namespace drivers {
namespace {

using permit::Need;
using permit::Right;

/// A connection gets one guess in so long.
constexpr core::Time kPause = std::chrono::seconds(1);
/// How often a request waits that long for the keys of a JWT's issuer. Together the waits cover the
/// pause between two fetches and a slow fetch, because some clients do not retry after status 503.
constexpr int kMaxKeyWaits = 8;
constexpr const char* kUrlCredentialRule =
    "the parameter 'access_token' is only for GET and HEAD requests with a JWT that has only read "
    "grants; send other tokens as 'Authorization: Bearer TOKEN'";
constexpr std::string_view kScheme = "bearer ";

/// Tells the handler when the request's credential expires.
class ExpiringExchange final : public PassingExchange {
 public:
  ExpiringExchange(ports::HttpExchange& under, std::optional<core::WallMs> expiry_ms)
      : PassingExchange(under), expiry_ms_(expiry_ms) {}

  std::optional<core::WallMs> credential_expiry_ms() const override { return expiry_ms_; }

 private:
  const std::optional<core::WallMs> expiry_ms_;
};

std::string_view name_of(core::HttpMethod method) {
  switch (method) {
    case core::HttpMethod::get: return "GET";
    case core::HttpMethod::put: return "PUT";
    case core::HttpMethod::post: return "POST";
    case core::HttpMethod::remove: return "DELETE";
    default: return "(other method)";
  }
}

bool is_get_or_head(const core::HttpRequest& request) {
  return request.method == core::HttpMethod::get || request.method == core::HttpMethod::head;
}

/// Returns the credential in an Authorization header; empty if the header has another scheme.
std::string_view bearer_credential(std::string_view header) {
  if (!core::equal_without_case(header.substr(0, kScheme.size()), kScheme)) return {};
  return core::trimmed(header.substr(kScheme.size()));
}

/// Whether it is written down who asked for it.
bool is_audited(const core::HttpRequest& request, const std::vector<Need>& needs) {
  const bool is_read = is_get_or_head(request);
  return std::any_of(needs.begin(), needs.end(), [is_read](const Need& need) {
    return need.right == Right::operate || need.right == Right::manage ||
           (need.right == Right::admin && !is_read);
  });
}

void write_down(core::HttpRequest& request, const std::vector<Need>& needs, std::string_view who) {
  if (!is_audited(request, needs)) return;
  if (request.fields.has("Upgrade")) set_caller(request, who);
  spdlog::info("audit: {} requested {} {}", who, name_of(request.method),
               loggable_target(request.target));
}

}  // namespace

core::HttpResponse AccessHandler::refusal(unsigned status, const std::string& why) const {
  const char* code = status == 401 ? "unauthorized" : "forbidden";
  core::HttpResponse response =
      options_.rejection == nullptr
          ? error_answer(status, status == 503 ? "unavailable" : code, why)
          : options_.rejection(status, why);
  if (status == 401) response.headers.add("WWW-Authenticate", "Bearer");
  if (status == 503) response.headers.add("Retry-After", "1");
  return response;
}

void AccessHandler::log_wrong_credential(std::string_view credential, const core::Error& error) {
  book_.refusals().wrong.fetch_add(1, std::memory_order_relaxed);
  const core::Time::rep now = clock_.now().count();
  core::Time::rep quiet = quiet_until_.load(std::memory_order_relaxed);
  if (now < quiet || !quiet_until_.compare_exchange_strong(quiet, now + kPause.count())) return;
  if (permit::has_jwt_form(credential)) {
    spdlog::warn("access: a wrong token was rejected ({})", error.context);
    return;
  }
  const auto claim = permit::parse_claim(credential);
  const bool is_a_name = claim && permit::broken_name_rule(claim->name) == nullptr;
  spdlog::warn("access: a wrong token was rejected (token name '{}')",
               is_a_name ? claim->name : "?");
}

/// The delay slows down guessing, and affects only the connection with the wrong credential.
ports::Task<std::optional<core::HttpResponse>> AccessHandler::turn_away(
    ports::HttpExchange& exchange, std::string credential, core::Error error,
    std::shared_ptr<const permit::Token>& token) {
  const bool awaits_key = error.code != core::Errc::invalid;
  if (!awaits_key) log_wrong_credential(credential, error);
  core::Result<std::shared_ptr<const permit::Token>> retried = std::unexpected(error);
  for (int waits = 0; waits < kMaxKeyWaits; ++waits) {
    const core::Time until = clock_.now() + kPause;
    ports::HttpWake wake = ports::HttpWake::woken;
    while (wake == ports::HttpWake::woken && clock_.now() < until) {
      wake = co_await exchange.wait(until - clock_.now());
    }
    if (!awaits_key) co_return refusal(401, error.context);
    retried = book_.authenticate(credential, clock_.wall_now());
    const bool is_pending = !retried && retried.error().code == core::Errc::unavailable;
    if (!is_pending || wake == ports::HttpWake::peer_gone) break;
  }
  if (retried) {
    token = *retried;
    co_return std::nullopt;
  }
  if (retried.error().code == core::Errc::unavailable)
    co_return refusal(503, retried.error().context);
  log_wrong_credential(credential, retried.error());
  co_return refusal(401, retried.error().context);
}

const Need* AccessHandler::first_missing(const permit::Token* token,
                                         const std::vector<Need>& needs) const {
  for (const Need& need : needs) {
    if (token != nullptr && permit::is_granted(token->grants, need)) continue;
    if (!permit::is_granted(options_.anonymous, need)) return &need;
  }
  return nullptr;
}

std::optional<core::HttpResponse> AccessHandler::authorize(const permit::Token& token,
                                                           bool is_in_url, core::WallMs at_ms,
                                                           const std::vector<Need>& needs) const {
  if (permit::is_expired(token, at_ms)) {
    book_.refusals().wrong.fetch_add(1, std::memory_order_relaxed);
    return refusal(401, permit::expiry_message(token));
  }
  if (is_in_url && !permit::is_allowed_in_url(token)) return refusal(401, kUrlCredentialRule);
  const Need* missing = first_missing(&token, needs);
  if (missing == nullptr) return std::nullopt;
  book_.refusals().lacking.fetch_add(1, std::memory_order_relaxed);
  return refusal(
      403, fmt::format("the access token '{}' grants {}, but this request requires {}", token.name,
                       permit::text_of(token.grants), permit::text_of(*missing)));
}

ports::Task<std::optional<core::HttpResponse>> AccessHandler::judge(
    ports::HttpExchange& exchange, bool writes, std::shared_ptr<const permit::Token>& token) {
  core::HttpRequest& request = exchange.request();
  const std::vector<Need> needs = needs_(request);
  if (!options_.asks) {
    if (writes) write_down(request, needs, "an unauthenticated client");
    co_return std::nullopt;
  }
  if (needs.empty()) co_return std::nullopt;
  const std::string_view header = request.fields.find("Authorization").value_or("");
  const std::string in_url =
      header.empty() && options_.accepts_url_credential ? url_credential(request.target) : "";
  if (header.empty() && in_url.empty()) {
    if (first_missing(nullptr, needs) == nullptr) co_return std::nullopt;
    co_return refusal(401,
                      "an access token is required; send it as 'Authorization: Bearer TOKEN', or "
                      "give the command --token-file");
  }
  if (!in_url.empty() && !is_get_or_head(request)) co_return refusal(401, kUrlCredentialRule);
  const std::string_view credential = in_url.empty() ? bearer_credential(header) : in_url;
  core::WallMs at_ms = clock_.wall_now();
  auto found = book_.authenticate(credential, at_ms);
  if (found) {
    token = std::move(*found);
  } else {
    std::string wrong(credential);
    auto refused = co_await turn_away(exchange, std::move(wrong), found.error(), token);
    if (refused) co_return refused;
    // A read whose JWT has expired during the wait for its key ends like one that expires later.
    if (!is_get_or_head(request)) at_ms = clock_.wall_now();
  }
  auto refused = authorize(*token, !in_url.empty(), at_ms, needs);
  if (!refused && writes) write_down(request, needs, token->name);
  co_return refused;
}

ports::Task<void> AccessHandler::handle(ports::HttpExchange& exchange) {
  std::shared_ptr<const permit::Token> token;
  auto refused = co_await judge(exchange, true, token);
  if (refused) co_return exchange.respond(std::move(*refused));
  exchange.memory().set_client(token ? std::string_view(token->name) : std::string_view());
  std::optional<RevocationGuard> guard;
  if (token) {
    auto executor = co_await ports::asio::this_coro::executor;
    guard.emplace(book_, *token, exchange, std::move(executor));
  }
  ExpiringExchange expiring(exchange, token ? token->expires_at_ms : std::nullopt);
  UncachedExchange uncached(expiring);
  ports::HttpExchange& chosen = url_credential(exchange.request().target).empty()
                                    ? static_cast<ports::HttpExchange&>(expiring)
                                    : uncached;
  co_await next_.handle(chosen);
}

/// A body that nobody may send is not waited for.
ports::Task<bool> AccessHandler::refuse(ports::HttpExchange& exchange) {
  if (options_.asks) {
    std::shared_ptr<const permit::Token> token;
    auto refused = co_await judge(exchange, false, token);
    if (refused) {
      exchange.respond(std::move(*refused));
      co_return true;
    }
    exchange.memory().set_client(token ? std::string_view(token->name) : std::string_view());
  }
  co_return co_await next_.refuse(exchange);
}

}  // namespace drivers
