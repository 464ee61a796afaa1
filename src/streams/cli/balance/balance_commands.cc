#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/stream_client.h"
#include "base/cli/wait_flags.h"
#include "streams/cli/backup/watchdog.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/admin/balance.h"
#include "streams/protocol/admin/cluster.h"

namespace app {
namespace {

using BalanceClock = std::chrono::steady_clock;

constexpr auto kProgressPoll = std::chrono::milliseconds(200);

std::string loads_text(const Reply<admin::Balance>& status) {
  return admin_table(status.json.at("nodes"));
}

std::string plan_text(const Reply<admin::Balance>& status) {
  const ApiJson& moves = status.json.at("moves");
  const std::uint64_t total = status.total_moves;
  std::string text = loads_text(status) + "\n";
  if (total == 0) {
    text += "No stream needs to move.";
  } else {
    text += admin_table(moves) + fmt::format("\nStreams to move: {}", total);
    text += moves.size() < total ? fmt::format(" (the first {} are shown).", moves.size()) : ".";
  }
  return fmt::format("{} Automatic balancing is {}.\n{}", text, status.auto_ ? "on" : "off",
                     warnings_text(status.warnings));
}

template <class Response, class Request>
AdminTask post_and_show(AdminCall& call, const char* target, Request request, std::string text) {
  CO_TRY(const auto response, co_await call.client.post<Response>(target, request));
  co_return call.show(response, text + "\n");
}

/// Returns the number of transfers that it started, after they have all ended.
ports::Task<core::Result<std::uint64_t>> run_steps(AdminCall& call, core::Time timeout) {
  const auto deadline = BalanceClock::now() + timeout;
  for (std::uint64_t moved = 0;;) {
    CO_TRY(const auto step, co_await call.client.post<admin::BalanceStep>("/admin/balance/step"));
    if (step.is_done()) co_return moved;
    moved += step.started;
    const std::string state =
        fmt::format("started {} of {} moves{}{}", moved, moved + step.remaining,
                    step.waiting_for.empty() ? "" : "; waiting because ", step.waiting_for);
    call.progress(state);
    if (BalanceClock::now() >= deadline) {
      co_return core::fail(
          core::Errc::unavailable,
          fmt::format("not finished within --timeout: {}. Run the command again to continue",
                      state));
    }
    if (step.started == 0) co_await pause_for(kProgressPoll);
  }
}

AdminTask rebalance(AdminCall& call) {
  const Flags& flags = call.flags;
  CO_TRY(const bool is_dry_run, flags.on("dry-run"));
  CO_TRY(const core::Time timeout, flags.seconds("timeout", core::Time(0)));
  if (flags.is_set("auto")) {
    if (is_dry_run)
      co_return flags.refuse("auto", "cannot be combined with --dry-run or its variable");
    const auto is_on = parse_switch(flags.text("auto"));
    if (!is_on) co_return flags.refuse("auto", "must be on or off");
    const std::string text = fmt::format("Automatic balancing is {}.", *is_on ? "on" : "off");
    const admin::AutoBalanceRequest request{.auto_ = *is_on};
    co_return co_await post_and_show<admin::AutoBalanceChange>(call, "/admin/balance", request,
                                                               text);
  }
  if (is_dry_run) co_return co_await get_and_show(call, "/admin/balance", plan_text);
  const auto watchdog = Watchdog::for_whole_run(call.command, timeout);
  if (!call.json) {
    CO_TRY(const auto plan, co_await call.client.get<admin::Balance>("/admin/balance"));
    if (const auto shown = print(plan_text(plan)); !shown) co_return finish(call.command, shown);
  }
  CO_TRY(const std::uint64_t moved, co_await run_steps(call, timeout));
  CO_TRY(auto status, co_await call.client.get<admin::Balance>("/admin/balance"));
  status.json["moved"] = moved;
  std::string text;
  if (moved > 0) text = fmt::format("\n{}\nStreams moved: {}.\n", loads_text(status), moved);
  co_return call.show(status, text);
}

core::Result<admin::NodeModeRequest> node_argument(const AdminCall& call) {
  const std::string& text = call.arguments.at(0);
  const auto node = parse_count(text);
  if (node && *node <= std::numeric_limits<std::uint32_t>::max()) {
    return admin::NodeModeRequest{.node = static_cast<std::uint32_t>(*node)};
  }
  return core::fail(core::Errc::invalid,
                    text + ": the node ID must be a whole number from 0 to 4294967295");
}

/// The number of streams that a draining node owns.
core::Result<std::uint64_t> streams_left(const admin::StreamNodeList& list, std::uint32_t node) {
  for (const admin::StreamNode& row : list.nodes) {
    if (row.id != node) continue;
    if (row.mode == "draining") return row.streams;
    return core::fail(core::Errc::unavailable,
                      fmt::format("the drain of node {} was undone before it finished", node));
  }
  return 0;  // Only an empty node can be removed.
}

AdminTask drain(AdminCall& call) {
  CO_TRY(const auto request, node_argument(call));
  const std::uint32_t node = request.node;
  CO_TRY(const bool is_undo, call.flags.on("undo"));
  CO_TRY(const WaitOptions wait, wait_options(call.flags));
  if (is_undo) {
    const std::string text = fmt::format("Node {} receives streams again.", node);
    co_return co_await post_and_show<admin::NodeModeChange>(call, "/admin/balance/undrain", request,
                                                            text);
  }
  const auto watchdog = Watchdog::for_whole_run(call.command, wait.timeout);
  const auto deadline = wait.deadline();
  CO_TRY(auto reply,
         co_await call.client.post<admin::NodeModeChange>("/admin/balance/drain", request));
  if (!wait.waits) co_return call.show(reply, fmt::format("Node {} is draining.\n", node));
  for (;;) {
    CO_TRY(const auto list, co_await call.client.get<admin::StreamNodeList>("/admin/nodes"));
    CO_TRY(const std::uint64_t left, streams_left(list, node));
    if (left == 0) break;
    const std::vector<std::string>& warnings = list.warnings;
    const std::string lines =
        fmt::format("streams left on node {}: {}\n{}", node, left, warnings_text(warnings));
    call.progress(lines.substr(0, lines.size() - 1));
    if (BalanceClock::now() >= deadline) {
      co_return core::fail(
          core::Errc::unavailable,
          fmt::format("node {} is not empty after --timeout; the drain continues in the background",
                      node));
    }
    co_await pause_for(kProgressPoll);
  }
  reply.json["streams"] = 0;
  co_return call.show(reply, fmt::format("Node {} is drained and can be stopped.\n", node));
}

AdminTask remove_node(AdminCall& call) {
  CO_TRY(const auto request, node_argument(call));
  const std::string text = fmt::format("Node {} is removed.", request.node);
  co_return co_await post_and_show<admin::NodeModeChange>(call, "/admin/balance/remove", request,
                                                          text);
}

AdminTask unpin(AdminCall& call) {
  const std::string& name = call.arguments.at(0);
  return post_and_show<admin::UnpinResult>(call, "/admin/balance/unpin",
                                           admin::UnpinRequest{.stream = name},
                                           fmt::format("Stream {} is no longer pinned.", name));
}

CommandSpec rebalance_spec() {
  return {.path = "admin rebalance",
          .summary = "Even out streams and traffic across the nodes",
          .arguments = {},
          .flags = admin_flags(
              {dry_run_flag("Show the plan without moving any stream"),
               {"auto", "on|off", "", "Switch automatic balancing on or off, and move nothing now"},
               {"timeout", "DURATION", "1h", "Time after which no further step is started"}}),
          .examples =
              "  # Show the load of each node and the planned moves\n"
              "  clouduler admin rebalance --dry-run\n"
              "  # Carry out the plan\n"
              "  clouduler admin rebalance\n"
              "  # Let the cluster balance itself after nodes join or return\n"
              "  clouduler admin rebalance --auto on\n",
          .run = calls(kStreamAdmin, rebalance),
          .details =
              "Each node's share is proportional to its slots. At most 256 streams move at a time, "
              "and it is safe to interrupt the command. Streams that admin transfer has pinned "
              "stay on their node or return to it."};
}

CommandSpec drain_spec() {
  return {.path = "admin drain",
          .summary = "Move all streams off a node and give it no new ones",
          .arguments = {"NODE"},
          .flags = admin_flags(with_waiting(
              kWaits, "the node is empty",
              {{"undo", "", "", "End the drain, so that the node receives streams again"},
               {"timeout", "DURATION", "1h", "Maximum time to wait until the node is empty"}})),
          .examples =
              "  # Empty node 3 before maintenance\n"
              "  clouduler admin drain 3\n"
              "  # Put node 3 back into service\n"
              "  clouduler admin drain 3 --undo\n",
          .run = calls(kStreamAdmin, drain),
          .details =
              "The drain continues if the command is interrupted, and it stays in effect when the "
              "node restarts. The last active node cannot be drained."};
}

CommandSpec remove_spec() {
  return {.path = "admin remove",
          .summary = "Remove a stopped node from the cluster",
          .arguments = {"NODE"},
          .flags = admin_flags(),
          .examples =
              "  # Remove node 3 after draining and stopping it\n"
              "  clouduler admin remove 3\n",
          .run = calls(kStreamAdmin, remove_node),
          .details =
              "The node must be fenced and recovered, and must own no streams. If it starts again, "
              "it joins as a new node."};
}

CommandSpec unpin_spec() {
  return {.path = "admin unpin",
          .summary = "Let balancing move a stream that admin transfer has pinned",
          .arguments = {"NAME"},
          .flags = admin_flags(),
          .examples =
              "  # Include orders/eu in balancing again\n"
              "  clouduler admin unpin orders/eu\n",
          .run = calls(kStreamAdmin, unpin)};
}

}  // namespace

std::vector<CommandSpec> balance_commands() {
  return {rebalance_spec(), drain_spec(), remove_spec(), unpin_spec()};
}

}  // namespace app
