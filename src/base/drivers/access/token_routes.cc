#include "base/drivers/access/token_routes.h"

#include <string>
#include <utility>

namespace drivers {

permit::AccessTokenList list_access_tokens(const TokenBook& book) {
  const TokenBook::TokensPtr tokens = book.tokens();
  permit::AccessTokenList list;
  for (const auto& [name, token] : *tokens) {
    list.tokens.push_back({name, permit::text_of(token.grants)});
    if (token.expires_at_ms) list.tokens.back().expires_at = permit::expiry_text(token);
  }
  return list;
}

ports::Task<core::Result<void>> create_access_token(TokenKeeper& keeper,
                                                    permit::NewAccessToken request) {
  CO_TRY(permit::Token token, permit::parse_token(request.name, request.fields));
  co_return co_await keeper.add(std::move(token));
}

ports::Task<core::Result<void>> revoke_access_token(TokenKeeper& keeper, const TokenBook& book,
                                                    const JsonRequest& request) {
  const std::string& name = request.parameters[0];
  const auto done = co_await keeper.remove(name);
  if (!done && done.error().code == core::Errc::not_found && book.tokens()->contains(name)) {
    co_return core::fail(core::Errc::conflict,
                         "'" + name +
                             "' is the token from this node's --bootstrap-token-file; to revoke "
                             "it, restart the node without that flag");
  }
  co_return done;
}

}  // namespace drivers
