#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "base/drivers/access/token_book.h"
#include "base/drivers/access/token_keeper.h"
#include "base/drivers/router/router.h"

namespace drivers {

JsonResult list_access_tokens(const TokenBook& book);
JsonTask create_access_token(TokenKeeper& keeper, const JsonRequest& request);
JsonTask revoke_access_token(TokenKeeper& keeper, const TokenBook& book,
                             const JsonRequest& request);

/// The routes for access tokens, which both services have. `list` is a path such as
/// `/admin/tokens`, and `one` is that path followed by `/{name...}`. `Context` has the pointers
/// `token_keeper` and `token_book`.
template <class Context>
RouteSection<Context> token_routes(std::string_view list, std::string_view one) {
  constexpr std::size_t kMaxBodyBytes = 1 << 20;  // A valid token is far smaller.
  static constexpr std::array kErrors{http::ErrorStatus{core::Errc::full, 503}};
  const auto get = [](Context& api, JsonRequest&) { return list_access_tokens(*api.token_book); };
  const auto create = [](Context& api, JsonRequest& request) {
    return create_access_token(*api.token_keeper, request);
  };
  const auto revoke = [](Context& api, JsonRequest& request) {
    return revoke_access_token(*api.token_keeper, *api.token_book, request);
  };
  // clang-format off
  return {"Access tokens", {
    {http::kRead, list, http::kAdmin, http::kNoBody, get, "Lists the access tokens.",
     {.response = "{tokens:[{name:str, grants:str, expires_at?:str}]}"}},
    {http::kPost, list, http::kAdmin, kMaxBodyBytes, create,
     "Creates an access token. The fields hold hashes and never the secret, so use "
     "`clouduler token create`. On a stream node, the optional entry `expires-at-ms` of `fields` "
     "is the expiry in milliseconds since 1970.",
     {.request = "{name:str, fields:{*:str}}", .response = "{done:bool}", .errors = kErrors}},
    {http::kAnyMethod, list, http::kAdmin, http::kNoBody, NoRoute{}},
    {http::kDelete, one, http::kAdmin, http::kNoBody, revoke,
     "Revokes an access token on all nodes.", {.response = "{done:bool}", .errors = kErrors}},
    {http::kAnyMethod, one, http::kAdmin, http::kNoBody, NoRoute{}},
  }};
  // clang-format on
}

}  // namespace drivers
