#pragma once

#include <cstddef>
#include <string>

#include "containers/model/state/state.h"

namespace container {

// The rules of volume jobs that both apply and the nodes need.

constexpr std::size_t kMaxRunningVolumeJobs = 16;  // Each has worker processes and buffers.
constexpr std::size_t kMaxVolumeTransfers = 64;    // Bounds the size of a job in the command log.
/// Ended jobs are kept so that clients can read the result, and workers can delete staged data.
constexpr std::size_t kKeptVolumeJobs = 100;

inline VolumeKey destination_of(const VolumeTransfer& transfer) {
  return {transfer.volume.name, transfer.to_node};
}

/// Why the transfer's destination cannot take the volume; empty: it can.
std::string find_destination_conflict(const State& state, const VolumeTransfer& transfer);

/// Whether a `staged` or `retiring` row may be renamed now.
bool is_ready_to_settle(const State& state, const VolumeKey& key);

/// `.retired-INDEX-CLUSTER`, which ends both the name of a retired row and the path of its storage.
std::string retired_suffix(const VolumeKey& key);

const char* name_of(VolumeJob::Kind kind);

}  // namespace container
