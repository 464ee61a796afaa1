#pragma once

#include <cstdint>

#include "containers/model/spec/service_spec.h"

namespace container {

/// Docker refuses to create a container with a smaller memory reservation.
inline constexpr std::uint64_t kMinMemoryReservation = 6 << 20;

/// The memory reservation to pass to Docker, in bytes. Returns 0 for a value that Docker refuses
/// (below the minimum, or above the memory limit): such a service still runs, and its reservation
/// counts only for placement.
inline std::uint64_t docker_memory_reservation(const ServiceSpec& service) {
  const std::uint64_t bytes = service.reservations.memory_bytes;
  const std::uint64_t limit = service.limits.memory_bytes;
  return bytes < kMinMemoryReservation || (limit != 0 && bytes > limit) ? 0 : bytes;
}

}  // namespace container
