#pragma once

#include "base/core/backoff.h"
#include "base/core/random.h"
#include "base/ports/timers.h"

namespace adapters {

struct BackoffOptions {
  core::Time first = std::chrono::milliseconds(20);
  core::Time longest = std::chrono::seconds(2);
  core::Time give_up_after = std::chrono::seconds(10);
};

/// Growing, jittered pauses between tries.
class Backoff {
 public:
  Backoff(ports::Timers& timers, core::Random& random, const BackoffOptions& options)
      : timers_(timers),
        random_(random),
        delays_(options.first, options.longest),
        give_up_after_(options.give_up_after),
        began_(timers.now()) {}

  bool has_given_up() const { return timers_.now() - began_ >= give_up_after_; }

  ports::Task<void> pause() { return timers_.sleep_until(timers_.now() + delays_.next(random_)); }

 private:
  ports::Timers& timers_;
  core::Random& random_;
  core::Backoff delays_;
  core::Time give_up_after_;
  core::Time began_;
};

}  // namespace adapters
