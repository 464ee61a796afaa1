#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"
#include "containers/cli/await_instances.h"
#include "containers/cli/commands.h"
#include "containers/cli/volumes/move_commands.h"

namespace app {
namespace {

using core::HttpMethod;

std::string node_target(const std::string& name) {
  return "/v1/nodes/" + escaped(name);
}

CommandSpec node_ls_command() {
  return {.path = "node ls",
          .summary = "List the cluster's nodes with their status and any problem",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # List all nodes\n"
              "  clouduler node ls\n"
              "  # Print only the node names\n"
              "  clouduler node ls --json | jq -r '.nodes[].name'\n",
          .run = shows(kContainerApi, {.target = "/v1/nodes"}, node_table)};
}

CommandSpec node_inspect_command() {
  return {.path = "node inspect",
          .summary = "Show a node's details and its instances",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # Show the details of node a\n"
              "  clouduler node inspect a\n",
          .run = [](const Invocation& invocation) {
            return show_response(invocation, kContainerApi,
                                 {.target = node_target(invocation.arguments.at(0))}, admin_table);
          }};
}

/// A command that changes one thing of a node and says what it did.
CommandSpec change_command(const std::string& verb, std::string summary, ApiJson body,
                           std::string done, std::string examples) {
  const std::string command = "node " + verb;
  return {.path = command,
          .summary = std::move(summary),
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = std::move(examples),
          .run = [body, done](const Invocation& invocation) {
            const std::string name = invocation.arguments.at(0);
            return show_response(
                invocation, kContainerApi,
                {.method = HttpMethod::put, .target = node_target(name), .body = body},
                [&](const ApiJson& answer) {
                  return fmt::format("{} {}\n{}", name, done, warnings_text(answer));
                });
          }};
}

/// Of a list of all instances, keeps those that are on the node or move away from it, and the
/// containers that are stopping on the node.
ApiJson select_drained(const ApiJson& all, const std::string& node, const ApiJson& moving) {
  ApiJson selected{{"instances", ApiJson::array()}, {"leaving", ApiJson::array()}};
  for (ApiJson instance : all["instances"]) {
    const bool is_there = instance["node"] == node && instance["desired"] != "completed";
    if (is_there) instance["state"] = "draining";
    if (is_there || std::find(moving.begin(), moving.end(), instance["id"]) != moving.end()) {
      selected["instances"].push_back(std::move(instance));
    }
  }
  for (const ApiJson& run : all["leaving"]) {
    if (run["node"] == node) selected["leaving"].push_back(run);
  }
  return selected;
}

AdminTask drain(AdminCall& call) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const std::string& name = call.arguments.at(0);
  CO_TRY(const bool moves_volumes, call.flags.on("move-volumes"));
  // Before the drain, so that an instance can start again on its old data if a copy fails.
  if (moves_volumes) CO_TRY_VOID(co_await move_volumes_away(call, name));
  const ApiJson body{{"availability", "drained"}};
  CO_TRY(const ApiJson answer,
         co_await call.client.change(HttpMethod::put, node_target(name), body));
  if (!options.waits) co_return call.show(answer, name + " is draining\n" + warnings_text(answer));
  tell("{}", warnings_text(answer));
  InstanceWait wait;
  wait.target = "/v1/instances";
  wait.select = [name, moving = answer.value("moving", ApiJson::array())](const ApiJson& all) {
    return core::Result<ApiJson>(select_drained(all, name, moving));
  };
  wait.deadline = options.deadline();
  wait.timeout_message =
      "--timeout expired before the node was empty; the drain continues in the background";
  CO_TRY_VOID(co_await await_up(call.client, wait));
  CO_TRY_VOID(co_await await_stopped(call.client, wait));
  co_return call.show(answer, name + " is drained\n");
}

CommandSpec drain_command() {
  return {.path = "node drain",
          .summary = "Move a node's instances to other nodes, one replica at a time",
          .arguments = {"NAME"},
          .flags = api_flags(with_waiting(
              kWaitsOnRequest, "the node is empty and the moved instances are up",
              {{"timeout", "DURATION", "10m", "Maximum time that --wait waits"},
               without_variable({"move-volumes", "", "",
                                 "First move the volumes that keep instances on the node; each "
                                 "instance is stopped while its volumes are copied"})})),
          .examples =
              "  # Drain node b before maintenance\n"
              "  clouduler node drain b --wait\n"
              "  # Move its volumes to other nodes too\n"
              "  clouduler node drain b --move-volumes --wait\n",
          .run = calls(kContainerApi, drain),
          .details =
              "The command prints a warning for each instance that no other node can run. To use "
              "the node again, run `clouduler node activate`."};
}

CommandSpec node_rm_command() {
  return {.path = "node rm",
          .summary = "Permanently remove a node from the cluster",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # Move the instances off node c, then remove it\n"
              "  clouduler node drain c --wait && clouduler node rm c\n"
              "  # Remove a node whose machine no longer exists\n"
              "  clouduler node rm d\n",
          .run = [](const Invocation& invocation) {
            const std::string name = invocation.arguments.at(0);
            return show_response(invocation, kContainerApi,
                                 {.method = HttpMethod::remove, .target = node_target(name)},
                                 [&](const ApiJson& answer) {
                                   return fmt::format(
                                       "{} was removed from the cluster\n"
                                       "{}",
                                       name, warnings_text(answer));
                                 });
          }};
}

CommandSpec confirm_down_command() {
  return {.path = "node confirm-down",
          .summary = "Confirm that an unreachable node is powered off",
          .arguments = {"NAME"},
          .flags = api_flags({{"confirm", "NAME", "",
                               "Name of the node again, to confirm that you checked its machine"}}),
          .examples =
              "  # Confirm that node b is powered off\n"
              "  clouduler node confirm-down b --confirm b\n",
          .run =
              [](const Invocation& invocation) {
                const std::string name = invocation.arguments.at(0);
                const ApiJson body{{"confirm", invocation.flags.text("confirm")}};
                return show_response(
                    invocation, kContainerApi,
                    {.method = HttpMethod::post,
                     .target = node_target(name) + "/confirm-down",
                     .body = body},
                    [&](const ApiJson&) {
                      return fmt::format(
                          "node {} is confirmed down; its instances can now start elsewhere\n",
                          name);
                    });
              },
          .details =
              "The cluster then starts the node's instances elsewhere without waiting. Check the "
              "machine first: if its containers are still running, two copies of a service will "
              "write to the same drive."};
}

CommandSpec token_command() {
  return {.path = "node token",
          .summary = "Create a single-use join token for a new node",
          .arguments = {},
          .flags = api_flags(
              {{"role", "ROLE", "voter",
                "Role of the new node: voter, or learner (a worker that does not vote)"},
               {"ttl", "DURATION", "1h", "Time until the join token expires, such as 10m or 1h"}}),
          .examples =
              "  # Create a token for `clouduler join --token-file token` on the new machine\n"
              "  clouduler node token > token\n"
              "  # Create a token for a non-voting worker that expires in 10 minutes\n"
              "  clouduler node token --role learner --ttl 10m > token\n",
          .run = [](const Invocation& invocation) {
            const ApiJson body{{"role", invocation.flags.text("role")},
                               {"ttl", invocation.flags.text("ttl")}};
            return show_response(
                invocation, kContainerApi,
                {.method = HttpMethod::post, .target = "/v1/tokens", .body = body},
                [](const ApiJson& answer) { return answer["token"].get<std::string>() + "\n"; });
          }};
}

CommandSpec tokens_command() {
  return {.path = "node tokens",
          .summary = "List unused join tokens, without their secrets",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # Show the ID, role and expiry time of each join token\n"
              "  clouduler node tokens\n",
          .run = [](const Invocation& invocation) {
            return show_response(
                invocation, kContainerApi, {.target = "/v1/tokens"}, [](const ApiJson& answer) {
                  return table_of(answer["tokens"], {"id", "role", "expires_at", "expired"});
                });
          }};
}

CommandSpec revoke_command() {
  return {.path = "node revoke-token",
          .summary = "Revoke an unused join token",
          .arguments = {"ID"},
          .flags = api_flags(),
          .examples =
              "  # Revoke a token by the ID that `clouduler node tokens` shows\n"
              "  clouduler node revoke-token ID\n",
          .run = [](const Invocation& invocation) {
            const std::string target = "/v1/tokens/" + escaped(invocation.arguments.at(0));
            return show_response(
                invocation, kContainerApi, {.method = HttpMethod::remove, .target = target},
                [](const ApiJson&) { return std::string("the join token is revoked\n"); });
          }};
}

CommandSpec finalize_upgrade_command() {
  return {.path = "node finalize-upgrade",
          .summary = "Enable the newest storage format after upgrading all nodes",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # Finish an upgrade once every node runs the new release\n"
              "  clouduler node finalize-upgrade\n",
          .run =
              [](const Invocation& invocation) {
                return show_response(invocation, kContainerApi,
                                     {.method = HttpMethod::post,
                                      .target = "/v1/cluster/finalize-upgrade",
                                      .body = ApiJson::object()},
                                     [](const ApiJson& answer) {
                                       return fmt::format(
                                           "the command log now uses format {}\n",
                                           answer["format_level"].get<std::uint32_t>());
                                     });
              },
          .details =
              "Earlier releases cannot read the new format, so you cannot downgrade a node "
              "afterwards."};
}

}  // namespace

