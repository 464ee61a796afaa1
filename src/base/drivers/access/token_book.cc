#include "base/drivers/access/token_book.h"

#include <utility>

namespace drivers {

TokenBook::TokenBook(std::optional<permit::Token> own) : own_(std::move(own)) {
  replace({});
}

TokenBook::TokensPtr TokenBook::tokens() const {
  const std::scoped_lock lock(mutex_);
  return tokens_;
}

void TokenBook::replace(permit::Tokens tokens) {
  if (own_) tokens.insert_or_assign(own_->name, *own_);
  auto fresh = std::make_shared<const permit::Tokens>(std::move(tokens));
  const std::scoped_lock lock(mutex_);
  tokens_ = std::move(fresh);
}

}  // namespace drivers
