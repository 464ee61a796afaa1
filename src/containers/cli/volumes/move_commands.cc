#include "containers/cli/volumes/move_commands.h"

#include <fmt/format.h>

#include "base/cli/client/admin_table.h"
#include "base/cli/tell.h"
#include "base/cli/wait_flags.h"
#include "containers/cli/volumes/job_client.h"

namespace app {
namespace {

void announce_move(const ApiJson& job) {
  for (const ApiJson& volume : json_field::list(job, "volumes")) {
    tell("moving volume {} to {}\n", json_field::text(volume, "name"),
         json_field::text(volume, "location"));
  }
}

AdminTask move_volume(AdminCall& call) {
  CO_TRY(const bool waits, should_wait(call.flags));
  ApiJson request = job_request(call, "move");
  request["to"] = call.flags.text("to");
  if (request["to"] == "") {
    co_return core::fail(core::Errc::invalid, "--to is required: NODE or drive:DRIVE");
  }
  CO_TRY(ApiJson job, co_await begin_job(call, request));
  if (json_field::list(job, "volumes").empty()) {
    co_return call.show(job, fmt::format("volume {} is already on {}\n", call.arguments.at(0),
                                         call.flags.text("to")));
  }
  announce_move(job);
  if (!waits) {
    co_return call.show(job, fmt::format("job {} continues in the background; see `clouduler "
                                         "volume jobs`\n",
                                         json_field::number(job, "id")));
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

std::string volume_job_table(const ApiJson& response) {
  ApiJson jobs = json_field::list(response, "jobs");
  for (ApiJson& job : jobs) {
    ApiJson names = ApiJson::array();
    for (const ApiJson& volume : json_field::list(job, "volumes")) {
      names.push_back(json_field::text(volume, "name"));
      job["location"] = json_field::text(volume, "location");
    }
    if (const std::size_t count = names.size(); count > kMaxJobTableVolumes + 1) {
      names.erase(names.begin() + kMaxJobTableVolumes, names.end());
      names.push_back(fmt::format("+{}", count - kMaxJobTableVolumes));
    }
    job["volumes"] = names;
  }
  return table_of(jobs, {"id", "kind", "state", "volumes", "location", "changed_at", "error"});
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
      .run = shows(kContainerApi, {.target = "/v1/volume-jobs"}, volume_job_table)};
}

CommandSpec volume_cancel_command() {
  return {
      .path = "volume cancel",
      .summary = "Cancel a move, an import, an export, a backup or a restore",
      .arguments = {"JOB"},
      .flags = api_flags(),
      .examples =
          "  # Cancel the job that `clouduler volume jobs` lists as 412\n"
          "  clouduler volume cancel 412\n",
      .run =
          [](const Invocation& invocation) {
            const std::string id = invocation.arguments.at(0);
            return show_response(
                invocation, kContainerApi,
                {.method = core::HttpMethod::remove, .target = "/v1/volume-jobs/" + escaped(id)},
                [&id](const ApiJson&) { return fmt::format("job {} is cancelled\n", id); });
          },
      .details = "The job's instances start again on the data that they had before."};
}

}  // namespace

std::vector<CommandSpec> volume_move_commands() {
  return {volume_move_command(), volume_jobs_command(), volume_cancel_command()};
}

ports::Task<core::Result<void>> move_volumes_away(AdminCall& call, std::string node) {
  CO_TRY(const ApiJson held, co_await call.client.get("/v1/nodes/" + escaped(node) + "/volumes"));
  const ApiJson volumes = json_field::list(held, "volumes");
  std::vector<std::string> staying;
  for (const ApiJson& volume : volumes) {
    const std::string name = json_field::text(volume, "name");
    const ApiJson request{{"kind", "move"}, {"volume", name}, {"node", node}};
    const auto begun = co_await begin_job(call, request);
    if (!begun && begun.error().code == core::Errc::not_found) continue;  // It moved with another.
    if (!begun && begun.error().code == core::Errc::conflict) {
      tell("warning: volume {} stays on node {}: {}\n", name, node, begun.error().context);
      staying.push_back(name);
      continue;
    }
    if (!begun) co_return tl::unexpected(begun.error());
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
