#include "containers/adapters/identity/join_token.h"

#include <algorithm>
#include <cstdint>

#include "base/adapters/tls/keys.h"
#include "base/adapters/tls/openssl.h"
#include "base/core/check.h"
#include "base/core/encoding/base64.h"
#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc32c.h"

namespace adapters {

using core::Errc;

namespace {

constexpr std::string_view kTokenPrefix = "clouduler-join-1-";
constexpr std::size_t kLongest = 4096;

// Without padding: a shell takes `=` for something else.
std::string word_of(const std::string& bytes) {
  std::string text;
  core::append_base64(bytes, text, core::Base64::url);
  text.erase(std::find(text.begin(), text.end(), '='), text.end());
  return text;
}

/// Empty: this is no such word.
std::string decoded_word(std::string word) {
  word.append((4 - word.size() % 4) % 4, '=');
  return core::decode_base64(word, core::Base64::url).value_or("");
}

}  // namespace

core::Result<JoinToken> make_join_token(std::vector<std::string> addresses,
                                        std::string_view authority) {
  CHECK(!addresses.empty());
  TRY(const OpensslPtr<X509> certificate, read_x509(authority));
  return JoinToken{std::move(addresses), key_fingerprint(certificate.get()), make_secret()};
}

std::string text_of(const JoinToken& token) {
  std::string bytes = core::encoded(token);
  core::append_crc32c(bytes);
  return std::string(kTokenPrefix) + word_of(bytes);
}

core::Result<JoinToken> parse_join_token(std::string_view text) {
  if (!text.starts_with(kTokenPrefix) || text.size() > kLongest) {
    return core::fail(Errc::invalid,
                      "invalid join token: a join token for this release begins with " +
                          std::string(kTokenPrefix));
  }
  const std::string bytes = decoded_word(std::string(text.substr(kTokenPrefix.size())));
  const auto checked = core::before_crc32c(bytes);
  if (!checked || checked->empty()) {
    return core::fail(Errc::invalid,
                      "the join token is corrupt or incomplete; copy the whole token again");
  }
  auto token = core::decoded<JoinToken>(*checked);
  if (!token || token->addresses.empty()) {
    return core::fail(Errc::invalid,
                      "the join token has a format that this release does not support");
  }
  return token;
}

}  // namespace adapters
