#include "base/drivers/access/token_routes.h"

#include <string>
#include <utility>

namespace drivers {
namespace {

using TokenJson = nlohmann::ordered_json;

/// Parses `{"name": NAME, "fields": {...}}`, with the fields of permit::fields_of().
core::Result<permit::Token> parse_token_body(const TokenJson& body) {
  const bool is_valid = body.contains("name") && body["name"].is_string() &&
                        body.contains("fields") && body["fields"].is_object();
  if (!is_valid) {
    return core::fail(core::Errc::invalid,
                      R"(the body must be {"name":NAME,"fields":{...}}; )"
                      "use `clouduler token create` to generate the body and its secret");
  }
  permit::TokenFields fields;
  for (const auto& [name, value] : body["fields"].items()) {
    if (!value.is_string()) {
      return core::fail(core::Errc::invalid, "'" + name + "' must be a string");
    }
    fields[name] = value.get<std::string>();
  }
  return permit::parse_token(body["name"].get<std::string>(), fields);
}

}  // namespace

JsonResult list_access_tokens(const TokenBook& book) {
  const TokenBook::TokensPtr tokens = book.tokens();
  TokenJson list = TokenJson::array();
  for (const auto& [name, token] : *tokens) {
    list.push_back(TokenJson{{"name", name}, {"grants", permit::text_of(token.grants)}});
    if (token.expires_at_ms) list.back()["expires_at"] = permit::expiry_text(token);
  }
  return TokenJson{{"tokens", std::move(list)}};
}

JsonTask create_access_token(TokenKeeper& keeper, const JsonRequest& request) {
  CO_TRY(permit::Token token, parse_token_body(request.body));
  co_return done_json(co_await keeper.add(std::move(token)));
}

JsonTask revoke_access_token(TokenKeeper& keeper, const TokenBook& book,
                             const JsonRequest& request) {
  const std::string& name = request.parameters[0];
  const auto done = co_await keeper.remove(name);
  if (!done && done.error().code == core::Errc::not_found && book.tokens()->contains(name)) {
    co_return core::fail(core::Errc::conflict,
                         "'" + name +
                             "' is the token from this node's --bootstrap-token-file; to revoke "
                             "it, restart the node without that flag");
  }
  co_return done_json(done);
}

}  // namespace drivers
