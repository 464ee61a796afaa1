// What strangers say to be let in: a token, what a token is kept as, the words of SCRAM. Whatever
// they say, it is refused or comes back as it was, and nobody gets in without a secret.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/check.h"
#include "base/core/encoding/base64.h"
#include "base/permit/jwt.h"
#include "base/permit/scram.h"
#include "base/permit/token.h"

namespace {

void check_claim(std::string_view text) {
  const auto claim = permit::parse_claim(text);
  if (claim) CHECK(permit::text_of(*claim) == text);
}

void check_token(std::string_view text) {
  static const permit::Token good = permit::make_token(
      "a", {{permit::Right::view}}, "01234567890123456789012345678901", "0123456789abcdef");
  for (const char* name :
       {"grants", "sha-256", "scram-sha-256", "scram-sha-512", "expires-at-ms"}) {
    permit::TokenFields fields = permit::fields_of(good);
    fields[name] = std::string(text);
    const auto token = permit::parse_token("a", fields);
    if (token) CHECK(permit::parse_token("a", permit::fields_of(*token)) == token);
  }
}

/// Uses the text as a JWT, and as the payload of one.
void check_jwt(std::string_view text) {
  (void)permit::parse_jwt_issuers(text);
  (void)permit::read_jwt(text);
  std::string jwt = "eyJhbGciOiJFUzI1NiJ9.";  // {"alg":"ES256"}
  core::append_base64(text, jwt, core::Base64::url);
  const auto claims = permit::read_jwt(jwt + ".signature");
  if (!claims) return;
  const auto token = permit::token_of(*claims, {"app", "us", {"chat/"}}, 0);
  if (token) CHECK(!permit::is_granted(token->grants, {permit::Right::see, "chat"}));
}

void check_scram(std::string_view text) {
  const std::size_t middle = text.find('\n');
  permit::ScramServer server(permit::Hash::sha256, "nonce");
  const auto name = server.hear_first(text.substr(0, middle));
  if (!name || middle == std::string_view::npos) return;
  (void)server.ask(permit::decoy_keys(permit::Hash::sha256, *name, "secret"));
  CHECK(!server.hear_proof(text.substr(middle + 1)));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  check_claim(text);
  check_token(text);
  check_jwt(text);
  check_scram(text);
  return 0;
}
