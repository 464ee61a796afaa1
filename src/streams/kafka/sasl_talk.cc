#include "streams/kafka/sasl_talk.h"

#include <utility>

#include "base/permit/jwt.h"
#include "streams/protocol/kafka/sasl.h"

namespace drivers {
namespace {

constexpr std::string_view kPlain = "PLAIN";
constexpr std::string_view kScram256 = "SCRAM-SHA-256";
constexpr std::string_view kScram512 = "SCRAM-SHA-512";
constexpr std::string_view kOauthBearer = "OAUTHBEARER";
constexpr const char* kWrong =
    "authentication failed: invalid user name or password; for the access token NAME.SECRET, the "
    "user name is NAME and the password is SECRET";

std::optional<permit::Hash> hash_of(std::string_view mechanism) {
  if (mechanism == kPlain || mechanism == kOauthBearer) return std::nullopt;
  return mechanism == kScram512 ? permit::Hash::sha512 : permit::Hash::sha256;
}

}  // namespace

const std::vector<std::string_view>& SaslTalk::mechanisms() {
  static const std::vector<std::string_view> all{kPlain, kScram256, kScram512, kOauthBearer};
  return all;
}

SaslTalk::SaslTalk(std::string_view mechanism, std::string nonce, std::string_view secret)
    : is_bearer_(mechanism == kOauthBearer),
      hash_(hash_of(mechanism)),
      scram_(hash_.value_or(permit::Hash::sha256), std::move(nonce)),
      secret_(secret) {}

/// `[who it speaks for] NUL name NUL password`. The password may also be a whole token.
core::Result<std::string> SaslTalk::hear_plain(std::string_view words,
                                               const permit::Tokens& tokens) {
  const std::size_t first = words.find('\0');
  const std::size_t second = first == std::string_view::npos ? first : words.find('\0', first + 1);
  if (second == std::string_view::npos) {
    return core::fail(core::Errc::invalid, "malformed SASL/PLAIN message");
  }
  const permit::Claim claim{std::string(words.substr(first + 1, second - first - 1)),
                            std::string(words.substr(second + 1))};
  const permit::Token* found = permit::holder_of(tokens, claim);
  const auto whole = found == nullptr ? permit::parse_claim(claim.secret) : std::nullopt;
  if (whole) found = permit::holder_of(tokens, *whole);
  if (found == nullptr && permit::has_jwt_form(claim.secret)) {
    return core::fail(core::Errc::invalid,
                      "authentication failed: the password looks like a JWT, which needs "
                      "sasl.mechanism=OAUTHBEARER");
  }
  if (found == nullptr) return core::fail(core::Errc::invalid, kWrong);
  holder_ = *found;
  return std::string();
}

core::Result<std::string> SaslTalk::hear_bearer(std::string_view words, const TokenBook& book,
                                                core::WallMs now_ms) {
  TRY(const std::string_view credential, kafka::read_oauth_bearer(words));
  TRY(const auto token, book.authenticate(credential, now_ms));
  holder_ = *token;
  return std::string();
}

core::Result<std::string> SaslTalk::hear(std::string_view words, const TokenBook& book,
                                         core::WallMs now_ms) {
  const TokenBook::TokensPtr tokens = book.tokens();
  const auto by_password = hash_ ? &SaslTalk::hear_scram : &SaslTalk::hear_plain;
  auto reply = is_bearer_ ? hear_bearer(words, book, now_ms) : (this->*by_password)(words, *tokens);
  if (!holder_ || !permit::is_expired(*holder_, now_ms)) return reply;
  const std::string message = permit::expiry_message(*holder_);
  holder_.reset();
  return core::fail(core::Errc::invalid, message);
}

core::Result<std::string> SaslTalk::hear_scram(std::string_view words,
                                               const permit::Tokens& tokens) {
  if (!has_begun_) {
    has_begun_ = true;
    TRY(const std::string name, scram_.hear_first(words));
    const auto found = tokens.find(name);
    if (found == tokens.end()) return scram_.ask(permit::decoy_keys(*hash_, name, secret_));
    claimed_ = found->second;
    return scram_.ask(*hash_ == permit::Hash::sha512 ? claimed_->scram_sha512
                                                     : claimed_->scram_sha256);
  }
  auto last = scram_.hear_proof(words);
  if (!last || !claimed_) return core::fail(core::Errc::invalid, kWrong);
  holder_ = std::move(claimed_);
  return last;
}

}  // namespace drivers
