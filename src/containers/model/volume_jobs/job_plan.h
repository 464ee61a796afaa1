#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

/// An operator's request for a move, an import or an export.
struct VolumeJobRequest {
  VolumeJob::Kind kind = VolumeJob::Kind::move;
  std::string volume;     // Its name, or any of its addresses.
  std::string node = {};  // Selects a copy, or the node of a volume that an import creates.
  /// Of a move: `NODE`, `drive:DRIVE` or `drive:DRIVE/PATH`. Empty: the least loaded other node on
  /// which the volume's users can run.
  std::string to = {};
  bool is_live = false;
};

/// Returns the job without its token and time. A move includes the other volumes that keep the same
/// instances on their node, and has no transfers if the volume is at its destination. The job is
/// refused unless the scheduler would place the volume's users again afterwards.
core::Result<VolumeJob> plan_volume_job(const State& state, const VolumeJobRequest& request);

/// The copy that the request's `volume` and `node` select.
core::Result<VolumeKey> select_copy(const State& state, const VolumeJobRequest& request);

/// The transfer that fills a copy with new data on `node`. The copy need not exist.
core::Result<VolumeTransfer> plan_filling_transfer(const State& state, const VolumeKey& key,
                                                   const std::string& node);

/// Makes the checks of plan_volume_job() for a job whose transfers are given, and chooses its
/// worker. A `worker` that is set is preferred.
core::Result<VolumeJob> check_planned_job(const State& state, VolumeJob job);

/// The running move that fulfils the request already; 0: there is none.
core::Index find_same_move(const State& state, const VolumeJobRequest& request);

}  // namespace container
