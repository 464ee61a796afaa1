#include "containers/cli/volumes/backup_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/printable.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "containers/cli/volumes/job_client.h"
#include "containers/model/volume_backups/snapshots.h"

namespace app {
namespace {

constexpr const char* kVolumeBackupsTarget = "/v1/volume-backups";
constexpr auto kBackupQueuePoll = std::chrono::milliseconds(500);
constexpr int kMaxBackupRequests = 100;  // Scheduled backups may take the free turn.

FlagSpec volume_stack_flag(const char* help) {
  return without_variable({"stack", "NAME", "", help});
}

/// One request for each group that the command selects.
core::Result<std::vector<ApiJson>> backup_requests(const AdminCall& call, const ApiJson& status) {
  const std::string& stack = call.flags.text("stack");
  if (!stack.empty() && !call.arguments.empty()) {
    return core::fail(core::Errc::invalid, "name either volumes or a stack, not both");
  }
  std::vector<ApiJson> requests;
  std::set<std::uint64_t> groups;
  std::set<std::string> unmatched(call.arguments.begin(), call.arguments.end());
  for (const ApiJson& volume : json_field::list(status, "volumes")) {
    const std::string name = json_field::text(volume, "name");
    const std::uint64_t group = json_field::number(volume, "group");
    const bool is_selected = call.arguments.empty()
                                 ? stack.empty() || json_field::text(volume, "stack") == stack
                                 : std::ranges::count(call.arguments, name) > 0;
    if (!is_selected || group == 0) continue;
    unmatched.erase(name);
    if (!groups.insert(group).second) continue;
    requests.push_back({{"volume", name}, {"node", json_field::text(volume, "node")}});
  }
  // The node resolves the other names, or explains why they have no backup.
  for (const std::string& name : unmatched) requests.push_back({{"volume", name}});
  if (!requests.empty()) return requests;
  if (json_field::text(status, "repository").empty()) {
    return core::fail(core::Errc::conflict, "the cluster has no repository for volume backups",
                      "run `clouduler volume backup-setup`");
  }
  return core::fail(
      core::Errc::conflict,
      fmt::format("no volume{} can be backed up", stack.empty() ? "" : " of stack " + stack),
      "see `clouduler volume backup-status`");
}

/// Waits while another backup is running, and returns the finished job.
ports::Task<core::Result<ApiJson>> run_one_backup(AdminCall& call, ApiJson request) {
  const std::string target = kVolumeBackupsTarget;
  core::Result<ApiJson> job;
  for (int requests = 0; requests < kMaxBackupRequests;) {
    CO_TRY(const ApiJson status, co_await call.client.get(target));
    const std::uint64_t other = json_field::number(status, "job");
    if (other != 0) {
      call.progress(fmt::format("waiting for the backup that is running as job {}", other));
      co_await pause_for(kBackupQueuePoll);
      job = ApiJson();
      continue;
    }
    if (!job) break;
    job = co_await begin_job(call, request, target);
    if (job) co_return co_await follow_job(call, *job, JobGoal::done);
    ++requests;
  }
  co_return job ? core::fail(core::Errc::conflict, "other backups keep running") : job;
}

std::string backup_result_text(const ApiJson& job) {
  std::string text;
  for (const ApiJson& volume : json_field::list(job, "volumes")) {
    text += fmt::format("volume {} is backed up as snapshot {}\n", json_field::text(volume, "name"),
                        json_field::text(volume, "snapshot"));
  }
  return text + warnings_text(job);
}

AdminTask back_up_volumes(AdminCall& call) {
  const std::string target = kVolumeBackupsTarget;
  CO_TRY(const ApiJson before, co_await call.client.get(target));
  CO_TRY(const std::vector<ApiJson> requests, backup_requests(call, before));
  ApiJson response{{"jobs", ApiJson::array()}};
  std::string text;
  int status = kDone;
  for (const ApiJson& request : requests) {
    const auto job = co_await run_one_backup(call, request);
    core::Result<void> done = job.map([](const ApiJson&) {});
    if (job) {
      response["jobs"].push_back(*job);
      text += backup_result_text(*job);
      done = co_await await_job_instances(call, *job);
    }
    if (done) continue;
    status = complain(
        call.command,
        fmt::format("{}: {}", json_field::text(request, "volume"), done.error().context), kFailed);
  }
  CO_TRY(const ApiJson after, co_await call.client.get(target));
  if (call.arguments.empty()) text += warnings_text(after);
  const int shown = call.show(response, text);
  co_return status == kDone ? shown : status;
}

AdminTask list_volume_backups(AdminCall& call) {
  const std::string target = "/v1/volume-backups/snapshots";
  CO_TRY(const ApiJson all, co_await call.client.get(target));
  ApiJson selected = ApiJson::array();
  for (const ApiJson& snapshot : json_field::list(all, "snapshots")) {
    const bool has_name = !call.arguments.empty() && !call.arguments[0].empty();
    if (has_name && json_field::text(snapshot, "volume") != call.arguments[0]) continue;
    selected.push_back(snapshot);
  }
  const ApiJson response{{"snapshots", selected}, {"warnings", json_field::list(all, "warnings")}};
  for (ApiJson& snapshot : selected) {
    snapshot["id"] = json_field::text(snapshot, "id").substr(0, container::kShortSnapshotId);
    if (json_field::text(snapshot, "node").empty()) snapshot.erase("node");
  }
  co_return call.show(response,
                      table_of(selected, {"id", "time", "volume", "node", "stack", "cluster"}) +
                          warnings_text(all));
}

std::string restore_plan_text(const ApiJson& plan) {
  std::string text;
  for (const ApiJson& group : json_field::list(plan, "groups")) {
    for (const ApiJson& volume : json_field::list(group, "volumes")) {
      text += printable_line(fmt::format(
                  "volume {} gets snapshot {:.8} from {}", json_field::text(volume, "name"),
                  json_field::text(volume, "snapshot"), json_field::text(volume, "time"))) +
              "\n";
    }
  }
  return (text.empty() ? "no volume is missing\n" : text) + warnings_text(plan);
}

core::Result<ApiJson> restore_selection(const AdminCall& call) {
  ApiJson request{{"volumes", call.arguments}};
  TRY(request["all"], call.flags.on("all"));
  for (const char* name : {"stack", "snapshot", "node"}) {
    if (call.flags.is_typed(name)) request[name] = call.flags.text(name);
  }
  return request;
}

AdminTask restore_volumes(AdminCall& call) {
  CO_TRY(const bool is_dry, call.flags.on("dry-run"));
  CO_TRY(bool is_confirmed, call.flags.consent("yes"));
  CO_TRY(const ApiJson selection, restore_selection(call));
  std::string target = "/v1/volume-backups/restore-plan";
  CO_TRY(ApiJson plan, co_await call.client.post(target, selection));
  const ApiJson groups = json_field::list(plan, "groups");
  if (is_dry || groups.empty()) co_return call.show(plan, restore_plan_text(plan));
  tell("{}", restore_plan_text(plan));
  if (!is_confirmed) {
    // Without a terminal, the node still fills the volumes that have no data.
    const auto agrees = ask_consent("Restore? Present data is kept as a retired copy.");
    if (agrees && !*agrees) co_return core::fail(core::Errc::conflict, "nothing was restored");
    is_confirmed = agrees.has_value();
  }
  target = "/v1/volume-backups/restore";
  plan["jobs"] = ApiJson::array();
  std::string text;
  int status = kDone;
  for (ApiJson request : groups) {
    request["replace"] = is_confirmed;
    if (selection.contains("node")) request["node"] = selection["node"];
    auto job = co_await begin_job(call, request, target);
    if (job) job = co_await follow_job(call, *job, JobGoal::done);
    if (!job) {
      status = complain(call.command, job.error().context, kFailed);
      continue;
    }
    plan["jobs"].push_back(*job);
    text += job_result_text(*job);
  }
  // An instance may depend on the volumes of a later job.
  for (const ApiJson& job : plan["jobs"]) {
    if (status == kDone) CO_TRY_VOID(co_await await_job_instances(call, job));
  }
  const int shown = call.show(plan, text);
  co_return status == kDone ? shown : status;
}

CommandSpec volume_restore_command() {
  return {
      .path = "volume restore",
      .summary = "Replace the data of volumes with snapshots from the backup repository",
      .arguments = {"NAME...?"},
      .flags = api_flags(
          {volume_stack_flag("Restore all volumes of this stack"),
           without_variable({"all", "", "", "Restore every volume whose data is missing"}),
           without_variable({"snapshot", "ID", "",
                             "Snapshot to restore instead of the latest; for several volumes, "
                             "any snapshot of the wanted backup"}),
           copy_node_flag("Node of the copy to replace, or the new node of missing volumes"),
           dry_run_flag("Show the snapshots and change nothing"),
           without_variable(yes_flag("Replace the volumes' data without asking"))}),
      .examples =
          "  # Return a stack's volumes to their last backup\n"
          "  clouduler volume restore --stack shop\n"
          "  # Fill the volumes of a cluster that was restored from git\n"
          "  clouduler volume restore --all --yes\n"
          "  # Restore an earlier snapshot into a new volume\n"
          "  clouduler volume restore shop_db_check --snapshot 4f1c09aa --node b\n",
      .run = calls(kContainerApi, restore_volumes),
      .details =
          "The instances that use the volumes are stopped meanwhile. The old data is kept until "
          "`clouduler volume rm`. A stopped stack stays stopped."};
}

}  // namespace

std::vector<CommandSpec> volume_backup_commands() {
  return {{.path = "volume backup",
           .summary = "Back up volumes now, and wait for the result",
           .arguments = {"NAME...?"},
           .flags = api_flags({volume_stack_flag("Back up only the volumes of this stack")}),
           .examples = "  # Back up all volumes; the exit status is 1 if a backup fails\n"
                       "  clouduler volume backup\n",
           .run = calls(kContainerApi, back_up_volumes),
           .details = "A volume is backed up together with the volumes of its stack that have the "
                      "same method and location. Run `clouduler volume backup-setup` first."},
          {.path = "volume backups",
           .summary = "List the snapshots in the backup repository",
           .arguments = {"NAME?"},
           .flags = api_flags(),
           .examples = "  # List the snapshots of one volume\n"
                       "  clouduler volume backups shop_db\n",
           .run = calls(kContainerApi, list_volume_backups)},
          volume_restore_command()};
}

}  // namespace app
