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
#include "containers/model/api/volume_backups.h"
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
core::Result<std::vector<api::NewVolumeBackup>> backup_requests(
    const AdminCall& call, const api::VolumeBackupStatus& status) {
  const std::string& stack = call.flags.text("stack");
  if (!stack.empty() && !call.arguments.empty()) {
    return core::fail(core::Errc::invalid, "name either volumes or a stack, not both");
  }
  std::vector<api::NewVolumeBackup> requests;
  std::set<std::uint64_t> groups;
  std::set<std::string> unmatched(call.arguments.begin(), call.arguments.end());
  for (const api::VolumeWithBackup& volume : status.volumes) {
    const bool is_selected = call.arguments.empty()
                                 ? stack.empty() || volume.stack == stack
                                 : std::ranges::count(call.arguments, volume.name) > 0;
    if (!is_selected || !volume.group) continue;
    unmatched.erase(volume.name);
    if (groups.insert(*volume.group).second) requests.push_back({volume.name, volume.node});
  }
  // The node resolves the other names, or explains why they have no backup.
  for (const std::string& name : unmatched) requests.push_back({.volume = name});
  if (!requests.empty()) return requests;
  if (!status.repository) {
    return core::fail(core::Errc::conflict, "the cluster has no repository for volume backups",
                      "run `clouduler volume backup-setup`");
  }
  return core::fail(
      core::Errc::conflict,
      fmt::format("no volume{} can be backed up", stack.empty() ? "" : " of stack " + stack),
      "see `clouduler volume backup-status`");
}

/// Waits while another backup is running, and returns the finished job.
JobTask run_one_backup(AdminCall& call, api::NewVolumeBackup request) {
  const std::string target = kVolumeBackupsTarget;
  core::Result<JobResponse> job;
  for (int requests = 0; requests < kMaxBackupRequests;) {
    CO_TRY(const auto status, co_await call.client.get<api::VolumeBackupStatus>(target));
    if (status.job) {
      call.progress(fmt::format("waiting for the backup that is running as job {}", *status.job));
      co_await pause_for(kBackupQueuePoll);
      job = JobResponse();
      continue;
    }
    if (!job) break;
    job = co_await begin_job(call.client.post<api::VolumeJob>(target, request));
    if (job) co_return co_await follow_job(call, *job, JobGoal::done);
    ++requests;
  }
  co_return job ? core::fail(core::Errc::conflict, "other backups keep running") : job;
}

std::string backup_result_text(const api::VolumeJob& job) {
  std::string text;
  for (const api::JobVolume& volume : job.volumes) {
    text += fmt::format("volume {} is backed up as snapshot {}\n", volume.name, volume.snapshot);
  }
  return text + warnings_text(job.warnings);
}

AdminTask back_up_volumes(AdminCall& call) {
  const std::string target = kVolumeBackupsTarget;
  CO_TRY(const auto before, co_await call.client.get<api::VolumeBackupStatus>(target));
  CO_TRY(const std::vector<api::NewVolumeBackup> requests, backup_requests(call, before));
  ApiJson response{{"jobs", ApiJson::array()}};
  std::string text;
  int status = kDone;
  for (const api::NewVolumeBackup& request : requests) {
    const auto job = co_await run_one_backup(call, request);
    core::Result<void> done = job.transform([](const JobResponse&) {});
    if (job) {
      response["jobs"].push_back(job->json);
      text += backup_result_text(*job);
      done = co_await await_job_instances(call, *job);
    }
    if (done) continue;
    status = complain(call.command, fmt::format("{}: {}", request.volume, done.error().context),
                      kFailed);
  }
  CO_TRY(const auto after, co_await call.client.get<api::VolumeBackupStatus>(target));
  if (call.arguments.empty()) text += warnings_text(after.warnings);
  const int shown = call.show(response, text);
  co_return status == kDone ? shown : status;
}

