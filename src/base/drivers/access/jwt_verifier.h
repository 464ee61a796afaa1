#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/permit/jwt_issuers.h"
#include "base/permit/token.h"
#include "base/ports/jwt_keys.h"

namespace drivers {

/// Turns JWTs into tokens. It caches the results, because verifying a signature takes longer than
/// an append. Thread-safe.
class JwtVerifier {
 public:
  struct Issuer {
    permit::JwtIssuer settings;
    std::unique_ptr<ports::JwtKeys> keys;
  };

  /// Holds about 20,000 to 40,000 typical JWTs.
  static constexpr std::size_t kDefaultCacheBytes = std::size_t{32} << 20;

  explicit JwtVerifier(std::vector<Issuer> issuers, std::size_t cache_bytes = kDefaultCacheBytes)
      : issuers_(std::move(issuers)), cache_bytes_(cache_bytes) {}

  /// The caller checks the token's expiry. invalid: the JWT is not acceptable. Other errors are
  /// those of JwtKeys::verify. The messages are safe to log.
  core::Result<std::shared_ptr<const permit::Token>> verify(std::string_view jwt,
                                                            core::WallMs now_ms);

  const std::vector<Issuer>& issuers() const { return issuers_; }

 private:
  struct Entry {
    std::shared_ptr<const permit::Token> token;
    const ports::JwtKeys* keys;
    std::uint64_t keys_version;
  };
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
  };
  using Cache = std::unordered_map<std::string, Entry, Hash, std::equal_to<>>;

  std::shared_ptr<const permit::Token> find_cached(std::string_view jwt);
  void add_to_cache(std::string_view jwt, Entry entry);

  const std::vector<Issuer> issuers_;
  const std::size_t cache_bytes_;
  std::mutex mutex_;  // Guards the members below.
  Cache newer_;       // Replaces `older_` when it has half of the cache's bytes.
  Cache older_;
  std::size_t newer_bytes_ = 0;
};

}  // namespace drivers
