#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "base/drivers/access/token_book.h"
#include "base/drivers/access/token_keeper.h"
#include "base/drivers/router/typed_handler.h"
#include "base/permit/token_messages.h"

namespace drivers {

permit::AccessTokenList list_access_tokens(const TokenBook& book);
ports::Task<core::Result<void>> create_access_token(TokenKeeper& keeper,
                                                    permit::NewAccessToken request);
ports::Task<core::Result<void>> revoke_access_token(TokenKeeper& keeper, const TokenBook& book,
                                                    const JsonRequest& request);

template <class Context>
struct TokenHandlers {
  static auto list(Context& api) { return list_access_tokens(*api.token_book); }
  static auto create(Context& api, permit::NewAccessToken request) {
    return create_access_token(*api.token_keeper, std::move(request));
  }
  static auto revoke(Context& api, const JsonRequest& request) {
    return revoke_access_token(*api.token_keeper, *api.token_book, request);
  }
};

/// The routes for access tokens, which both services have. `list` is a path such as
/// `/admin/tokens`, and `one` is that path followed by `/{name...}`. `Context` has the pointers
/// `token_keeper` and `token_book`.
template <class Context>
RouteSection<Context> token_routes(std::string_view list, std::string_view one) {
  constexpr std::size_t kMaxBodyBytes = 1 << 20;  // A valid token is far smaller.
  static constexpr std::array kErrors{http::ErrorStatus{core::Errc::full, 503}};
  const auto get = typed<TokenHandlers<Context>::list>();
  const auto create = typed<TokenHandlers<Context>::create>();
  const auto revoke = typed<TokenHandlers<Context>::revoke>();
  // clang-format off
  return {"Access tokens", {
    {http::kRead, list, http::kAdmin, http::kNoBody, get, "Lists the access tokens."},
    {http::kPost, list, http::kAdmin, kMaxBodyBytes, create,
     "Creates an access token. The fields hold hashes and never the secret, so use "
     "`clouduler token create`. On a stream node, the optional entry `expires-at-ms` of `fields` "
     "is the expiry in milliseconds since 1970.",
     {.errors = kErrors}},
    {http::kAnyMethod, list, http::kAdmin, http::kNoBody, NoRoute{}},
    {http::kDelete, one, http::kAdmin, http::kNoBody, revoke,
     "Revokes an access token on all nodes.", {.errors = kErrors}},
    {http::kAnyMethod, one, http::kAdmin, http::kNoBody, NoRoute{}},
  }};
  // clang-format on
}

}  // namespace drivers
