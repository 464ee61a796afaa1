#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "base/permit/token.h"

namespace drivers {

/// The tokens that a node takes, for all threads. Whoever reads its command log keeps it up to
/// date: what is made or taken back there holds here from then on.
class TokenBook {
 public:
  using TokensPtr = std::shared_ptr<const permit::Tokens>;

  /// `own`: a token that this node takes whatever the log says.
  explicit TokenBook(std::optional<permit::Token> own = {});

  /// These are those of the log from now on. From any thread.
  void replace(permit::Tokens tokens);

  /// As they are now; never null. From any thread.
  TokensPtr tokens() const;

  /// Who was turned away on this node: for a wrong token, or for one that grants too little. From
  /// any thread.
  struct Refusals {
    std::atomic<std::uint64_t> wrong{0};
    std::atomic<std::uint64_t> lacking{0};
  };
  Refusals& refusals() const { return refusals_; }

 private:
  const std::optional<permit::Token> own_;

  mutable std::mutex mutex_;
  TokensPtr tokens_;  // Guarded by mutex_.
  mutable Refusals refusals_;
};

}  // namespace drivers
