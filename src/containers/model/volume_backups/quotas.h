#pragma once

#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

/// The kernel's client needs a multiple of 4 KiB, and enforces a small quota too late to matter.
inline constexpr std::uint64_t kQuotaUnitBytes = 4096;
inline constexpr std::uint64_t kMinQuotaBytes = std::uint64_t{1} << 20;
inline constexpr std::uint64_t kMaxQuotaBytes = std::uint64_t{1} << 60;

/// The command that sets a volume's quota; 0 removes it. The error states why the volume cannot
/// have one.
core::Result<SetVolumePolicy> plan_quota(const State& state, const std::string& volume,
                                         std::uint64_t bytes);

/// Whether the row is a directory on a cephfs drive that exists.
bool can_enforce_quota(const State& state, const VolumeRow& row);

/// The node that keeps the volume's storage in line with its quota. Empty: none must, or none can.
std::string quota_keeper_of(const State& state, const std::string& volume);

}  // namespace container
