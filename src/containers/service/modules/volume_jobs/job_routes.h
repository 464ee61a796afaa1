#pragma once

#include "containers/model/api/volumes.h"
#include "containers/service/api/api_call.h"

namespace drivers {

// The handlers below /v1/volume-jobs. api_routes.cc describes each.

using VolumeJobTask = ports::Task<core::Result<api::VolumeJob>>;

VolumeJobTask begin_volume_job(ApiCall& call, api::NewVolumeJob asked);
api::VolumeJobList list_volume_jobs(const container::State& state);
VolumeJobTask show_volume_job(ApiCall& call);
VolumeJobTask cancel_volume_job(ApiCall& call);
ports::Task<void> read_volume_archive(ApiCall& call);
core::Result<ports::Task<core::Result<api::ArchiveReceived>>> write_volume_archive(ApiCall& call);

/// A job with the instances that it stops, or that start again after it.
api::VolumeJob with_job_instances(const container::State& state, core::Index id,
                                  const container::VolumeJob& job);

/// Whether filling the volume would replace data. A volume in use counts, because its users may
/// write yet.
bool replaces_volume_data(const container::State& state, const container::VolumeTransfer& transfer,
                          const container::StorageState& found);

/// `GET /v1/nodes/NAME/volumes`.
core::Result<api::HoldingVolumeList> list_holding_volumes(const ApiMoment& now,
                                                          const ApiCall& call);

/// Names the volumes that keep instances on a drained node.
std::vector<std::string> drain_volume_warnings(const container::State& state, core::NodeId node);

}  // namespace drivers
