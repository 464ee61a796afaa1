#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string_view>

#include "base/permit/token.h"

namespace drivers {

class JwtVerifier;

/// The tokens that a node takes, for all threads. Whoever reads its command log keeps it up to
/// date: what is made or taken back there holds here from then on.
class TokenBook {
 public:
  using TokensPtr = std::shared_ptr<const permit::Tokens>;

  /// `own`: a token that this node takes whatever the log says.
  /// `jwts` must outlive the book. If it is null, the book accepts no JWTs.
  explicit TokenBook(std::optional<permit::Token> own = {}, JwtVerifier* jwts = nullptr);

  /// These are those of the log from now on. From any thread.
  void replace(permit::Tokens tokens);

  /// As they are now; never null. From any thread.
  TokensPtr tokens() const;

  /// Returns the token for a bearer credential, which is `NAME.SECRET` or a JWT. The caller checks
  /// its expiry. invalid: the credential is wrong. Other errors are those of JwtVerifier::verify.
  core::Result<std::shared_ptr<const permit::Token>> authenticate(std::string_view credential,
                                                                  core::WallMs now_ms) const;

  /// Returns false if the token has been revoked, or replaced by another with the same name.
  bool accepts(const permit::Token& token) const;

  /// Notifies the watches of the tokens that have expired. Call it periodically, from any thread.
  void expire(core::WallMs now_ms);

  /// Null: the book accepts no JWTs.
  const JwtVerifier* jwts() const { return jwts_; }

  class Watch;

  /// Who was turned away on this node: for a wrong token, or for one that grants too little. From
  /// any thread.
  struct Refusals {
    std::atomic<std::uint64_t> wrong{0};
    std::atomic<std::uint64_t> lacking{0};
  };
  Refusals& refusals() const { return refusals_; }

 private:
  struct Shared;

  const std::optional<permit::Token> own_;
  JwtVerifier* const jwts_;
  const std::shared_ptr<Shared> shared_;  // At shutdown, a request's watch can outlive the book.
  mutable Refusals refusals_;
};

/// Calls `on_revoked` once when `token` is revoked or expires. The token must outlive the watch.
/// The call comes from any thread, with the book locked.
class TokenBook::Watch {
 public:
  Watch(const TokenBook& book, const permit::Token& token, std::function<void()> on_revoked);
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;
  ~Watch();

 private:
  friend class TokenBook;
  void check();
  void notify();

  const std::shared_ptr<Shared> shared_;
  const permit::Token& token_;
  std::function<void()> on_revoked_;
  std::list<Watch*>::iterator position_;
};

}  // namespace drivers
