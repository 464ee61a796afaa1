#include <fmt/format.h>

#include <algorithm>

#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "containers/cli/commands.h"
#include "containers/cli/volumes/job_client.h"
#include "containers/model/api/volume_backups.h"
#include "containers/model/api/volumes.h"

namespace app {
namespace {

/// The query parameters that the flags select, each after an `&`.
std::string volume_node_parameter(const Flags& flags) {
  // CLOUDULER_NODE is set for other purposes, and must not select the data to delete.
  return flags.is_typed("node") ? "&node=" + escaped(flags.text("node")) : "";
}

std::string with_parameters(const std::string& path, const std::string& parameters) {
  return parameters.empty() ? path : path + "?" + parameters.substr(1);
}

ports::Task<core::Result<Reply<api::VolumeList>>> get_volumes(AdminCall& call) {
  return call.client.get<api::VolumeList>(
      with_parameters("/v1/volumes", volume_node_parameter(call.flags)));
}

AdminTask show_volume_table(AdminCall& call) {
  CO_TRY(const auto list, co_await get_volumes(call));
  ApiJson rows = ApiJson::array();
  std::vector<std::string> columns{"name", "node", "stack", "kind", "state", "used_by"};
  bool has_records = false;
  for (const api::Volume& volume : list.volumes) {
    ApiJson& row = rows.emplace_back(core::json_of(volume));
    row["state"] = volume.in_use ? "in-use" : "unused";
    if (!volume.record) continue;
    has_records = true;
    if (volume.node.empty()) row.erase("node");
    if (volume.stack.empty()) row.erase("stack");
    if (volume.record->job) row["job"] = volume.record->job->kind;
  }
  if (has_records)
    columns.insert(columns.end(), {"type", "phase", "writers", "job", "location", "source"});
  co_return call.show(list, table_of(rows, columns) + warnings_text(list.warnings));
}

CommandSpec volume_ls_command() {
  return {.path = "volume ls",
          .summary = "List the volumes on all nodes and drives, including those of removed stacks",
          .arguments = {},
          .flags = api_flags({{"node", "NAME", "", "List only the volumes of this node"}}),
          .examples =
              "  # Find the volumes that no stack uses any more\n"
              "  clouduler volume ls\n",
          .run = calls(kContainerApi, show_volume_table)};
}

/// A volume on a drive also has the name `drive:DRIVE/PATH`.
bool is_volume_named(const api::Volume& volume, const std::string& name) {
  if (volume.name == name) return true;
  const auto& record = volume.record;
  return record && record->drive && "drive:" + *record->drive + "/" + record->path == name;
}

AdminTask inspect_volume(AdminCall& call) {
  const std::string& name = call.arguments.at(0);
  CO_TRY(const auto list, co_await get_volumes(call));
  const auto is_named = [&name](const api::Volume& one) { return is_volume_named(one, name); };
  const auto volume = std::ranges::find_if(list.volumes, is_named);
  if (volume == list.volumes.end()) {
    tell("{}", warnings_text(list.warnings));  // A node that did not respond may have the volume.
    const std::string where =
        call.flags.is_typed("node") ? " on node " + call.flags.text("node") : "";
    co_return core::fail(core::Errc::not_found,
                         fmt::format("volume '{}' does not exist{}", name, where),
                         "see `clouduler volume ls`");
  }
  if (std::ranges::count_if(list.volumes, is_named) > 1) {
    co_return core::fail(core::Errc::conflict, fmt::format("volume '{}' has several copies", name),
                         "see `clouduler volume ls`, and select one with --node");
  }
  const auto status = co_await call.client.get<api::VolumeBackupStatus>("/v1/volume-backups");
  // Release 0.3 has no volume backups.
  if (!status && status.error().status != 404) co_return std::unexpected(status.error());
  ApiJson json = list.json["volumes"][static_cast<std::size_t>(volume - list.volumes.begin())];
  json["backup"] = nullptr;
  for (std::size_t i = 0; status && i < status->volumes.size(); ++i) {
    if (status->volumes[i].name != volume->name || status->volumes[i].node != volume->node)
      continue;
    json["backup"] = status->json["volumes"][i]["backup"];
  }
  const std::string text = admin_table(json) + warnings_text(list.warnings);
  json["warnings"] = list.warnings;
  co_return call.show(json, text);
}

CommandSpec volume_inspect_command() {
  return {.path = "volume inspect",
          .summary = "Show a volume's location, users and backup state",
          .arguments = {"NAME"},
          .flags = api_flags(
              {copy_node_flag("Node of the copy to show; required if several nodes have one")}),
          .examples =
              "  # Find out where the database's volume is, and when it was last backed up\n"
              "  clouduler volume inspect shop_db\n",
          .run = calls(kContainerApi, inspect_volume)};
}

std::string volume_removal_text(const api::VolumeRemoved& volume) {
  const auto& record = volume.record;
  if (!record)
    return fmt::format("volume {} is removed from node {}\n", volume.removed, volume.node);
  if (record->forgotten) {
    return fmt::format("volume {} is forgotten, and no data was deleted\n", volume.removed);
  }
  const std::string from = record->location == volume.removed ? "" : " from " + record->location;
  return fmt::format("volume {} is removed{}\n", volume.removed, from) +
         warnings_text(record->warnings);
}

/// The location of the named volume if it is unused and on a drive; otherwise empty.
std::string drive_location_of(const api::VolumeList& list, const std::string& name) {
  std::vector<std::string> locations;
  for (const api::Volume& volume : list.volumes) {
    if (!volume.record || !volume.record->drive || !is_volume_named(volume, name)) continue;
    if (volume.in_use) return "";
    locations.push_back(volume.record->location);
  }
  return locations.size() == 1 ? locations.front() : "";
}

AdminTask remove_one_volume(AdminCall& call, std::string name) {
  CO_TRY(const bool forgets, call.flags.on("forget"));
  CO_TRY(const bool is_confirmed, call.flags.consent("yes"));
  const std::string node = volume_node_parameter(call.flags);
  const std::string path = "/v1/volumes/" + escaped(name);
  const std::string confirmed = with_parameters(path, node + "&confirm=" + escaped(name));
  // The first request has no `confirm`, which earlier releases reject.
  const std::string plain = with_parameters(path, node + (forgets ? "&forget=true" : ""));
  auto response = co_await call.client.remove<api::VolumeRemoved>(plain);
  if (!response && response.error().code == core::Errc::invalid && !forgets) {
    CO_TRY(const auto listed, co_await get_volumes(call));
    const std::string location = drive_location_of(listed, name);
    if (location.empty()) co_return std::unexpected(response.error());
    if (!is_confirmed) {
      const auto agrees = ask_consent(printable_line("Delete all files in " + location + "?"));
      if (!agrees) co_return std::unexpected(response.error());
      if (!*agrees) co_return core::fail(core::Errc::conflict, "volume " + name + " is kept");
    }
    response = co_await call.client.remove<api::VolumeRemoved>(confirmed);
  }
  if (!response) co_return std::unexpected(response.error());
  co_return call.show(*response, volume_removal_text(*response));
}

int remove_volumes(const Invocation& invocation) {
  const auto options = admin_options(invocation, kContainerApi);
  int status = kDone;
  for (const std::string& name : invocation.arguments) {
    const int one = run_admin(invocation, options,
                              [&name](AdminCall& call) { return remove_one_volume(call, name); });
    if (status == kDone) status = one;
  }
  return status;
}

CommandSpec volume_rm_command() {
  return {.path = "volume rm",
          .summary = "Delete unused volumes and their data",
          .arguments = {"NAME..."},
          .flags = api_flags(
              {{"node", "NAME", "",
                "Node that has the volume; required if several nodes have one of that name"},
               without_variable({"forget", "", "",
                                 "Drop only the record of a missing volume, a volume on a removed "
                                 "node or a path on a drive, and delete no data"}),
               without_variable(yes_flag("Delete files on a drive without asking"))}),
          .examples =
              "  # Delete the data that the removed stack shop left on node b\n"
              "  clouduler volume rm shop_db --node b\n"
              "  # Drop the record of a volume whose node was removed\n"
              "  clouduler volume rm shop_db --node c --forget\n",
          .run = remove_volumes,
          .details =
              "A volume that a deployed stack or any container uses is not deleted, even if the "
              "service is stopped or scaled to 0. You can safely repeat an interrupted removal."};
}

}  // namespace

std::vector<CommandSpec> volume_commands() {
  return {volume_ls_command(), volume_inspect_command(), volume_rm_command()};
}

}  // namespace app
