#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/terminal.h"
#include "containers/cli/stats/stats_tables.h"
#include "containers/cli/volumes/backup_commands.h"

namespace app {
namespace {

std::string volume_part_target(const AdminCall& call, const char* part) {
  return fmt::format("/v1/volumes/{}/{}", escaped(call.arguments.at(0)), part);
}

AdminTask set_up_volume_backups(AdminCall& call) {
  ApiJson request{{"repository", call.arguments.at(0)}};
  CO_TRY(request["create"], call.flags.on("create"));
  if (call.flags.is_set("password-file")) {
    CO_TRY(request["password"], read_text(call.flags.text("password-file")));
  }
  if (call.flags.is_set("s3-credentials-file")) {
    CO_TRY(request["s3_credentials"], read_text(call.flags.text("s3-credentials-file")));
  }
  const std::string target = "/v1/volume-backups/repository";
  CO_TRY(const ApiJson response,
         co_await call.client.change(core::HttpMethod::put, target, std::move(request)));
  const std::string interval = json_field::text(response, "interval");
  const std::string when = interval == "off"
                               ? "on request"
                               : fmt::format("every {}, counted from {} UTC", interval,
                                             json_field::text(response, "at"));
  co_return call.show(response, fmt::format("volumes are backed up to {} {}\n{}",
                                            json_field::text(response, "repository"), when,
                                            warnings_text(response)));
}

AdminTask set_volume_backup_method(AdminCall& call) {
  const std::vector<std::string> command(call.arguments.begin() + 2, call.arguments.end());
  ApiJson request{{"method", call.arguments.at(1)}, {"command", command}};
  if (call.flags.is_set("service")) request["service"] = call.flags.text("service");
  const std::string target = volume_part_target(call, "backup-method");
  CO_TRY(const ApiJson response,
         co_await call.client.change(core::HttpMethod::put, target, std::move(request)));
  co_return call.show(response, fmt::format("volume {} has the backup method {}\n",
                                            json_field::text(response, "name"), call.arguments[1]));
}

AdminTask resume_backups_of_volume(AdminCall& call) {
  const std::string target = volume_part_target(call, "resume-backups");
  CO_TRY(const ApiJson response, co_await call.client.post(target, nullptr));
  co_return call.show(response, fmt::format("the backups of volume {} are not paused any more\n",
                                            json_field::text(response, "name")));
}

std::string volume_backup_table(const ApiJson& response) {
  ApiJson rows = ApiJson::array();
  for (const ApiJson& volume : json_field::list(response, "volumes")) {
    ApiJson row = volume.value("backup", ApiJson::object());
    row["name"] = json_field::text(volume, "name");
    if (!json_field::text(volume, "node").empty()) row["node"] = volume["node"];
    row["size"] = size_cell(row["bytes"]);
    rows.push_back(std::move(row));
  }
  const std::string repository = json_field::text(response, "repository");
  if (repository.empty()) return "volume backups are off; run `clouduler volume backup-setup`\n";
  return table_of(rows, {"name", "node", "method", "state", "last_at", "snapshot", "size",
                         "next_at", "error"}) +
         warnings_text(response);
}

std::string volume_quota_table(ApiJson quotas) {
  for (ApiJson& quota : quotas) {
    quota["quota"] = size_cell(quota["quota_bytes"]);
    quota["used"] = size_cell(quota["used_bytes"]);
  }
  return table_of(quotas, {"name", "quota", "used", "problem"});
}

AdminTask show_volume_quotas(AdminCall& call, std::string name) {
  const std::string target = "/v1/volume-quotas";
  CO_TRY(const ApiJson all, co_await call.client.get(target));
  ApiJson quotas = ApiJson::array();
  for (const ApiJson& quota : json_field::list(all, "quotas")) {
    if (name.empty() || json_field::text(quota, "name") == name) quotas.push_back(quota);
  }
  const ApiJson response{{"quotas", quotas}};
  if (name.empty() || !quotas.empty()) co_return call.show(response, volume_quota_table(quotas));
  co_return call.show(response, fmt::format("no volume named {} has a quota\n", name));
}

AdminTask change_volume_quota(AdminCall& call) {
  const std::string name = call.arguments.empty() ? "" : call.arguments[0];
  const std::string size = call.arguments.size() < 2 ? "" : call.arguments[1];
  if (size.empty()) co_return co_await show_volume_quotas(call, name);
  ApiJson request{{"bytes", nullptr}};
  if (size != "none") {
    const auto bytes = parse_bytes(size);
    if (!bytes || *bytes == 0) {
      co_return core::fail(core::Errc::invalid,
                           fmt::format("quota '{}' must be none, or a size such as 20GiB", size));
    }
    request["bytes"] = *bytes;
  }
  const std::string target = volume_part_target(call, "quota");
  CO_TRY(const ApiJson response,
         co_await call.client.change(core::HttpMethod::put, target, std::move(request)));
  co_return call.show(response, volume_quota_table(ApiJson::array({response})));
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
          "docs/how-to/containers-volume-backup.md."};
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
           .run = shows(kContainerApi, {.target = "/v1/volume-backups"}, volume_backup_table)},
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
