#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/terminal.h"
#include "containers/cli/stats/stats_tables.h"
#include "containers/cli/volumes/backup_commands.h"
#include "containers/model/api/volume_backups.h"

namespace app {
namespace {

std::string volume_part_target(const AdminCall& call, const char* part) {
  return fmt::format("/v1/volumes/{}/{}", escaped(call.arguments.at(0)), part);
}

AdminTask set_up_volume_backups(AdminCall& call) {
  api::VolumeBackupRepository request{.repository = call.arguments.at(0)};
  CO_TRY(request.create, call.flags.on("create"));
  if (call.flags.is_set("password-file")) {
    CO_TRY(request.password, read_text(call.flags.text("password-file")));
  }
  if (call.flags.is_set("s3-credentials-file")) {
    CO_TRY(request.s3_credentials, read_text(call.flags.text("s3-credentials-file")));
  }
  const std::string target = "/v1/volume-backups/repository";
  CO_TRY(const auto settings, co_await call.client.put<api::VolumeBackupSettings>(target, request));
  const std::string when = settings.interval == "off" ? "on request"
                                                      : fmt::format("every {}, counted from {} UTC",
                                                                    settings.interval, settings.at);
  co_return call.show(settings,
                      fmt::format("volumes are backed up to {} {}\n{}", settings.repository, when,
                                  warnings_text(settings.warnings.value_or(api::Strings()))));
}

AdminTask set_volume_backup_method(AdminCall& call) {
  const api::VolumeBackupMethod request{
      .method = call.arguments.at(1),
      .command = api::Strings(call.arguments.begin() + 2, call.arguments.end()),
      .service = call.flags.text("service")};
  const std::string target = volume_part_target(call, "backup-method");
  CO_TRY(const auto volume, co_await call.client.put<api::VolumeName>(target, request));
  co_return call.show(
      volume, fmt::format("volume {} has the backup method {}\n", volume.name, request.method));
}

AdminTask resume_backups_of_volume(AdminCall& call) {
  const std::string target = volume_part_target(call, "resume-backups");
  CO_TRY(const auto volume, co_await call.client.post<api::VolumeName>(target));
  co_return call.show(
      volume, fmt::format("the backups of volume {} are not paused any more\n", volume.name));
}

std::string volume_backup_table(const Reply<api::VolumeBackupStatus>& status) {
  if (!status.repository) return "volume backups are off; run `clouduler volume backup-setup`\n";
  ApiJson rows = ApiJson::array();
  for (const api::VolumeWithBackup& volume : status.volumes) {
    ApiJson& row = rows.emplace_back(core::json_of(volume.backup));
    row["name"] = volume.name;
    if (!volume.node.empty()) row["node"] = volume.node;
    row["size"] = size_cell(core::json_of(volume.backup.bytes));
  }
  return table_of(rows, {"name", "node", "method", "state", "last_at", "snapshot", "size",
                         "next_at", "error"}) +
         warnings_text(status.warnings);
}

std::string volume_quota_table(const std::vector<api::VolumeQuota>& quotas) {
  ApiJson rows = ApiJson::array();
  for (const api::VolumeQuota& quota : quotas) {
    ApiJson& row = rows.emplace_back(core::json_of(quota));
    row["quota"] = size_cell(core::json_of(quota.quota_bytes));
    row["used"] = size_cell(core::json_of(quota.used_bytes));
  }
  return table_of(rows, {"name", "quota", "used", "problem"});
}

AdminTask show_volume_quotas(AdminCall& call, std::string name) {
  CO_TRY(const auto all, co_await call.client.get<api::VolumeQuotaList>("/v1/volume-quotas"));
  if (name.empty()) co_return call.show(all, volume_quota_table(all.quotas));
  ApiJson response{{"quotas", ApiJson::array()}};
  std::string text = fmt::format("no volume named {} has a quota\n", name);
  for (std::size_t i = 0; i < all.quotas.size(); ++i) {
    if (all.quotas[i].name != name) continue;
    response["quotas"].push_back(all.json["quotas"][i]);
    text = volume_quota_table({all.quotas[i]});
  }
  co_return call.show(response, text);
}

AdminTask change_volume_quota(AdminCall& call) {
  const std::string name = call.arguments.empty() ? "" : call.arguments[0];
  const std::string size = call.arguments.size() < 2 ? "" : call.arguments[1];
  if (size.empty()) co_return co_await show_volume_quotas(call, name);
  api::NewVolumeQuota request;
  if (size != "none") {
    const auto bytes = parse_bytes(size);
    if (!bytes || *bytes == 0) {
      co_return core::fail(core::Errc::invalid,
                           fmt::format("quota '{}' must be none, or a size such as 20GiB", size));
    }
    request.bytes = *bytes;
  }
  const std::string target = volume_part_target(call, "quota");
  CO_TRY(const auto quota, co_await call.client.put<api::VolumeQuota>(target, request));
  co_return call.show(quota, volume_quota_table({quota}));
}

CommandSpec backup_setup_command() {
  return {
      .path = "volume backup-setup",
      .summary = "Choose the restic repository for volume backups",
      .arguments = {"REPOSITORY"},
      .flags = api_flags(
          {without_variable({"password-file", "FILE", "",
                             "File with the repository's password; required the first time"}),
           without_variable({"s3-credentials-file", "FILE", "",
                             "File with the lines AWS_ACCESS_KEY_ID=... and "
                             "AWS_SECRET_ACCESS_KEY=..., and optionally AWS_DEFAULT_REGION=..."}),
           without_variable({"create", "", "", "Create the repository if it does not exist"})}),
      .examples =
          "  # Create a repository in a directory that every node has mounted\n"
          "  clouduler volume backup-setup /mnt/nas/volumes --create --password-file password\n"
          "  # Use an existing repository in S3\n"
          "  clouduler volume backup-setup s3:https://s3.example/backups --password-file password "
          "--s3-credentials-file keys\n",
      .run = calls(kContainerApi, set_up_volume_backups),
      .details =
          "Every node needs restic. The password and the credentials become secrets of the "
          "cluster. The schedule and the retention are the settings volume_backups.*. See "
          "docs/how-to/backup.md."};
}

CommandSpec backup_method_command() {
  return {
      .path = "volume backup-method",
      .summary = "Choose how a volume is backed up: snapshot, stop, command or none",
      .arguments = {"NAME", "METHOD", "-- COMMAND...?"},
      .flags = api_flags({without_variable(
          {"service", "NAME", "",
           "Service whose container runs the command, if several write to the volume"})}),
      .examples =
          "  # Stop the volume's containers during each backup\n"
          "  clouduler volume backup-method shop_files stop\n"
          "  # Write a dump into the volume first, and keep the database running\n"
          "  clouduler volume backup-method shop_db command -- pg_dumpall -U postgres -f "
          "/var/lib/postgresql/data/dump.sql\n",
      .run = calls(kContainerApi, set_volume_backup_method),
      .details =
          "A volume on a cephfs drive uses `snapshot` by default. Other volumes are not backed up "
          "until you choose a method. With `command`, the files are read while the service runs, "
          "so only the files that the command has written are consistent."};
}

}  // namespace

std::vector<CommandSpec> volume_policy_commands() {
  return {backup_setup_command(),
          backup_method_command(),
          {.path = "volume backup-status",
           .summary = "Show each volume's backup method and last backup",
           .arguments = {},
           .flags = api_flags(),
           .examples = "  # Check that all volumes have a recent backup\n"
                       "  clouduler volume backup-status\n",
           .run = shows(kContainerApi, "/v1/volume-backups", volume_backup_table)},
          {.path = "volume backup-resume",
           .summary = "Resume the paused backups of a volume without restoring it",
           .arguments = {"NAME"},
           .flags = api_flags(),
           .examples = "  # Back up a volume that was deliberately started empty\n"
                       "  clouduler volume backup-resume shop_cache\n",
           .run = calls(kContainerApi, resume_backups_of_volume),
           .details = "The present data becomes the volume's latest backup, and retention "
                      "gradually removes this cluster's earlier snapshots."},
          {.path = "volume quota",
           .summary = "Set or show the size limits of volumes on a cephfs drive",
           .arguments = {"NAME?", "SIZE?"},
           .flags = api_flags(),
           .examples = "  # Limit a volume to 20 GiB\n"
                       "  clouduler volume quota shop_db 20GiB\n"
                       "  # Show all quotas with their usage\n"
                       "  clouduler volume quota\n",
           .run = calls(kContainerApi, change_volume_quota),
           .details = "The SIZE `none` removes the quota. Ceph enforces a quota with a delay of "
                      "some seconds, so a fast writer can exceed it."}};
}

}  // namespace app
