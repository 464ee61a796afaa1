#pragma once

#include <cstddef>

#include "base/core/result.h"

namespace app {

/// How the files and sockets that this process may have open are shared out. What is not named here
/// is kept for the stores, the command log and the threads, which must never go without.
struct DescriptorPlan {
  std::size_t limit = 0;
  std::size_t streams = 0;       // Connections of clients.
  std::size_t admin = 0;         // Of those who watch: health checks, metrics.
  std::size_t wal_store = 0;     // Connections to a bucket that holds the write-ahead log.
  std::size_t object_store = 0;  // The same for data objects.
  bool operator==(const DescriptorPlan&) const = default;
};

/// Raises this process's limit on open files as far as the system lets it, and returns it.
std::size_t raise_descriptor_limit();

/// `threads` have an event loop each. invalid: so few that a node cannot work with them.
core::Result<DescriptorPlan> plan_descriptors(std::size_t limit, std::size_t threads);

}  // namespace app
