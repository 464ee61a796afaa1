#include "streams/cli/server/descriptors.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>

#include "base/adapters/http/server.h"

namespace app {
namespace {

/// The command log has four, a write-ahead log four, each of a store's threads up to two, and there
/// are locks, listeners, timers and the standard streams: about forty. With objects and log in
/// buckets, of up to twenty each, it is about fifty.
constexpr std::size_t kFiles = 64;
constexpr std::size_t kEachThread = 4;  // An event loop: three.
constexpr std::size_t kAdmin = 32;      // Idle ones make room, so supervisors need no more.
constexpr std::size_t kFewestStreams = 16;
constexpr std::size_t kMostStreams = 60'000;
// Takeovers and cold readers send many requests at once. kFiles includes the narrow number for
// each of the two stores.
constexpr std::size_t kNarrowWalStore = 16;
constexpr std::size_t kWideWalStore = 96;
constexpr std::size_t kLeastSpareForWide = 4'096;

}  // namespace

std::size_t raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const rlim_t before = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  if (::setrlimit(RLIMIT_NOFILE, &limit) != 0) limit.rlim_cur = before;
  return limit.rlim_cur;
}

core::Result<DescriptorPlan> plan_descriptors(std::size_t limit, std::size_t threads) {
  const std::size_t turning_away = 2 * adapters::HttpServer::kTurningAway;
  const std::size_t kept = kFiles + kEachThread * (threads + 1) + kAdmin + turning_away;
  if (limit < kept + kFewestStreams) {
    return core::fail(core::Errc::invalid,
                      fmt::format("the open file limit of {} is too low (ulimit -Hn): a node needs "
                                  "{} files for itself and at least {} for client connections",
                                  limit, kept, kFewestStreams));
  }
  const std::size_t wal_store =
      limit - kept >= kLeastSpareForWide ? kWideWalStore : kNarrowWalStore;
  const std::size_t streams = limit - kept - 2 * (wal_store - kNarrowWalStore);
  return DescriptorPlan{.limit = limit,
                        .streams = std::min(streams, kMostStreams),
                        .admin = kAdmin,
                        .wal_store = wal_store,
                        .object_store = wal_store};
}

}  // namespace app
