#include "containers/service/access_tokens.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <utility>

namespace drivers {

using core::Errc;
using core::fail;
using permit::Right;

void AccessTokens::update(const container::State& state) {
  if (state.access == seen_) return;
  seen_ = state.access;
  permit::Tokens tokens;
  for (const auto& [name, row] : seen_) {
    auto token = permit::parse_token(name, row.fields);
    if (token) {
      tokens.emplace(name, std::move(*token));
    } else {
      spdlog::error("access: a token is passed over: {}", token.error().context);
    }
  }
  book_.replace(std::move(tokens));
}

ports::Task<core::Result<void>> AccessKeeper::add(permit::Token token) {
  for (const permit::Grant& grant : token.grants) {
    const bool is_ours =
        grant.right == Right::view || grant.right == Right::operate || grant.right == Right::admin;
    if (is_ours) continue;
    co_return fail(Errc::invalid, text_of(grant) +
                                      ": is about streams; what a container cluster "
                                      "grants is viewer, operator or admin");
  }
  const container::GrantAccess command{
      .name = token.name, .fields = permit::fields_of(token), .at_ms = timers_.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
  using cmdlog::Verdict;
  if (outcome.verdict == Verdict::exists) {
    co_return fail(Errc::conflict,
                   fmt::format("there is a token '{}': take it back first", token.name));
  }
  if (!outcome.holds()) {
    co_return fail(Errc::conflict, fmt::format("the cluster has {} tokens, and takes no more",
                                               service_.view()->access.size()));
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> AccessKeeper::remove(std::string name) {
  const container::RevokeAccess command{.name = name, .at_ms = timers_.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
  if (!outcome.holds()) {
    co_return fail(Errc::not_found, fmt::format("there is no token '{}'", name));
  }
  co_return core::Result<void>{};
}

}  // namespace drivers
