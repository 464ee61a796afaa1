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
#include "containers/model/api/operations.h"

namespace app {
namespace {

constexpr const char* kRebalanceTarget = "/v1/rebalance";

std::string rebalance_plan_text(const Reply<api::RebalancePlan>& plan) {
  std::string text = "no move would improve the balance\n";
  if (!plan.moves.empty()) {
    text = table_of(plan.json["moves"], {"instance", "from", "to", "with", "interrupts"});
    if (plan.truncated)
      text += "the plan has the maximum length; run the command again afterwards\n";
    text += "\ninstances per node:\n" + table_of(plan.json["nodes"], {"name", "before", "after"});
  }
  if (plan.pinned.empty()) return text;
  return text + "\ninstances that cannot move:\n" +
         table_of(plan.json["pinned"], {"instance", "why"});
}

/// Fails if an instance of the move, which has started with the entry `index`, is on another node
/// than its destination.
core::Result<void> check_destination(const api::Move& move, std::uint64_t index,
                                     const AwaitedStack& stack) {
  for (const api::Instance& instance : stack.details.runs.instances) {
    if (!instance.node || *instance.node == move.to) continue;
    if (*instance.node == move.from && instance.epoch < index) {
      return core::fail(core::Errc::unavailable, instance.id + " has not moved yet");
    }
    return core::fail(core::Errc::conflict,
                      fmt::format("{} was placed on node {}, because node {} can no longer take it",
                                  instance.id, *instance.node, move.to));
  }
  return {};
}

/// Starts the first remaining move, and waits until its new containers are up and its old ones have
/// stopped, because the next move may need their ports or resources.
ports::Task<core::Result<void>> carry_out_first_move(AdminClient& client,
                                                     const api::Rebalance& remaining,
                                                     core::Time timeout) {
  const api::Move& move = remaining.moves.front();
  const std::string& id = move.instance;
  CO_TRY(const auto started,
         co_await client.post<api::RebalanceStarted>(kRebalanceTarget, remaining));
  tell("moving {} from {} to {}\n", id, move.from, move.to);
  std::set<std::string> ids(move.with.begin(), move.with.end());
  ids.insert(id);
  const InstanceWait stopped{
      .stack = id.substr(0, id.find('.')),
      .deadline = std::chrono::steady_clock::now() + timeout,
      .is_selected = [&ids](const std::string& one) { return ids.contains(one); },
      .index = started.applied_index};
  InstanceWait arrived = stopped;
  arrived.inspect = [&](AwaitedStack& stack) {
    return check_destination(move, stopped.index, stack);
  };
  CO_TRY_VOID(co_await await_up(client, std::move(arrived)));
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
  CO_TRY(auto plan, co_await call.client.get<api::RebalancePlan>(kRebalanceTarget));
  plan.json["moved"] = 0;
  api::Rebalance remaining{.moves = plan.moves};
  const std::size_t total = remaining.moves.size();
  if (is_dry || total == 0) co_return call.show(plan, rebalance_plan_text(plan));
  tell("{}\n", rebalance_plan_text(plan));
  if (!is_confirmed) CO_TRY_VOID(confirm_rebalance(total));
  // The node may have closed the first connection while the prompt was waiting.
  AdminClient mover(http_channel(call.executor, call.nodes), call.api.name);
  while (!remaining.moves.empty()) {
    const auto moved = co_await carry_out_first_move(mover, remaining, timeout);
    if (!moved) {
      const std::string line =
          fmt::format("stopped after {} of {} moves: {}", total - remaining.moves.size(), total,
                      moved.error().context);
      co_return complain(call.command, line, kFailed);
    }
    remaining.moves.erase(remaining.moves.begin());
  }
  plan.json["moved"] = total;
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
