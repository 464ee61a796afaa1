#pragma once

#include <cstdint>
#include <optional>

#include "containers/model/spec/service_spec.h"

// The options that Clouduler sets in the section `global` of Ceph's central configuration.

namespace container {

/// A new metadata server evicts the clients that have not reconnected in this time. The kernel's
/// client takes up to 40 s to leave a dead monitor, and learns of the new server only then.
inline constexpr std::uint32_t kSafeReconnectTimeoutSec = 45;

/// `memory_per_disk` is that of the host with the least.
Texts ceph_settings(std::uint64_t memory_per_disk);

/// The `wanted` options to set. An option whose `current` value is not the one that Clouduler last
/// `applied` belongs to the operator. Release 0.4 did not record what it applied.
Texts settings_to_change(const Texts& wanted, const std::optional<Texts>& applied,
                         const Texts& current);

}  // namespace container
