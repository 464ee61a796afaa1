#include "streams/http/live_use.h"

#include <algorithm>
#include <utility>

namespace drivers {
namespace {

/// So that a machine that is busy for a moment, or a node that hands the stream over, costs
/// nothing.
constexpr std::uint64_t kTimesPerTtl = 4;

// Live reads end long before, and tell then.
constexpr std::uint64_t kLongest = 3600;

}  // namespace

LiveUse::LiveUse(ServeThread& thread, Feed& feed, const std::string& name,
                 std::optional<std::uint64_t> ttl_s)
    : thread_(thread), feed_(feed), name_(name) {
  if (!ttl_s) return;
  interval_ = core::Time(std::chrono::seconds(std::min(*ttl_s, kLongest))) / kTimesPerTtl;
  feed_.used = std::max(feed_.used, thread_.clock.now());
}

core::Time LiveUse::due() const {
  return interval_ > core::Time::zero() ? feed_.used + interval_ : core::Time::max();
}

ports::Task<void> LiveUse::tell() {
  if (thread_.clock.now() >= due()) co_await use();
}

ports::Task<void> LiveUse::leave() {
  if (interval_ > core::Time::zero() && !thread_.ending) co_await use();
}

ports::Task<void> LiveUse::use() {
  feed_.used = thread_.clock.now();
  stream::ReadRequest request;
  request.name = name_;
  request.from = stream::ReadStart::now;
  request.max_bytes = 1;
  request.at_ms = thread_.clock.wall_now();
  // If it is gone, the feed says so.
  (void)co_await thread_.read(std::move(request));
}

}  // namespace drivers
