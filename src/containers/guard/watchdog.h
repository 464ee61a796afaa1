#pragma once

#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "base/core/time.h"

namespace guard {

/// The machine's own: once it is open, the machine starts anew if nobody kicks it for kPatience.
/// That ends what nothing else would, were the daemon and the guard both dead (rule Q22).
class Watchdog {
 public:
  static constexpr core::Time kPatience = std::chrono::seconds(10);
  static constexpr core::Time kInterval = std::chrono::seconds(1);

  /// invalid: there is none at `path`. unavailable: somebody else has it.
  static core::Result<Watchdog> open(const std::string& path);

  Watchdog() = default;  // None: kick() does nothing.
  Watchdog(Watchdog&& other) noexcept;
  Watchdog& operator=(Watchdog&& other) noexcept;
  /// As a crash does: it goes on waiting for the next kick, whoever that is from.
  ~Watchdog();

  bool is_open() const { return device_ >= 0; }
  /// As read back from the device. 0: there is none.
  std::uint32_t timeout_sec() const { return timeout_sec_; }
  void kick() const;
  void disarm() const;  // Nothing is there any more that would have to end.

 private:
  explicit Watchdog(int device) : device_(device) {}

  int device_ = -1;
  std::uint32_t timeout_sec_ = 0;
};

}  // namespace guard
