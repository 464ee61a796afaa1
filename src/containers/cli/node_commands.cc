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
          .run = shows(kContainerApi, "/v1/nodes", node_table)};
}

AdminTask inspect_node(AdminCall& call) {
  CO_TRY(const auto node, co_await call.client.get<api::Node>(node_target(call.arguments.at(0))));
  ApiJson shown = node.json;
  if (shown.contains("instances")) shown["instances"] = with_short_verdicts(shown["instances"]);
  co_return call.show(node, admin_table(shown));
}

CommandSpec node_inspect_command() {
  return {.path = "node inspect",
          .summary = "Show a node's details and its instances",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # Show the details of node a\n"
              "  clouduler node inspect a\n",
          .run = calls(kContainerApi, inspect_node)};
}

AdminTask send_node_change(AdminCall& call, api::NodeChange change, std::string done) {
  const std::string& name = call.arguments.at(0);
  CO_TRY(const auto node, co_await call.client.put<api::ChangedNode>(node_target(name), change));
  co_return call.show(node, fmt::format("{} {}\n{}", name, done, warnings_text(node.warnings)));
}

/// A command that changes one thing of a node and says what it did.
CommandSpec change_command(const std::string& verb, std::string summary,
                           const api::NodeChange& change, const std::string& done,
                           std::string examples) {
  const std::string command = "node " + verb;
  return {.path = command,
          .summary = std::move(summary),
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = std::move(examples),
          .run = calls(kContainerApi, [change, done](AdminCall& call) {
            return send_node_change(call, change, done);
          })};
}

/// Of a list of all instances, keeps those that are on the node or move away from it, and the
/// containers that are stopping on the node.
core::Result<void> select_drained(api::InstanceList& all, const std::string& node,
                                  const api::Strings& moving) {
  const auto is_there = [&node](const api::Instance& one) {
    return one.node == node && one.desired != "completed";
  };
  std::erase_if(all.instances, [&](const api::Instance& one) {
    return !is_there(one) && std::ranges::count(moving, one.id) == 0;
  });
  std::erase_if(all.leaving, [&node](const api::LeavingRun& run) { return run.node != node; });
  for (api::Instance& instance : all.instances) {
    if (!is_there(instance)) continue;
    instance.state = "draining";
    instance.verdict = api::Verdict{"progressing"};
  }
  return {};
}

AdminTask drain(AdminCall& call) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const std::string& name = call.arguments.at(0);
  CO_TRY(const bool moves_volumes, call.flags.on("move-volumes"));
  // Before the drain, so that an instance can start again on its old data if a copy fails.
  if (moves_volumes) CO_TRY_VOID(co_await move_volumes_away(call, name));
  const api::NodeChange change{.availability = "drained"};
  CO_TRY(const auto answer, co_await call.client.put<api::ChangedNode>(node_target(name), change));
  const std::string warnings = warnings_text(answer.warnings);
  if (!options.waits) co_return call.show(answer, name + " is draining\n" + warnings);
  tell("{}", warnings);
  const api::Strings moving = answer.drain.value_or(api::DrainForecast()).moving;
  const InstanceWait wait{
      .stack = "",
      .deadline = options.deadline(),
      .timeout_message =
          "--timeout expired before the node was empty; the drain continues in the background",
      .inspect = [&](AwaitedStack& all) { return select_drained(all.details.runs, name, moving); }};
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

AdminTask remove_node(AdminCall& call) {
  const std::string& name = call.arguments.at(0);
  CO_TRY(const auto node, co_await call.client.remove<api::RemovedNode>(node_target(name)));
  co_return call.show(node,
                      name + " was removed from the cluster\n" + warnings_text(node.warnings));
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
          .run = calls(kContainerApi, remove_node)};
}