std::string node_table(const ApiJson& answer) {
  return table_of(answer["nodes"], {"name", "role", "reachable", "availability", "fenced", "leader",
                                    "instance_count", "last_probe", "problem"}) +
         warnings_text(answer);
}

std::vector<CommandSpec> node_commands() {
  return {
      token_command(),
      tokens_command(),
      revoke_command(),
      node_ls_command(),
      node_inspect_command(),
      drain_command(),
      change_command("pause", "Stop placing new instances on a node, but keep its current ones",
                     {{"availability", "paused"}}, "is paused and receives no new instances",
                     "  # Keep new instances off node b\n"
                     "  clouduler node pause b\n"),
      change_command("activate", "Allow instances on a paused or drained node again",
                     {{"availability", "active"}}, "is active and can receive instances",
                     "  # Return node b to service after maintenance\n"
                     "  clouduler node activate b\n"),
      change_command("promote", "Make a node a voter", {{"role", "voter"}},
                     "will become a voter once it has caught up with the command log",
                     "  # Let node c vote in leader elections\n"
                     "  clouduler node promote c\n"),
      change_command("demote", "Make a voter a learner, which runs containers but does not vote",
                     {{"role", "learner"}}, "is no longer a voter",
                     "  # Make node c a non-voting worker\n"
                     "  clouduler node demote c\n"),
      node_rm_command(),
      confirm_down_command(),
      rotate_keys_command(),
      finalize_upgrade_command()};
}

}  // namespace app