AdminTask list_volume_backups(AdminCall& call) {
  const std::string target = "/v1/volume-backups/snapshots";
  CO_TRY(const auto all, co_await call.client.get<api::VolumeSnapshotList>(target));
  const std::string name = call.arguments.empty() ? "" : call.arguments[0];
  ApiJson selected = ApiJson::array();
  ApiJson rows = ApiJson::array();
  for (std::size_t i = 0; i < all.snapshots.size(); ++i) {
    api::VolumeSnapshot snapshot = all.snapshots[i];
    if (!name.empty() && snapshot.volume != name) continue;
    selected.push_back(all.json["snapshots"][i]);
    snapshot.id = snapshot.id.substr(0, container::kShortSnapshotId);
    if (snapshot.node.empty()) snapshot.node = "-";
    rows.push_back(core::json_of(snapshot));
  }
  const ApiJson response{{"snapshots", selected}, {"warnings", all.warnings}};
  co_return call.show(response,
                      table_of(rows, {"id", "time", "volume", "node", "stack", "cluster"}) +
                          warnings_text(all.warnings));
}

std::string restore_plan_text(const api::VolumeRestorePlan& plan) {
  std::string text;
  for (const api::VolumeRestoreGroup& group : plan.groups) {
    for (const api::RestoredVolume& volume : group.volumes) {
      text += printable_line(fmt::format("volume {} gets snapshot {:.8} from {}", volume.name,
                                         volume.snapshot, volume.time.value_or(""))) +
              "\n";
    }
  }
  return (text.empty() ? "no volume is missing\n" : text) + warnings_text(plan.warnings);
}

core::Result<api::VolumeRestoreSelection> restore_selection(const AdminCall& call) {
  api::VolumeRestoreSelection request{.volumes = call.arguments,
                                      .stack = call.flags.text("stack"),
                                      .node = call.flags.text("node")};
  TRY(request.all, call.flags.on("all"));
  if (call.flags.is_typed("snapshot")) request.snapshot = call.flags.text("snapshot");
  return request;
}

AdminTask restore_volumes(AdminCall& call) {
  CO_TRY(const bool is_dry, call.flags.on("dry-run"));
  CO_TRY(bool is_confirmed, call.flags.consent("yes"));
  CO_TRY(const auto selection, restore_selection(call));
  std::string target = "/v1/volume-backups/restore-plan";
  CO_TRY(auto plan, co_await call.client.post<api::VolumeRestorePlan>(target, selection));
  if (is_dry || plan.groups.empty()) co_return call.show(plan, restore_plan_text(plan));
  tell("{}", restore_plan_text(plan));
  if (!is_confirmed) {
    // Without a terminal, the node still fills the volumes that have no data.
    const auto agrees = ask_consent("Restore? Present data is kept as a retired copy.");
    if (agrees && !*agrees) co_return core::fail(core::Errc::conflict, "nothing was restored");
    is_confirmed = agrees.has_value();
  }
  target = "/v1/volume-backups/restore";
  plan.json["jobs"] = ApiJson::array();
  std::vector<api::VolumeJob> jobs;
  std::string text;
  int status = kDone;
  for (const api::VolumeRestoreGroup& group : plan.groups) {
    api::NewVolumeRestore request{.volumes = {}, .node = selection.node, .replace = is_confirmed};
    for (const api::RestoredVolume& one : group.volumes)
      request.volumes.push_back({.name = one.name, .node = one.node, .snapshot = one.snapshot});
    auto job = co_await begin_job(call.client.post<api::VolumeJob>(target, request));
    if (job) job = co_await follow_job(call, *job, JobGoal::done);
    if (!job) {
      status = complain(call.command, job.error().context, kFailed);
      continue;
    }
    plan.json["jobs"].push_back(job->json);
    jobs.push_back(*job);
    text += job_result_text(*job);
  }
  // An instance may depend on the volumes of a later job.
  for (const api::VolumeJob& job : jobs) {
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
