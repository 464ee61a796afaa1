#include <fmt/format.h>

#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "base/cli/terminal.h"
#include "containers/cli/commands.h"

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

std::string volume_table(const ApiJson& answer) {
  ApiJson volumes = answer["volumes"];
  std::vector<std::string> columns{"name", "node", "stack", "kind", "state", "used_by"};
  bool has_records = false;
  for (ApiJson& volume : volumes) {
    volume["state"] = volume.value("in_use", true) ? "in-use" : "unused";
    if (!volume.contains("phase")) continue;
    has_records = true;
    for (const char* column : {"node", "stack"}) {
      if (json_field::text(volume, column).empty()) volume.erase(column);
    }
    if (volume["job"].is_object()) volume["job"] = json_field::text(volume["job"], "kind");
  }
  if (has_records)
    columns.insert(columns.end(), {"type", "phase", "writers", "job", "location", "source"});
  return table_of(volumes, columns) + warnings_text(answer);
}

CommandSpec volume_ls_command() {
  return {.path = "volume ls",
          .summary = "List the volumes on all nodes and drives, including those of removed stacks",
          .arguments = {},
          .flags = api_flags({{"node", "NAME", "", "List only the volumes of this node"}}),
          .examples =
              "  # Find the volumes that no stack uses any more\n"
              "  clouduler volume ls\n",
          .run = [](const Invocation& invocation) {
            const std::string node = volume_node_parameter(invocation.flags);
            return show_response(invocation, kContainerApi,
                                 {.target = with_parameters("/v1/volumes", node)}, volume_table);
          }};
}

std::string volume_removal_text(const ApiJson& response) {
  const std::string name = json_field::text(response, "removed");
  const std::string location =
      response.value("location", "node " + json_field::text(response, "node"));
  if (json_field::flag(response, "forgotten")) {
    return fmt::format("volume {} is forgotten, and no data was deleted\n", name);
  }
  const std::string from = location == name ? "" : " from " + location;
  return fmt::format("volume {} is removed{}\n", name, from) + warnings_text(response);
}

/// The location of the named volume if it is unused and on a drive; otherwise empty.
std::string drive_location_of(const ApiJson& listed, const std::string& name) {
  std::vector<std::string> locations;
  for (const ApiJson& volume : json_field::list(listed, "volumes")) {
    const std::string drive = json_field::text(volume, "drive");
    const std::string address = "drive:" + drive + "/" + json_field::text(volume, "path");
    if (drive.empty() || (json_field::text(volume, "name") != name && address != name)) continue;
    if (json_field::flag(volume, "in_use")) return "";
    locations.push_back(json_field::text(volume, "location"));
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
  auto response = co_await call.client.change(core::HttpMethod::remove, plain, ApiJson());
  if (!response && response.error().code == core::Errc::invalid && !forgets) {
    CO_TRY(const ApiJson listed, co_await call.client.get(with_parameters("/v1/volumes", node)));
    const std::string location = drive_location_of(listed, name);
    if (location.empty()) co_return tl::unexpected(response.error());
    if (!is_confirmed) {
      const auto agrees = ask_consent(printable_line("Delete all files in " + location + "?"));
      if (!agrees) co_return tl::unexpected(response.error());
      if (!*agrees) co_return core::fail(core::Errc::conflict, "volume " + name + " is kept");
    }
    response = co_await call.client.change(core::HttpMethod::remove, confirmed, ApiJson());
  }
  if (!response) co_return tl::unexpected(response.error());
  co_return call.show(*response, volume_removal_text);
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
  return {volume_ls_command(), volume_rm_command()};
}

}  // namespace app
