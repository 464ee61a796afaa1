#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "containers/cli/await_instances.h"
#include "containers/cli/commands.h"

namespace app {
namespace {

using core::HttpMethod;

std::string node_target(const std::string& name) {
  return "/v1/nodes/" + escaped(name);
}

std::string node_table(const ApiJson& answer) {
  return table_of(answer["nodes"], {"name", "role", "reachable", "availability", "fenced", "leader",
                                    "instance_count", "last_probe", "problem"}) +
         warnings_text(answer);
}

CommandSpec node_ls_command() {
  return {.path = "node ls",
          .summary = "List the cluster's nodes, and what is wrong with each",
          .arguments = {},
          .flags = api_flags(),
          .examples = "  clouduler node ls\n  clouduler node ls --json | jq '.nodes[].name'\n",
          .run = [](const Invocation& invocation) {
            return ask_api(invocation, "node ls", {.target = "/v1/nodes"}, node_table);
          }};
}

CommandSpec node_inspect_command() {
  return {.path = "node inspect",
          .summary = "Print all that is known of a node, and what runs there",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = "  clouduler node inspect a\n",
          .run = [](const Invocation& invocation) {
            return ask_api(invocation, "node inspect",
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
          .run = [command, body, done](const Invocation& invocation) {
            const std::string name = invocation.arguments.at(0);
            return ask_api(invocation, command,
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

/// `timeout`: how long to wait for the node to be empty; none: do not wait.
ports::Task<int> run_drain(ports::asio::any_io_executor executor, ApiWish wish, std::string name,
                           std::optional<core::Time> timeout) {
  ApiClient client(std::move(executor), wish.nodes);
  const ApiJson body{{"availability", "drained"}};
  const auto answer = co_await client.change(HttpMethod::put, node_target(name), body);
  if (!answer) co_return complain(wish.command, answer.error());
  std::string done = name + " gives away what it has\n" + warnings_text(*answer);
  if (timeout) {
    tell("{}", warnings_text(*answer));
    InstanceWait wait;
    wait.target = "/v1/instances";
    wait.select = [name, moving = answer->value("moving", ApiJson::array())](const ApiJson& all) {
      return core::Result<ApiJson>(select_drained(all, name, moving));
    };
    wait.deadline = std::chrono::steady_clock::now() + *timeout;
    wait.timeout_message = "--timeout has passed, and the drain continues";
    const auto moved = co_await await_up(client, wait);
    if (!moved) co_return complain(wish.command, moved.error());
    const auto stopped = co_await await_stopped(client, wait);
    if (!stopped) co_return complain(wish.command, stopped.error());
    done = name + " is drained\n";
  }
  co_return show(wish, *answer, [&](const ApiJson&) { return done; });
}

int drain(const Invocation& invocation) {
  const std::string command = "node drain";
  const auto wish = api_wish(command, invocation.flags);
  if (!wish) return complain(command, wish.error());
  const auto timeout = wait_timeout(invocation.flags);
  if (!timeout) return complain(command, timeout.error());
  return run_client([&](auto executor) {
    return run_drain(executor, *wish, invocation.arguments.at(0), *timeout);
  });
}

CommandSpec drain_command() {
  return {.path = "node drain",
          .summary = "Move a node's instances to other nodes, one replica at a time",
          .arguments = {"NAME"},
          .flags = api_flags(
              {{"wait", "", "", "Return when the node is empty and the moved instances are up"},
               {"timeout", "SECONDS", "600", "Longest time that --wait waits"}}),
          .examples =
              "  clouduler node drain b --wait\n"
              "      before maintenance; names each instance that no other node can run\n",
          .run = drain};
}

CommandSpec node_rm_command() {
  return {.path = "node rm",
          .summary = "Remove a node from the cluster for good; it may be gone already",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  clouduler node drain c --wait && clouduler node rm c\n"
              "      what ran there goes elsewhere first\n",
          .run = [](const Invocation& invocation) {
            const std::string name = invocation.arguments.at(0);
            return ask_api(
                invocation, "node rm", {.method = HttpMethod::remove, .target = node_target(name)},
                [&](const ApiJson& answer) {
                  return fmt::format("{} is no member any more\n{}", name, warnings_text(answer));
                });
          }};
}

CommandSpec confirm_down_command() {
  return {.path = "node confirm-down",
          .summary = "Vouch that an unreachable node's machine is off: others may write at once",
          .arguments = {"NAME"},
          .flags = api_flags({{"confirm", "NAME", "", "The node's name again: you have looked"}}),
          .examples =
              "  clouduler node confirm-down b --confirm b\n"
              "      if its containers still run, two copies write to the same drive\n",
          .run = [](const Invocation& invocation) {
            const std::string name = invocation.arguments.at(0);
            const ApiJson body{{"confirm", invocation.flags.text("confirm")}};
            return ask_api(
                invocation, "node confirm-down",
                {.method = HttpMethod::post,
                 .target = node_target(name) + "/confirm-down",
                 .body = body},
                [&](const ApiJson&) { return fmt::format("{} holds up nobody any more\n", name); });
          }};
}

CommandSpec token_command() {
  return {.path = "node token",
          .summary = "Print a token with which one node may join",
          .arguments = {},
          .flags = api_flags({{"role", "ROLE", "voter",
                               "voter, or learner: it runs work and does "
                               "not decide"},
                              {"ttl", "DURATION", "1h", "How long it is good for"}}),
          .examples =
              "  clouduler node token --role learner --ttl 10m > token\n"
              "      on the new machine: clouduler join --config clouduler.yaml "
              "--token-file token\n",
          .run = [](const Invocation& invocation) {
            const ApiJson body{{"role", invocation.flags.text("role")},
                               {"ttl", invocation.flags.text("ttl")}};
            return ask_api(
                invocation, "node token",
                {.method = HttpMethod::post, .target = "/v1/tokens", .body = body},
                [](const ApiJson& answer) { return answer["token"].get<std::string>() + "\n"; });
          }};
}

CommandSpec tokens_command() {
  return {.path = "node tokens",
          .summary = "List the tokens with which nodes may still join, without their secrets",
          .arguments = {},
          .flags = api_flags(),
          .examples = "  clouduler node tokens\n",
          .run = [](const Invocation& invocation) {
            return ask_api(
                invocation, "node tokens", {.target = "/v1/tokens"}, [](const ApiJson& answer) {
                  return table_of(answer["tokens"], {"id", "role", "expires_at", "expired"});
                });
          }};
}

CommandSpec revoke_command() {
  return {
      .path = "node revoke-token",
      .summary = "Take back a token with which a node may join",
      .arguments = {"ID"},
      .flags = api_flags(),
      .examples = "  clouduler node revoke-token ID\n      as `clouduler node tokens` lists it\n",
      .run = [](const Invocation& invocation) {
        const std::string target = "/v1/tokens/" + escaped(invocation.arguments.at(0));
        return ask_api(invocation, "node revoke-token",
                       {.method = HttpMethod::remove, .target = target},
                       [](const ApiJson&) { return std::string("nobody can join with it\n"); });
      }};
}

CommandSpec finalize_upgrade_command() {
  return {.path = "node finalize-upgrade",
          .summary = "Once all nodes have this release: use what earlier ones cannot read",
          .arguments = {},
          .flags = api_flags(),
          .examples = "  clouduler node finalize-upgrade\n      no node can be put back after it\n",
          .run = [](const Invocation& invocation) {
            return ask_api(invocation, "node finalize-upgrade",
                           {.method = HttpMethod::post,
                            .target = "/v1/cluster/finalize-upgrade",
                            .body = ApiJson::object()},
                           [](const ApiJson& answer) {
                             return fmt::format("the log is written in format {}\n",
                                                answer["format_level"].get<std::uint32_t>());
                           });
          }};
}

}  // namespace

std::vector<CommandSpec> node_commands() {
  return {
      token_command(),
      tokens_command(),
      revoke_command(),
      node_ls_command(),
      node_inspect_command(),
      drain_command(),
      change_command("pause", "Give a node nothing new; what it has stays",
                     {{"availability", "paused"}}, "gets nothing new",
                     "  clouduler node pause b\n"),
      change_command("activate", "Let a node have work again", {{"availability", "active"}},
                     "may have work", "  clouduler node activate b\n"),
      change_command("promote", "Give a node a vote", {{"role", "voter"}},
                     "votes once it has caught up", "  clouduler node promote c\n"),
      change_command("demote", "Take a node's vote; it goes on running work", {{"role", "learner"}},
                     "does not vote any more", "  clouduler node demote c\n"),
      node_rm_command(),
      confirm_down_command(),
      rotate_keys_command(),
      finalize_upgrade_command()};
}

}  // namespace app
