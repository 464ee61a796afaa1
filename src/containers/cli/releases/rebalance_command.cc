#include <fmt/format.h>

#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "base/cli/client/admin_table.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "containers/cli/commands.h"
#include "containers/cli/releases/release_wait.h"

namespace app {
namespace {

constexpr const char* kRebalanceTarget = "/v1/rebalance";

std::string pinned_text(const ApiJson& pinned) {
  if (pinned.empty()) return "";
  return "\ninstances that cannot move:\n" + table_of(pinned, {"instance", "why"});
}

std::string rebalance_plan_text(const ApiJson& plan) {
  if (plan["moves"].empty()) {
    return "no move would improve the balance\n" + pinned_text(plan["pinned"]);
  }
  std::string text = table_of(plan["moves"], {"instance", "from", "to", "with", "interrupts"});
  if (plan.value("truncated", false)) {
    text += "the plan has the maximum length; run the command again afterwards\n";
  }
  return text + "\ninstances per node:\n" + table_of(plan["nodes"], {"name", "before", "after"}) +
         pinned_text(plan["pinned"]);
}

/// Fails if an instance of the move, which has started with the entry `index`, is on another node
/// than its destination.
core::Result<ApiJson> check_destination(const ApiJson& move, std::uint64_t index, ApiJson stack) {
  for (const ApiJson& instance : stack["instances"]) {
    const ApiJson& node = instance["node"];
    if (node.is_null() || node == move["to"]) continue;
    if (node == move["from"] && instance.value("epoch", index) < index) {
      return core::fail(core::Errc::unavailable, instance.value("id", "") + " has not moved yet");
    }
    return core::fail(
        core::Errc::conflict,
        fmt::format("{} was placed on node {}, because node {} can no longer take it",
                    instance.value("id", ""), node.get<std::string>(), move.value("to", "")));
  }
  return stack;
}

/// Starts the first of `moves`, and waits until its new containers are up and its old ones have
/// stopped, because the next move may need their ports or resources.
ports::Task<core::Result<void>> carry_out_first_move(AdminClient& client, ApiJson moves,
                                                     core::Time timeout) {
  const ApiJson move = moves.front();
  const std::string id = move.value("instance", "");
  const ApiJson body{{"moves", moves}};
  CO_TRY(const ApiJson started, co_await client.post(kRebalanceTarget, body));
  tell("moving {} from {} to {}\n", id, move.value("from", ""), move.value("to", ""));
  auto ids = move["with"].get<std::set<std::string>>();
  ids.insert(id);
  const InstanceFilter is_moved = [ids](const std::string& one) { return ids.contains(one); };
  const std::uint64_t index = started.value("applied_index", std::uint64_t{0});
  const InstanceWait stopped = wait_for_change(id.substr(0, id.find('.')), index, is_moved,
                                               std::chrono::steady_clock::now() + timeout);
  InstanceWait arrived = stopped;
  arrived.select = [move, index, is_moved](const ApiJson& stack) -> core::Result<ApiJson> {
    TRY(ApiJson selected, select_changed(stack, index, is_moved));
    return check_destination(move, index, std::move(selected));
  };
  const auto up = co_await await_up(client, std::move(arrived));
  if (!up) co_return tl::unexpected(up.error());
  co_return co_await await_stopped(client, stopped);
}

/// Fails unless the user confirms on a terminal.
core::Result<void> confirm_rebalance(std::size_t moves) {
  const auto consent =
      ask_consent(fmt::format("Carry out {} move{}?", moves, moves == 1 ? "" : "s"));
  if (!consent) {
    return core::fail(core::Errc::invalid,
                      "nothing was moved, because stdin is not a terminal; pass --yes to carry out "
                      "the plan, or --dry-run to only show it");
  }
  if (!*consent) return core::fail(core::Errc::conflict, "cancelled; nothing was moved");
  return {};
}

AdminTask rebalance_cluster(AdminCall& call) {
  CO_TRY(const bool is_confirmed, call.flags.consent("yes"));
  CO_TRY(const bool is_dry, call.flags.on("dry-run"));
  CO_TRY(const core::Time timeout, call.flags.seconds("timeout", core::Time(0)));
  CO_TRY(ApiJson plan, co_await call.client.get(kRebalanceTarget));
  plan["moved"] = 0;
  ApiJson remaining = plan["moves"];
  const std::size_t total = remaining.size();
  if (is_dry || total == 0) co_return call.show(plan, rebalance_plan_text);
  tell("{}\n", rebalance_plan_text(plan));
  if (!is_confirmed) CO_TRY_VOID(confirm_rebalance(total));
  // The node may have closed the first connection while the prompt was waiting.
  AdminClient mover(http_channel(call.executor, call.nodes), call.api.name);
  while (!remaining.empty()) {
    const auto moved = co_await carry_out_first_move(mover, remaining, timeout);
    if (!moved) {
      const std::string line = fmt::format("stopped after {} of {} moves: {}",
                                           total - remaining.size(), total, moved.error().context);
      co_return complain(call.command, line, kFailed);
    }
    remaining.erase(remaining.begin());
  }
  plan["moved"] = total;
  co_return call.show(plan, fmt::format("completed {} move{}\n", total, total == 1 ? "" : "s"));
}

}  // namespace

CommandSpec cluster_rebalance_command() {
  return {.path = "cluster rebalance",
          .summary = "Spread instances evenly over the nodes, after showing the plan",
          .arguments = {},
          .flags = api_flags({yes_flag("Carry out the plan without asking for confirmation"),
                              dry_run_flag("Show the plan and move nothing"),
                              {"timeout", "DURATION", "5m", "Maximum time to wait for each move"}}),
          .examples =
              "  # Show which instances would move\n"
              "  clouduler cluster rebalance --dry-run\n"
              "  # Move them without a prompt\n"
              "  clouduler cluster rebalance --yes\n",
          .run = calls(kContainerApi, rebalance_cluster),
          .details =
              "Instances move one at a time. Instances with local data, global services, jobs and "
              "one-off runs never move. The column `interrupts` names the services that are down "
              "during a move."};
}

}  // namespace app
