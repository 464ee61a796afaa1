#include "containers/service/modules/volume_jobs/storage_check.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volumes/node_volumes.h"
#include "containers/model/volumes/volume_placement.h"

namespace drivers {
namespace {

using container::StorageState;
using container::VolumeJob;
using container::VolumeTransfer;
using core::Errc;
using core::Result;
using ports::Task;

Task<Result<StorageState>> inspect_for_job(JobContext& context, std::string node,
                                           container::Storage storage, JobStage stage) {
  const InspectJobStorage call{std::move(storage)};
  auto asking = stage == JobStage::planned ? context.send(node, call)
                                           : context.call(node, call, kJobStallTimeout);
  CO_TRY(JobReply reply, co_await std::move(asking));
  co_return std::move(reply.state);
}

Task<Result<StorageState>> check_job_source(JobContext& context, const VolumeJob& job,
                                            VolumeTransfer one, JobStage stage) {
  const container::StatePtr view = context.service.view();
  const auto row = view->volumes.rows.find(one.volume);
  const container::Storage from = row == view->volumes.rows.end() ? one.to : row->second.storage;
  const bool is_read = job.kind == VolumeJob::Kind::move || job.only_reads();
  StorageState found;
  if (!is_read && destination_of(one) != one.volume) co_return found;  // It has no data.
  const std::string own = core::text_of(view->cluster.identity);
  const std::string reader = choose_node(*view, one.volume, from, job.worker);
  const container::Words nodes = nodes_with_access(*view, one.volume, from);
  for (const std::string& node : nodes) {
    if (job.is_live && node != reader) continue;
    CO_TRY(StorageState state, co_await inspect_for_job(context, node, from, stage));
    if (state.has_driver) {
      co_return core::fail(
          Errc::conflict,
          fmt::format(
              "volume {} has a Docker driver or driver options, so its files are stored elsewhere",
              one.volume.name),
          "copy them with the tools of that storage");
    }
    for (const container::StorageUser& user : state.users) {
      const bool will_stop = stage == JobStage::planned && user.cluster == own;
      if (job.is_live || !user.is_running || !user.is_writer || will_stop) continue;
      co_return core::fail(Errc::conflict,
                           fmt::format("container {} on node {} writes to volume {}, and is not "
                                       "one of its instances; stop that container and retry",
                                       user.name, node, one.volume.name));
    }
    if (node == reader) found = std::move(state);
  }
  const bool has_data = row != view->volumes.rows.end() && !has_lost_data(row->second, found);
  if (has_data || !is_read) co_return found;
  co_return core::fail(Errc::conflict,
                       fmt::format("the data of volume {} is not on {}; restore it there, or fill "
                                   "the volume with `clouduler volume import`",
                                   one.volume.name, location_text(one.volume, from)));
}

Task<Result<void>> check_job_destination(JobContext& context, const VolumeJob& job,
                                         VolumeTransfer one, JobStage stage) {
  if (job.kind != VolumeJob::Kind::move && destination_of(one) == one.volume) {
    co_return Result<void>();
  }
  CO_TRY(const StorageState state, co_await inspect_for_job(context, job.worker, one.to, stage));
  if (!state.exists || (state.is_empty && state.users.empty())) co_return Result<void>();
  co_return core::fail(
      Errc::conflict,
      fmt::format(
          "{} on node {} {}; choose another destination for volume {}, or remove it once you "
          "have checked that nothing needs it",
          (one.to.drive.empty() ? "the Docker volume " : "") + address_of(one.to), job.worker,
          state.is_empty ? "is used by container " + state.users.front().name
                         : std::string("holds other data"),
          one.volume.name));
}

}  // namespace

Task<Result<std::vector<StorageState>>> check_job_storage(JobContext& context, VolumeJob job,
                                                          JobStage stage) {
  std::vector<StorageState> states;
  for (const VolumeTransfer& one : job.transfers) {
    CO_TRY(StorageState state, co_await check_job_source(context, job, one, stage));
    CO_TRY_VOID(co_await check_job_destination(context, job, one, stage));
    states.push_back(std::move(state));
  }
  co_return states;
}

}  // namespace drivers
