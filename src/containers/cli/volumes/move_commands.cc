#include "containers/cli/volumes/move_commands.h"

#include <fmt/format.h>

#include "base/cli/client/admin_table.h"
#include "base/cli/tell.h"
#include "base/cli/wait_flags.h"

namespace app {
namespace {

void announce_move(const api::VolumeJob& job) {
  for (const api::JobVolume& volume : job.volumes)
    tell("moving volume {} to {}\n", volume.name, volume.location);
}

AdminTask move_volume(AdminCall& call) {
  CO_TRY(const bool waits, should_wait(call.flags));
  api::NewVolumeJob request = job_request(call, "move");
  request.to = call.flags.text("to");
  if (request.to->empty()) {
    co_return core::fail(core::Errc::invalid, "--to is required: NODE or drive:DRIVE");
  }
  CO_TRY(JobResponse job, co_await begin_job(call, request));
  if (job.volumes.empty()) {
    co_return call.show(job, fmt::format("volume {} is already on {}\n", call.arguments.at(0),
                                         call.flags.text("to")));
  }
  announce_move(job);
  if (!waits) {
    co_return call.show(job, fmt::format("job {} continues in the background; see `clouduler "
                                         "volume jobs`\n",
                                         job.id));
  }
  CO_TRY(job, co_await follow_job(call, job, JobGoal::done));
  CO_TRY_VOID(co_await await_job_instances(call, job));
  co_return call.show(job, job_result_text(job));
}

CommandSpec volume_move_command() {
  return {.path = "volume move",
          .summary = "Move a volume and its instances to another node, or the volume to a drive",
          .arguments = {"NAME"},
          .flags = api_flags(with_waiting(
              kWaits, "the volume is moved and its instances are up",
              {without_variable({"to", "DESTINATION", "",
                                 "New location: NODE, drive:DRIVE or drive:DRIVE/PATH"}),
               copy_node_flag("Node of the copy to move; required if several nodes have one")})),
          .examples =
              "  # Move the database's volume to node b\n"
              "  clouduler volume move shop_db --to b\n"
              "  # Move it to a replicated drive, so that the database can fail over\n"
              "  clouduler volume move shop_db --to drive:shared\n",
          .run = calls(kContainerApi, move_volume),
          .details =
              "The instances that use the volume are stopped during the copy. Their other volumes "
              "move to a node too. The move continues if this command is interrupted; `clouduler "
              "volume cancel` ends it. The old copy is kept until `clouduler volume rm`."};
}

/// --json lists all volumes.
constexpr std::size_t kMaxJobTableVolumes = 3;

std::string volume_job_table(const Reply<api::VolumeJobList>& list) {
  ApiJson rows = ApiJson::array();
  for (const api::VolumeJob& job : list.jobs) {
    ApiJson& row = rows.emplace_back(core::json_of(job));
    api::Strings names;
    for (const api::JobVolume& volume : job.volumes) {
      names.push_back(volume.name);
      row["location"] = volume.location;
    }
    if (const std::size_t count = names.size(); count > kMaxJobTableVolumes + 1) {
      names.resize(kMaxJobTableVolumes);
      names.push_back(fmt::format("+{}", count - kMaxJobTableVolumes));
    }
    row["volumes"] = names;
  }
  return table_of(rows, {"id", "kind", "state", "volumes", "location", "changed_at", "error"});
}

CommandSpec volume_jobs_command() {
  return {
      .path = "volume jobs",
      .summary = "List the running and the recent moves, imports, exports, backups and restores",
      .arguments = {},
      .flags = api_flags(),
      .examples =
          "  # Find the ID of a running move\n"
          "  clouduler volume jobs\n",
      .run = shows(kContainerApi, "/v1/volume-jobs", volume_job_table)};
}

AdminTask cancel_job(AdminCall& call) {
  const std::string& id = call.arguments.at(0);
  CO_TRY(const auto job,
         co_await call.client.remove<api::VolumeJob>("/v1/volume-jobs/" + escaped(id)));
  co_return call.show(job, fmt::format("job {} is cancelled\n", id));
}

CommandSpec volume_cancel_command() {
  return {.path = "volume cancel",
          .summary = "Cancel a move, an import, an export, a backup or a restore",
          .arguments = {"JOB"},
          .flags = api_flags(),
          .examples =
              "  # Cancel the job that `clouduler volume jobs` lists as 412\n"
              "  clouduler volume cancel 412\n",
          .run = calls(kContainerApi, cancel_job),
          .details = "The job's instances start again on the data that they had before."};
}

}  // namespace

std::vector<CommandSpec> volume_move_commands() {
  return {volume_move_command(), volume_jobs_command(), volume_cancel_command()};
}

ports::Task<core::Result<void>> move_volumes_away(AdminCall& call, std::string node) {
  const std::string target = "/v1/nodes/" + escaped(node) + "/volumes";
  CO_TRY(const auto held, co_await call.client.get<api::HoldingVolumeList>(target));
  std::vector<std::string> staying;
  for (const api::HoldingVolume& volume : held.volumes) {
    const api::NewVolumeJob request{.kind = "move", .volume = volume.name, .node = node};
    const auto begun = co_await begin_job(call, request);
    if (!begun && begun.error().code == core::Errc::not_found) continue;  // It moved with another.
    if (!begun && begun.error().code == core::Errc::conflict) {
      tell("warning: volume {} stays on node {}: {}\n", volume.name, node, begun.error().context);
      staying.push_back(volume.name);
      continue;
    }
    if (!begun) co_return std::unexpected(begun.error());
    announce_move(*begun);
    const auto job = co_await follow_job(call, *begun, JobGoal::done);
    if (!job) co_return core::fail(job.error(), job.error().context + "; the node is not drained");
    CO_TRY_VOID(co_await await_job_instances(call, *job));
    tell("{}", job_result_text(*job));
  }
  if (staying.empty()) co_return core::Result<void>();
  co_return core::fail(
      core::Errc::conflict,
      fmt::format("the node is not drained, because volume {} cannot be moved",
                  fmt::join(staying, ", ")),
      "to drain it anyway and stop the instances that use it, omit --move-volumes");
}

}  // namespace app