AdminTask confirm_down(AdminCall& call) {
  const std::string& name = call.arguments.at(0);
  const api::DownConfirmation request{call.flags.text("confirm")};
  CO_TRY(const auto node, co_await call.client.post<api::ConfirmedNode>(
                              node_target(name) + "/confirm-down", request));
  co_return call.show(
      node, "node " + name + " is confirmed down; its instances can now start elsewhere\n");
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
          .run = calls(kContainerApi, confirm_down),
          .details =
              "The cluster then starts the node's instances elsewhere without waiting. Check the "
              "machine first: if its containers are still running, two copies of a service will "
              "write to the same drive."};
}

AdminTask issue_join_token(AdminCall& call) {
  const api::JoinTokenRequest request{call.flags.text("role"), call.flags.text("ttl")};
  CO_TRY(const auto created, co_await call.client.post<api::NewJoinToken>("/v1/tokens", request));
  co_return call.show(created, created.token + "\n");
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
          .run = calls(kContainerApi, issue_join_token)};
}

std::string join_token_table(const Reply<api::JoinTokenList>& list) {
  return table_of(list.json["tokens"], {"id", "role", "expires_at", "expired"});
}

CommandSpec tokens_command() {
  return {.path = "node tokens",
          .summary = "List unused join tokens, without their secrets",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # Show the ID, role and expiry time of each join token\n"
              "  clouduler node tokens\n",
          .run = shows(kContainerApi, "/v1/tokens", join_token_table)};
}

AdminTask revoke_join_token(AdminCall& call) {
  const std::string target = "/v1/tokens/" + escaped(call.arguments.at(0));
  CO_TRY(const auto revoked, co_await call.client.remove<api::RevokedJoinToken>(target));
  co_return call.show(revoked, "the join token is revoked\n");
}

CommandSpec revoke_command() {
  return {.path = "node revoke-token",
          .summary = "Revoke an unused join token",
          .arguments = {"ID"},
          .flags = api_flags(),
          .examples =
              "  # Revoke a token by the ID that `clouduler node tokens` shows\n"
              "  clouduler node revoke-token ID\n",
          .run = calls(kContainerApi, revoke_join_token)};
}

AdminTask finalize_upgrade(AdminCall& call) {
  CO_TRY(const auto cluster,
         co_await call.client.post<api::Cluster>("/v1/cluster/finalize-upgrade"));
  co_return call.show(cluster,
                      fmt::format("the command log now uses format {}\n", cluster.format_level));
}

CommandSpec finalize_upgrade_command() {
  return {.path = "node finalize-upgrade",
          .summary = "Enable the newest storage format after upgrading all nodes",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # Finish an upgrade once every node runs the new release\n"
              "  clouduler node finalize-upgrade\n",
          .run = calls(kContainerApi, finalize_upgrade),
          .details =
              "Earlier releases cannot read the new format, so you cannot downgrade a node "
              "afterwards."};
}

}  // namespace

std::string node_table(const Reply<api::NodeList>& list) {
  return table_of(list.json["nodes"], {"name", "role", "reachable", "availability", "fenced",
                                       "leader", "instance_count", "last_probe", "problem"}) +
         warnings_text(list.warnings);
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
                     {.availability = "paused"}, "is paused and receives no new instances",
                     "  # Keep new instances off node b\n"
                     "  clouduler node pause b\n"),
      change_command("activate", "Allow instances on a paused or drained node again",
                     {.availability = "active"}, "is active and can receive instances",
                     "  # Return node b to service after maintenance\n"
                     "  clouduler node activate b\n"),
      change_command("promote", "Make a node a voter", {.role = "voter"},
                     "will become a voter once it has caught up with the command log",
                     "  # Let node c vote in leader elections\n"
                     "  clouduler node promote c\n"),
      change_command("demote", "Make a voter a learner, which runs containers but does not vote",
                     {.role = "learner"}, "is no longer a voter",
                     "  # Make node c a non-voting worker\n"
                     "  clouduler node demote c\n"),
      node_rm_command(),
      confirm_down_command(),
      rotate_keys_command(),
      finalize_upgrade_command()};
}

}  // namespace app
