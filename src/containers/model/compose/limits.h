#pragma once

#include <cstddef>
#include <cstdint>

namespace container::compose {

// What a compose file may ask of whoever reads it (rule Q45). People's files stay far below.

constexpr std::size_t kMostText = 1 << 20;       // Bytes of the file, and of any text in it.
constexpr std::size_t kMostExpanded = 8 << 20;   // Bytes after aliases and variables.
constexpr std::size_t kMostDepth = 64;           // Lists and maps within each other.
constexpr std::size_t kMostNodes = 100'000;      // Values, after aliases.
constexpr std::size_t kMostFileBytes = 1 << 20;  // Of files that travel with the stack (rule Q13).
constexpr std::size_t kMostPath = 4'096;         // Bytes, as on every node.
constexpr std::size_t kMostMessages = 100;       // Errors, and as many warnings.
constexpr std::size_t kMostPorts = 1'000;  // Published by a stack; each is a rule of the node's.

/// Of the writable relative bind mounts and the read-only directories that fit beside them. Larger
/// writable sources are streamed.
constexpr std::size_t kMaxUploadBytes = 4 << 20;
/// Of all read-only directories. A node holds several copies of them in memory during a deploy.
constexpr std::size_t kMaxReadOnlyUploadBytes = 48 << 20;
constexpr std::size_t kMaxUploadEntries = 10'000;  // Of one such mount; a node creates each.
constexpr std::size_t kMaxComposeFiles = 100;      // Further compose and env files that are read.
// These bound the work of `volumes_from`, whose chains multiply mounts.
constexpr std::size_t kMaxVolumesFromDepth = 32;
constexpr std::size_t kMaxMountsFrom = 10'000;
constexpr std::uint64_t kMaxReplicas = 10'000;
constexpr std::uint64_t kMaxUpdateWaitMs = 86'400'000;  // `delay` and `monitor` of an update.
constexpr std::uint64_t kMaxStopDelayMs = 600'000;      // It delays every update and drain.

}  // namespace container::compose
