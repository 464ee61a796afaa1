#include "streams/adapters/s3/credentials/cache.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace adapters::s3 {
namespace {

using Milliseconds = std::chrono::milliseconds;

constexpr Milliseconds kRefreshAhead = std::chrono::minutes(15);  // As in the AWS SDKs.
constexpr Milliseconds kMaxRefreshDelay = std::chrono::hours(12);
constexpr Milliseconds kMinRefreshGap = std::chrono::seconds(1);  // Protects the source.
constexpr Milliseconds kMaxRetryDelay = std::chrono::seconds(30);
constexpr Milliseconds kWarningInterval = std::chrono::minutes(1);
constexpr Milliseconds kFileSettleTime{50};

Milliseconds time_until(core::WallMs when) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return Milliseconds(when) - std::chrono::duration_cast<Milliseconds>(now);
}

}  // namespace

Milliseconds refresh_delay(Milliseconds lifetime) {
  // Expired on arrival: the source has an outage, or this machine's clock is ahead.
  if (lifetime <= Milliseconds(0)) return kMaxRetryDelay;
  return std::clamp(std::max(lifetime - kRefreshAhead, lifetime / 2), kMinRefreshGap,
                    kMaxRefreshDelay);
}

Milliseconds refresh_retry_delay(int failures) {
  return std::min(kMinRefreshGap * (1 << std::clamp(failures - 1, 0, 10)), kMaxRetryDelay);
}

CredentialCache::CredentialCache(CredentialSource source, Dependencies dependencies)
    : dependencies_(std::move(dependencies)),
      state_{core::fail(core::Errc::unavailable,
                        "still waiting for S3 credentials from " + describe(source)),
             0},
      source_(std::move(source)),
      refresh_at_(Clock::now()),
      thread_([this] { run(); }) {}

CredentialCache::~CredentialCache() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

CredentialCache::State CredentialCache::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

core::Result<void> CredentialCache::wait_for_first_attempt() const {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return state_.attempts > 0; });
  TRY_VOID(state_.credentials);
  return {};
}

std::uint64_t CredentialCache::request_refresh(const Credentials& rejected) {
  const std::lock_guard lock(mutex_);
  if (state_.credentials && *state_.credentials != rejected) return state_.attempts;
  is_requested_ = true;
  changed_.notify_all();
  return attempts_started_ + 1;
}

void CredentialCache::run() {
  refresh();
  Clock::time_point next_request_at = Clock::now();
  while (true) {
    std::unique_lock lock(mutex_);
    const auto poll_at = std::min(refresh_at_, Clock::now() + dependencies_.poll_interval);
    changed_.wait_until(lock, poll_at, [this] { return is_stopping_ || is_requested_; });
    if (is_requested_) {
      changed_.wait_until(lock, next_request_at, [this] { return is_stopping_.load(); });
    }
    if (is_stopping_) return;
    const bool is_requested = is_requested_;
    lock.unlock();
    const bool has_changed = reread_source();
    if (has_changed || is_requested || Clock::now() >= refresh_at_) refresh();
    if (is_requested) next_request_at = Clock::now() + kMinRefreshGap;
  }
}

bool CredentialCache::reread_source() {
  const auto found = dependencies_.choose();
  if (found && *found == source_) return false;
  // A file that is being rewritten in place may be empty or end in the middle of a key.
  std::this_thread::sleep_for(kFileSettleTime);
  if (dependencies_.choose() != found) return false;
  if (found && found->index() == source_.index()) {
    source_ = *found;
    return true;
  }
  const std::string reason =
      found ? fmt::format("restart to switch to {}", describe(*found)) : found.error().context;
  warn(fmt::format("ignoring a change of the AWS files, and still using {}: {}", describe(source_),
                   reason));
  return false;
}

void CredentialCache::refresh() {
  std::unique_lock lock(mutex_);
  attempts_started_ += 1;
  is_requested_ = false;
  lock.unlock();
  const auto fetched = dependencies_.fetch(source_, is_stopping_);

  lock.lock();
  const bool had_credentials = state_.credentials.has_value();
  const bool is_new = fetched && (!had_credentials || *state_.credentials != fetched->credentials);
  if (is_new) {
    state_.credentials = fetched->credentials;
    is_requested_ = false;  // Requests during the fetch were about the previous credentials.
  } else if (!had_credentials) {
    state_.credentials = std::unexpected<core::Error>(fetched.error());
  }
  state_.attempts += 1;
  lock.unlock();
  changed_.notify_all();

  if (!fetched) {
    refresh_at_ = Clock::now() + refresh_retry_delay(++failures_);
    if (had_credentials && !is_stopping_) {
      warn("could not refresh the S3 credentials; retrying, and using the previous ones: " +
           fetched.error().context);
    }
    return;
  }
  const auto& expires_at = fetched->expires_at;
  refresh_at_ =
      Clock::now() + (expires_at ? refresh_delay(time_until(*expires_at)) : kMaxRefreshDelay);
  if (had_credentials && (is_new || failures_ > 0)) {
    dependencies_.log(false, "refreshed the S3 credentials from " + describe(source_));
  }
  failures_ = 0;
}

void CredentialCache::warn(const std::string& line) {
  if (warned_at_ && Clock::now() - *warned_at_ < kWarningInterval) return;
  warned_at_ = Clock::now();
  dependencies_.log(true, line);
}

}  // namespace adapters::s3
