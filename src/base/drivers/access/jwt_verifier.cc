#include "base/drivers/access/jwt_verifier.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/permit/jwt.h"

namespace drivers {

core::Result<std::shared_ptr<const permit::Token>> JwtVerifier::verify(std::string_view jwt,
                                                                       core::WallMs now_ms) {
  if (auto cached = find_cached(jwt)) return cached;
  TRY(const permit::JwtClaims claims, permit::read_jwt(jwt));
  const auto issuer = std::ranges::find_if(
      issuers_, [&claims](const Issuer& one) { return one.settings.issuer == claims.issuer; });
  if (issuer == issuers_.end()) {
    return core::fail(core::Errc::invalid,
                      fmt::format("the JWT's issuer '{:.200}' is not in this node's --jwt-issuers",
                                  claims.issuer));
  }
  // The version is read first, so that a concurrent change of the keys invalidates the entry.
  const std::uint64_t version = issuer->keys->version();
  TRY_VOID(issuer->keys->verify(jwt, claims.key_id));
  TRY(permit::Token verified, permit::token_of(claims, issuer->settings, now_ms));
  auto token = std::make_shared<const permit::Token>(std::move(verified));
  add_to_cache(jwt, {token, issuer->keys.get(), version});
  return token;
}

std::shared_ptr<const permit::Token> JwtVerifier::find_cached(std::string_view jwt) {
  const std::scoped_lock lock(mutex_);
  for (const Cache* cache : {&newer_, &older_}) {
    const auto found = cache->find(jwt);
    if (found == cache->end()) continue;
    const Entry& entry = found->second;
    return entry.keys_version == entry.keys->version() ? entry.token : nullptr;
  }
  return nullptr;
}

void JwtVerifier::add_to_cache(std::string_view jwt, Entry entry) {
  std::size_t bytes = 2 * jwt.size() + sizeof(permit::Token) +
                      entry.token->grants.capacity() * sizeof(permit::Grant);
  for (const permit::Grant& grant : entry.token->grants) bytes += grant.prefix.size();
  Cache evicted;  // Declared before the lock, so that it is freed after the lock is released.
  const std::scoped_lock lock(mutex_);
  if (newer_bytes_ + bytes > cache_bytes_ / 2) {
    evicted = std::exchange(older_, std::exchange(newer_, {}));
    newer_bytes_ = 0;
  }
  newer_.insert_or_assign(std::string(jwt), std::move(entry));
  newer_bytes_ += bytes;
}

}  // namespace drivers
