#include "base/drivers/access/token_book.h"

#include <mutex>
#include <utility>

#include "base/drivers/access/jwt_verifier.h"
#include "base/permit/jwt.h"

namespace drivers {

struct TokenBook::Shared {
  bool accepts(const permit::Token& token) const {
    if (token.is_jwt) return true;
    const auto found = tokens->find(token.name);
    return found != tokens->end() && (&found->second == &token || found->second == token);
  }

  std::mutex mutex;  // Guards the other members, and the callbacks of the watches.
  TokensPtr tokens;
  std::list<Watch*> watches;
};

TokenBook::TokenBook(std::optional<permit::Token> own, JwtVerifier* jwts)
    : own_(std::move(own)), jwts_(jwts), shared_(std::make_shared<Shared>()) {
  replace({});
}

TokenBook::TokensPtr TokenBook::tokens() const {
  const std::scoped_lock lock(shared_->mutex);
  return shared_->tokens;
}

core::Result<std::shared_ptr<const permit::Token>> TokenBook::authenticate(
    std::string_view credential, core::WallMs now_ms) const {
  const TokensPtr stored = tokens();
  if (const auto claim = permit::parse_claim(credential)) {
    const permit::Token* holder = permit::holder_of(*stored, *claim);
    if (holder != nullptr) return std::shared_ptr<const permit::Token>(stored, holder);
  }
  if (jwts_ != nullptr && permit::has_jwt_form(credential))
    return jwts_->verify(credential, now_ms);
  return core::fail(core::Errc::invalid, "the access token is invalid or has been revoked");
}

void TokenBook::expire(core::WallMs now_ms) {
  const std::scoped_lock lock(shared_->mutex);
  for (Watch* watch : shared_->watches) {
    if (permit::is_expired(watch->token_, now_ms)) watch->notify();
  }
}

bool TokenBook::accepts(const permit::Token& token) const {
  const std::scoped_lock lock(shared_->mutex);
  return shared_->accepts(token);
}

void TokenBook::replace(permit::Tokens tokens) {
  if (own_) tokens.insert_or_assign(own_->name, *own_);
  auto fresh = std::make_shared<const permit::Tokens>(std::move(tokens));
  const std::scoped_lock lock(shared_->mutex);
  if (shared_->tokens && *shared_->tokens == *fresh) return;  // There can be many watches.
  shared_->tokens = std::move(fresh);
  for (Watch* watch : shared_->watches) watch->check();
}

TokenBook::Watch::Watch(const TokenBook& book, const permit::Token& token,
                        std::function<void()> on_revoked)
    : shared_(book.shared_), token_(token), on_revoked_(std::move(on_revoked)) {
  const std::scoped_lock lock(shared_->mutex);
  position_ = shared_->watches.insert(shared_->watches.end(), this);
  check();
}

TokenBook::Watch::~Watch() {
  const std::scoped_lock lock(shared_->mutex);
  shared_->watches.erase(position_);
}

void TokenBook::Watch::check() {
  if (on_revoked_ && !shared_->accepts(token_)) notify();
}

void TokenBook::Watch::notify() {
  if (on_revoked_) std::exchange(on_revoked_, nullptr)();
}

}  // namespace drivers
