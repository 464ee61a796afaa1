#include "base/drivers/access/access_handler.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "base/drivers/access/caller.h"
#include "base/drivers/access/revocation_guard.h"
#include "base/drivers/http/json_answer.h"
#include "base/permit/token.h"

namespace drivers {
namespace {

using permit::Need;
using permit::Right;

/// A connection gets one guess in so long.
constexpr core::Time kPause = std::chrono::seconds(1);
constexpr std::string_view kScheme = "bearer ";

std::string_view name_of(core::HttpMethod method) {
  switch (method) {
    case core::HttpMethod::get: return "GET";
    case core::HttpMethod::put: return "PUT";
    case core::HttpMethod::post: return "POST";
    case core::HttpMethod::remove: return "DELETE";
    default: return "(other method)";
  }
}

/// Whether it is written down who asked for it.
bool is_audited(const core::HttpRequest& request, const std::vector<Need>& needs) {
  const bool is_read =
      request.method == core::HttpMethod::get || request.method == core::HttpMethod::head;
  return std::any_of(needs.begin(), needs.end(), [is_read](const Need& need) {
    return need.right == Right::operate || need.right == Right::manage ||
           (need.right == Right::admin && !is_read);
  });
}

void write_down(core::HttpRequest& request, const std::vector<Need>& needs, std::string_view who) {
  if (!is_audited(request, needs)) return;
  if (request.fields.has("Upgrade")) set_caller(request, who);
  spdlog::info("audit: {} requested {} {}", who, name_of(request.method), request.target);
}

}  // namespace

core::HttpResponse AccessHandler::refusal(unsigned status, const std::string& why) const {
  core::HttpResponse response =
      options_.rejection == nullptr
          ? error_answer(status, status == 401 ? "unauthorized" : "forbidden", why)
          : options_.rejection(status, why);
  if (status == 401) response.headers.add("WWW-Authenticate", "Bearer");
  return response;
}

/// Whoever guesses waits, so that guessing is slow, and nobody else does.
ports::Task<core::HttpResponse> AccessHandler::turn_away(ports::HttpExchange& exchange,
                                                         std::string name) {
  book_.refusals().wrong.fetch_add(1, std::memory_order_relaxed);
  const core::Time::rep now = clock_.now().count();
  core::Time::rep quiet = quiet_until_.load(std::memory_order_relaxed);
  const bool may_speak =
      now >= quiet && quiet_until_.compare_exchange_strong(quiet, now + kPause.count());
  if (may_speak) {
    const bool is_a_name = permit::broken_name_rule(name) == nullptr;
    spdlog::warn("access: a wrong token was rejected (token name '{}')", is_a_name ? name : "?");
  }
  const core::Time until = clock_.now() + kPause;
  for (core::Time left = kPause; left > core::Time(0); left = until - clock_.now()) {
    const ports::HttpWake wake = co_await exchange.wait(left);
    if (wake != ports::HttpWake::woken) break;
  }
  co_return refusal(401, "the access token is invalid or has been revoked");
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
  const std::string_view shown = request.fields.find("Authorization").value_or("");
  if (shown.empty()) {
    co_return refusal(401,
                      "an access token is required; send it as 'Authorization: Bearer TOKEN', or "
                      "give the command --token-file");
  }
  std::optional<permit::Claim> claim;
  if (core::equal_without_case(shown.substr(0, kScheme.size()), kScheme)) {
    claim = permit::parse_claim(core::trimmed(shown.substr(kScheme.size())));
  }
  const TokenBook::TokensPtr tokens = book_.tokens();
  const permit::Token* holder = claim ? permit::holder_of(*tokens, *claim) : nullptr;
  if (holder == nullptr) {
    std::string name = claim ? claim->name : std::string();
    auto refused = co_await turn_away(exchange, std::move(name));
    co_return refused;
  }
  for (const Need& need : needs) {
    if (permit::is_granted(holder->grants, need)) continue;
    book_.refusals().lacking.fetch_add(1, std::memory_order_relaxed);
    co_return refusal(
        403, fmt::format("the access token '{}' grants {}, but this request requires {}",
                         holder->name, permit::text_of(holder->grants), permit::text_of(need)));
  }
  if (writes) write_down(request, needs, holder->name);
  token = std::shared_ptr<const permit::Token>(tokens, holder);
  co_return std::nullopt;
}

ports::Task<void> AccessHandler::handle(ports::HttpExchange& exchange) {
  std::shared_ptr<const permit::Token> token;
  auto refused = co_await judge(exchange, true, token);
  if (refused) co_return exchange.respond(std::move(*refused));
  std::optional<RevocationGuard> guard;
  if (token) {
    auto executor = co_await ports::asio::this_coro::executor;
    guard.emplace(book_, *token, exchange, std::move(executor));
  }
  co_await next_.handle(exchange);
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
  }
  co_return co_await next_.refuse(exchange);
}

}  // namespace drivers
