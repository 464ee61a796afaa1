#pragma once

#include <algorithm>
#include <chrono>

#include "base/core/random.h"
#include "base/core/time.h"

namespace core {

struct BackoffOptions {
  Time first = std::chrono::milliseconds(20);
  Time longest = std::chrono::seconds(2);
  Time give_up_after = std::chrono::seconds(10);
};

/// Exponential backoff with jitter: the span doubles up to a limit, and each delay is drawn between
/// half and all of it, so that clients that failed together do not retry together.
class Backoff {
 public:
  Backoff(const BackoffOptions& options, Time now)
      : options_(options), began_(now), span_(options.first) {}

  bool has_given_up(Time now) const { return now - began_ >= options_.give_up_after; }

  Time next(Random& random) {
    const auto half = static_cast<std::uint64_t>(span_.count() / 2);
    span_ = std::min(span_ * 2, options_.longest);
    return Time(static_cast<Time::rep>(half + random.below(half + 1)));
  }

  void reset() { span_ = options_.first; }

 private:
  BackoffOptions options_;
  Time began_;
  Time span_;
};

/// A Backoff with its own source of randomness, for command line clients.
class ClientBackoff {
 public:
  explicit ClientBackoff(std::uint64_t seed, Time longest = std::chrono::seconds(1))
      : random_(seed), backoff_({.longest = longest}, Time(0)) {}

  Time next() { return backoff_.next(random_); }
  void reset() { backoff_.reset(); }

 private:
  Random random_;
  Backoff backoff_;
};

}  // namespace core
