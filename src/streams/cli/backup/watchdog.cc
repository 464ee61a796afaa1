#include "streams/cli/backup/watchdog.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/cli/command.h"
#include "streams/cli/backup/progress_line.h"

namespace app {
namespace {

/// Lets a command that checks the timeout itself report its more specific error first.
constexpr core::Time kWatchdogGrace = std::chrono::seconds(5);
constexpr core::Time kWatchdogReleaseTimeout = std::chrono::seconds(3);
/// The most that S3 deletes in one request.
constexpr std::ptrdiff_t kWatchedRemovals = 1000;

class WatchedStore final : public ports::ObjectStore {
 public:
  WatchedStore(std::unique_ptr<ports::ObjectStore> store, Watchdog& watchdog)
      : store_(std::move(store)), watchdog_(watchdog) {}

  ports::Task<core::Result<void>> put_if_absent(std::string name,
                                                std::vector<core::Bytes> parts) override {
    return watched(store_->put_if_absent(std::move(name), std::move(parts)));
  }
  ports::Task<core::Result<core::Bytes>> get_range(std::string name, std::uint64_t position,
                                                   std::uint64_t length) override {
    return watched(store_->get_range(std::move(name), position, length));
  }
  ports::Task<core::Result<ports::ObjectInfo>> head(std::string name) override {
    return watched(store_->head(std::move(name)));
  }
  ports::Task<core::Result<std::vector<ports::ObjectInfo>>> list(std::string prefix) override {
    return watched(store_->list(std::move(prefix)));
  }
  ports::Task<core::Result<void>> remove(std::string name) override {
    return watched(store_->remove(std::move(name)));
  }
  ports::Task<core::Result<void>> remove_all(std::vector<std::string> names) override {
    for (auto at = names.begin(); at != names.end();) {
      const auto end = at + std::min(kWatchedRemovals, names.end() - at);
      std::vector<std::string> batch(std::exchange(at, end), end);
      CO_TRY_VOID(co_await watched(store_->remove_all(std::move(batch))));
    }
    co_return core::Result<void>();
  }

 private:
  template <class T>
  ports::Task<T> watched(ports::Task<T> request) {
    T result = co_await std::move(request);
    if (result) watchdog_.note_progress();
    co_return result;
  }

  std::unique_ptr<ports::ObjectStore> store_;
  Watchdog& watchdog_;
};

}  // namespace

Watchdog::Watchdog(std::string command, core::Time timeout)
    : command_(std::move(command)), timeout_(timeout), thread_([this] { run(); }) {}

void Watchdog::note_progress(core::Time delay) {
  const std::lock_guard lock(mutex_);
  progress_at_ = std::max(progress_at_, std::chrono::steady_clock::now() + delay);
}

std::unique_ptr<ports::ObjectStore> Watchdog::watch(std::unique_ptr<ports::ObjectStore> store) {
  return std::make_unique<WatchedStore>(std::move(store), *this);
}

void Watchdog::before_exit(std::function<void()> release) {
  const std::lock_guard lock(mutex_);
  release_ = std::move(release);
}

void Watchdog::abort(std::string reason) {
  const std::lock_guard lock(mutex_);
  reason_ = std::move(reason);
  changed_.notify_all();
}

void Watchdog::stop() {
  std::unique_lock lock(mutex_);
  is_stopped_ = true;
  changed_.notify_all();
  lock.unlock();
  if (thread_.joinable()) thread_.join();
}

void Watchdog::run() {
  std::unique_lock lock(mutex_);
  while (reason_.empty()) {
    if (is_stopped_) return;
    const auto deadline = progress_at_ + timeout_ + kWatchdogGrace;
    if (timeout_ == core::Time(0)) {
      changed_.wait(lock);
    } else if (std::chrono::steady_clock::now() < deadline) {
      changed_.wait_until(lock, deadline);
    } else {
      reason_ =
          "no progress within --timeout: a node or a store does not respond, and the last request "
          "may still take effect. "
          "Check them, and run the command again";
    }
  }
  if (release_) {
    release_();
    changed_.wait_for(lock, kWatchdogReleaseTimeout, [this] { return is_stopped_; });
  }
  ProgressLine::clear();
  std::_Exit(complain(command_, reason_, kFailed));
}

}  // namespace app
