#pragma once

#include <optional>

#include "base/core/result.h"
#include "base/core/time.h"

namespace cluster {

/// The attempts at a repeated operation since its last success.
struct Attempts {
  std::optional<core::Time> since{};  // The start of the first one.
  std::optional<core::Error> error{};

  void begin(core::Time now) { since = since.value_or(now); }

  template <class T>
  void end(const core::Result<T>& result) {
    *this = result ? Attempts() : Attempts{.since = since, .error = result.error()};
  }

  /// Whether the operation has failed or hung for at least `time`.
  bool have_lasted(core::Time time, core::Time now) const { return since && now - *since >= time; }
};

}  // namespace cluster
