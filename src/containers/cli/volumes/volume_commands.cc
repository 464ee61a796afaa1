#include <fmt/format.h>

#include "base/cli/client/admin_table.h"
#include "containers/cli/commands.h"

namespace app {
namespace {

std::string volume_node_query(const Flags& flags) {
  // CLOUDULER_NODE is set for other purposes, and must not select the data to delete.
  return flags.is_typed("node") ? "?node=" + escaped(flags.text("node")) : "";
}

std::string volume_table(const ApiJson& answer) {
  ApiJson volumes = answer["volumes"];
  for (ApiJson& volume : volumes) {
    volume["state"] = volume.value("in_use", true) ? "in-use" : "unused";
  }
  return table_of(volumes, {"name", "node", "stack", "kind", "state", "used_by"}) +
         warnings_text(answer);
}

CommandSpec volume_ls_command() {
  return {.path = "volume ls",
          .summary = "List the volumes on all nodes, including those of removed stacks",
          .arguments = {},
          .flags = api_flags({{"node", "NAME", "", "List only the volumes of this node"}}),
          .examples =
              "  # Find the volumes that no stack uses any more\n"
              "  clouduler volume ls\n",
          .run = [](const Invocation& invocation) {
            return show_response(invocation, kContainerApi,
                                 {.target = "/v1/volumes" + volume_node_query(invocation.flags)},
                                 volume_table);
          }};
}

int remove_volumes(const Invocation& invocation) {
  int status = kDone;
  for (const std::string& name : invocation.arguments) {
    const std::string target = "/v1/volumes/" + escaped(name) + volume_node_query(invocation.flags);
    const int one = show_response(
        invocation, kContainerApi, {.method = core::HttpMethod::remove, .target = target},
        [&name](const ApiJson& answer) {
          return fmt::format("volume {} is removed from node {}\n", name, answer.value("node", ""));
        });
    if (status == kDone) status = one;
  }
  return status;
}

CommandSpec volume_rm_command() {
  return {.path = "volume rm",
          .summary = "Delete unused volumes and their data",
          .arguments = {"NAME..."},
          .flags = api_flags({{"node", "NAME", "",
                               "Node that has the volume; required if several nodes have one of "
                               "that name"}}),
          .examples =
              "  # Delete the data that the removed stack shop left on node b\n"
              "  clouduler volume rm shop_db --node b\n",
          .run = remove_volumes,
          .details = "A volume that a deployed stack or any container uses is not deleted."};
}

}  // namespace

std::vector<CommandSpec> volume_commands() {
  return {volume_ls_command(), volume_rm_command()};
}

}  // namespace app
