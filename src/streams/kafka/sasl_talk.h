#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/drivers/access/token_book.h"
#include "base/permit/scram.h"
#include "base/permit/token.h"

namespace drivers {

/// How one client proves who it is: by PLAIN, or SCRAM over SHA-256 or SHA-512. Its name is a
/// token's, its password what the token has after the dot. With OAUTHBEARER, the client sends a
/// JWT or a whole access token.
class SaslTalk {
 public:
  static const std::vector<std::string_view>& mechanisms();

  /// `nonce`: chance for this conversation alone. `secret`: of this node, for all of them.
  /// Only for one of mechanisms().
  SaslTalk(std::string_view mechanism, std::string nonce, std::string_view secret);

  /// Takes the client's next words, and returns what to say to them. invalid: it is not who it
  /// says; the talk is over. After another error of TokenBook::authenticate, the call may be
  /// repeated.
  core::Result<std::string> hear(std::string_view words, const TokenBook& book,
                                 core::WallMs now_ms);

  /// Who it has proved to be; null as long as it has not.
  const std::optional<permit::Token>& holder() const { return holder_; }

 private:
  core::Result<std::string> hear_plain(std::string_view words, const permit::Tokens& tokens);
  core::Result<std::string> hear_scram(std::string_view words, const permit::Tokens& tokens);
  core::Result<std::string> hear_bearer(std::string_view words, const TokenBook& book,
                                        core::WallMs now_ms);

  bool is_bearer_;
  std::optional<permit::Hash> hash_;  // None: the mechanism is not SCRAM.
  permit::ScramServer scram_;
  std::string secret_;
  std::optional<permit::Token> claimed_;  // By SCRAM's first words; none before.
  bool has_begun_ = false;
  std::optional<permit::Token> holder_;
};

}  // namespace drivers
