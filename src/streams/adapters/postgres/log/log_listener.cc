#include "streams/adapters/postgres/log/log_listener.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "base/core/check.h"

namespace adapters {
namespace {

using core::Index;

// Notifications are not stored: one that got lost costs this much.
constexpr auto kListening = std::chrono::milliseconds(1000);
// How late others' entries are seen through a pooler; one lookup of an index each time.
constexpr auto kPolling = std::chrono::milliseconds(50);
constexpr auto kAway = std::chrono::milliseconds(250);

}  // namespace

LogListener::LogListener(SqlSession session, std::function<void(Index)> heard)
    : session_(std::move(session)),
      heard_(std::move(heard)),
      wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  CHECK(wake_ >= 0);
  thread_ = std::thread([this] { run(); });
}

LogListener::~LogListener() {
  is_stopping_ = true;
  const std::uint64_t one = 1;
  (void)!::write(wake_, &one, sizeof one);
  thread_.join();
  ::close(wake_);
}

void LogListener::run() {
  while (!is_stopping_) {
    if (!look()) {
      is_listening_ = false;
      rest();
      continue;
    }
    bool heard = false;
    const auto limit = is_listening_ ? kListening : kPolling;
    if (!session_.wait_for_notification(wake_, limit, heard)) is_listening_ = false;
  }
}

/// Tells of the log's end if it has changed. False: PostgreSQL is away.
bool LogListener::look() {
  if (!session_.connect()) return false;
  if (!is_listening_ && !session_.is_pooled()) {
    // Before the look, so that nothing falls in between.
    if (!session_.run("LISTEN " + session_.place().channel())) return false;
    is_listening_ = true;
  }
  const auto rows = session_.run(
      fmt::format("SELECT coalesce(max(idx), 0) FROM {}", session_.place().table("log")));
  if (!rows) return false;
  const Index last{rows->number(0, 0)};
  // Also if it went back: whoever reads on finds out.
  if (std::exchange(last_, last) != last) heard_(last);
  return true;
}

void LogListener::rest() {
  pollfd watched{wake_, POLLIN, 0};
  (void)::poll(&watched, 1, static_cast<int>(kAway.count()));
}

}  // namespace adapters
