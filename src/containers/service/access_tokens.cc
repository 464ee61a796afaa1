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
      spdlog::error("access: ignoring a malformed access token: {}", token.error().context);
    }
  }
  book_.replace(std::move(tokens));
}

ports::Task<core::Result<void>> AccessKeeper::add(permit::Token token) {
  if (token.expires_at_ms) {
    co_return fail(Errc::invalid,
                   "the access tokens of a container cluster cannot expire; omit --expires-in, and "
                   "revoke the token with `clouduler token rm`");
  }
  for (const permit::Grant& grant : token.grants) {
    const bool is_ours =
        grant.right == Right::view || grant.right == Right::operate || grant.right == Right::admin;
    if (is_ours) continue;
    co_return fail(Errc::invalid, text_of(grant) +
                                      ": this grant applies only to streams; a container cluster "
                                      "accepts viewer, operator or admin");
  }
  const container::GrantAccess command{
      .name = token.name, .fields = permit::fields_of(token), .at_ms = timers_.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
  using cmdlog::Verdict;
  if (outcome.verdict == Verdict::exists) {
    co_return fail(
        Errc::conflict,
        fmt::format("an access token named '{}' already exists; revoke it first", token.name));
  }
  if (!outcome.holds()) {
    co_return fail(
        Errc::conflict,
        fmt::format("the cluster already has the maximum of {} access tokens; revoke one first",
                    service_.view()->access.size()));
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> AccessKeeper::remove(std::string name) {
  const container::RevokeAccess command{.name = name, .at_ms = timers_.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
  if (!outcome.holds()) {
    co_return fail(Errc::not_found, fmt::format("access token '{}' does not exist", name));
  }
  co_return core::Result<void>{};
}

}  // namespace drivers
