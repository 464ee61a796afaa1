#pragma once

#include <algorithm>
#include <chrono>

#include "base/core/random.h"
#include "base/core/time.h"

namespace core {

/// Exponential backoff with jitter: the span doubles up to a limit, and each delay is drawn between
/// half and all of it, so that clients that failed together do not retry together.
class Backoff {
 public:
  Backoff(Time first, Time longest) : first_(first), longest_(longest), span_(first) {}

  Time next(Random& random) {
    const auto half = static_cast<std::uint64_t>(span_.count() / 2);
    span_ = std::min(span_ * 2, longest_);
    return Time(static_cast<Time::rep>(half + random.below(half + 1)));
  }

  void reset() { span_ = first_; }

 private:
  Time first_;
  Time longest_;
  Time span_;
};

/// A Backoff with its own source of randomness, for command line clients.
class ClientBackoff {
 public:
  explicit ClientBackoff(std::uint64_t seed, Time longest = std::chrono::seconds(1))
      : random_(seed), backoff_(std::chrono::milliseconds(20), longest) {}

  Time next() { return backoff_.next(random_); }
  void reset() { backoff_.reset(); }

 private:
  Random random_;
  Backoff backoff_;
};

}  // namespace core
