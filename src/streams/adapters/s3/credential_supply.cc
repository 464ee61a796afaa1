#include "streams/adapters/s3/credential_supply.h"

#include "streams/adapters/s3/credentials/cache.h"
#include "streams/ports/access_refusal.h"

namespace adapters::s3 {
namespace {

// The cache outlives every executor, so it is polled and keeps no completion handlers.
constexpr core::Time kCachePollInterval = std::chrono::milliseconds(10);
// A source that hangs must not hold a request for longer than the store could.
constexpr core::Time kMaxRefreshWait = std::chrono::seconds(10);

}  // namespace

ports::Task<core::Result<Credentials>> CredentialSupply::get() {
  if (!cache_) co_return fixed_;
  while (true) {
    CredentialCache::State state = cache_->state();
    if (state.attempts > 0) co_return state.credentials.transform_error(ports::as_access_refusal);
    co_await timers_.sleep_until(timers_.now() + kCachePollInterval);
  }
}

ports::Task<bool> CredentialSupply::replace(Credentials rejected) {
  if (!cache_) co_return false;
  const std::uint64_t finished_at = cache_->request_refresh(rejected);
  const core::Time deadline = timers_.now() + kMaxRefreshWait;
  while (true) {
    const CredentialCache::State state = cache_->state();
    if (state.credentials && *state.credentials != rejected) co_return true;
    if (state.attempts >= finished_at || timers_.now() >= deadline) co_return false;
    co_await timers_.sleep_until(timers_.now() + kCachePollInterval);
  }
}

}  // namespace adapters::s3
