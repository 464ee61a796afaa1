#pragma once

#include <optional>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "base/ports/timers.h"
#include "streams/ports/lease.h"

namespace drivers {

/// Tries to hold the cluster's lease, and knows whether this node does. Rule P12.
class LeaseKeeper {
 public:
  LeaseKeeper(ports::Lease& lease, ports::Timers& timers, core::Life self, core::Time ttl)
      : lease_(lease), timers_(timers), self_(self), ttl_(ttl) {}

  /// For ever: acquires or renews four times in each time to live.
  ports::Task<void> run();

  /// Counted from before the lease was asked for, so that this node never believes it for longer
  /// than the lease's own clock does, as long as both run at the same speed.
  bool is_held() const { return timers_.now() < held_until_; }

  /// Who held it when that was last known.
  std::optional<core::Life> holder() const { return holder_; }

  /// For a holder that cannot do its work: gives it up and asks for it again only after a time to
  /// live, so that another node, if there is one, has it before.
  ports::Task<void> hand_on();

  /// Gives it up, at a stop: the next holder need not wait for its end.
  ports::Task<void> release();

 private:
  ports::Lease& lease_;
  ports::Timers& timers_;
  const core::Life self_;
  const core::Time ttl_;
  core::Time held_until_{0};
  core::Time rests_until_{0};
  std::optional<core::Life> holder_;
  bool is_released_ = false;
};

}  // namespace drivers
