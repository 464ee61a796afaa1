#include "containers/guard/watchdog.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/watchdog.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace guard {

core::Result<Watchdog> Watchdog::open(const std::string& path) {
  // A regular file would take every kick and do nothing.
  struct stat facts {};
  if (::stat(path.c_str(), &facts) != 0 || !S_ISCHR(facts.st_mode)) {
    return core::fail(core::Errc::invalid, fmt::format("{} is not a watchdog device", path));
  }
  Watchdog watchdog(::open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NOCTTY));
  if (!watchdog.is_open()) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot open {}: {}", path, std::strerror(errno)));
  }
  int seconds =
      static_cast<int>(std::chrono::duration_cast<std::chrono::seconds>(kPatience).count());
  // A device can refuse the timeout or round it. Most drivers default to a minute or less.
  constexpr int kAssumedSeconds = 60;
  const bool is_set = ::ioctl(watchdog.device_, WDIOC_SETTIMEOUT, &seconds) == 0;
  const bool is_read = ::ioctl(watchdog.device_, WDIOC_GETTIMEOUT, &seconds) == 0;
  const bool is_known = (is_set || is_read) && seconds > 0;
  watchdog.timeout_sec_ = static_cast<std::uint32_t>(is_known ? seconds : kAssumedSeconds);
  watchdog.kick();
  return watchdog;
}

Watchdog::Watchdog(Watchdog&& other) noexcept
    : device_(std::exchange(other.device_, -1)), timeout_sec_(other.timeout_sec_) {}

Watchdog& Watchdog::operator=(Watchdog&& other) noexcept {
  std::swap(device_, other.device_);
  std::swap(timeout_sec_, other.timeout_sec_);
  return *this;
}

Watchdog::~Watchdog() {
  if (is_open()) ::close(device_);
}

void Watchdog::kick() const {
  if (is_open()) (void)!::write(device_, "k", 1);
}

void Watchdog::disarm() const {
  if (is_open())
    (void)!::write(device_, "V", 1);  // The kernel's word for it; close() then ends it.
}

}  // namespace guard
