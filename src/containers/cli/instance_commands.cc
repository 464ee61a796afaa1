#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/core/encoding/duration.h"
#include "containers/cli/await_instances.h"
#include "containers/cli/commands.h"
#include "containers/cli/port_cells.h"
#include "containers/model/logs/log_record.h"

namespace app {
namespace {

std::string instance_target(const std::string& id) {
  return "/v1/instances/" + escaped(id);
}

/// The largest whole unit: `45s`, `12m`, `3h`, `20d`.
ApiJson age_cell(const std::optional<std::string>& since) {
  using namespace std::chrono;
  const auto since_ns = container::parse_log_time(since.value_or(""));
  if (!since_ns) return nullptr;
  const nanoseconds age =
      std::max(system_clock::now().time_since_epoch() - nanoseconds(*since_ns), nanoseconds(0));
  if (age >= days(2)) return fmt::format("{}d", age / days(1));
  if (age >= hours(2)) return fmt::format("{}h", age / hours(1));
  if (age >= minutes(2)) return fmt::format("{}m", age / minutes(1));
  return fmt::format("{}s", age / seconds(1));
}

/// Adds `age`, and shortens container IDs and image digests as Docker does.
ApiJson instance_cells(api::Instance one) {
  constexpr std::size_t kShortId = 12;
  constexpr std::string_view kDigest = "sha256:";
  one.ports = compact_ports(one.ports);
  one.restarts = std::max<std::uint64_t>(one.restarts, one.total_restarts);
  if (one.verdict && (one.verdict->state == "unknown" || one.verdict->state == "failed")) {
    if (!one.why) one.why = one.verdict->why;
  }
  if (one.container) one.container = one.container->substr(0, kShortId);
  const std::size_t digest = one.image.value_or("").find(kDigest);
  if (digest != std::string::npos)
    *one.image = one.image->substr(0, digest + kDigest.size() + kShortId);
  ApiJson row = core::json_of(one);
  row["age"] = age_cell(one.placed_at);
  return row;
}

core::Result<void> check_moved(const AwaitedStack& stack, const std::string& id,
                               const std::string& to) {
  if (stack.details.runs.instances.empty()) {
    return core::fail(core::Errc::not_found, fmt::format("instance '{}' does not exist", id));
  }
  const auto& node = stack.details.runs.instances.front().node;
  if (node.value_or(to) == to) return {};
  return core::fail(core::Errc::conflict,
                    fmt::format("the instance was placed on node {}, because node {} does not "
                                "meet its constraints, ports or reservations",
                                *node, to));
}

AdminTask list_instances(AdminCall& call) {
  const std::string& stack = call.flags.text("stack");
  const std::string target = "/v1/instances" + (stack.empty() ? "" : "?stack=" + escaped(stack));
  CO_TRY(const auto list, co_await call.client.get<api::InstanceList>(target));
  co_return call.show(list, instance_table(list));
}

AdminTask move_instance(AdminCall& call) {
  CO_TRY(const bool leaves, call.flags.on("leave-volumes"));
  CO_TRY(const WaitOptions wait, wait_options(call.flags));
  if (!call.flags.is_set("to")) {
    co_return core::fail(core::Errc::invalid,
                         "--to is required: specify the node to move the instance to");
  }
  const std::string& id = call.arguments.at(0);
  const std::string& to = call.flags.text("to");
  const api::InstanceMove request{to, leaves};
  CO_TRY(const auto moving,
         co_await call.client.post<api::InstanceMoved>(instance_target(id) + "/move", request));
  if (!wait.waits) co_return call.show(moving, fmt::format("{} is moving to {}\n", id, to));
  const InstanceWait arrival{
      .stack = id.substr(0, id.find('.')),
      .deadline = wait.deadline(),
      .timeout_message =
          "--timeout expired before the instance was up; the move continues in the background",
      .is_selected = [&id](const std::string& one) { return one == id; },
      .inspect = [&](AwaitedStack& stack) { return check_moved(stack, id, to); }};
  CO_TRY_VOID(co_await await_up(call.client, arrival));
  CO_TRY(const auto moved, co_await call.client.get<api::Instance>(instance_target(id)));
  co_return call.show(moved, fmt::format("{} runs on {}\n", id, to));
}

CommandSpec move_command() {
  return {.path = "instance move",
          .summary = "Move an instance to another node",
          .arguments = {"ID"},
          .flags = api_flags(with_waiting(
              kWaitsOnRequest, "the instance is up on the destination node",
              {{"to", "NODE", "", "Name of the destination node (required)"},
               {"leave-volumes", "", "",
                "Start with empty volumes and leave the existing data on the old node"},
               timeout_flag("5m", "Maximum time that --wait waits")})),
          .examples =
              "  # Move an instance to node b and wait until it is up\n"
              "  clouduler instance move shop.db.1 --to b --wait\n",
          .run = calls(kContainerApi, move_instance),
          .details =
              "Instances do not move back automatically when a failed node returns. Use this "
              "command to move them back."};
}

CommandSpec instance_ls_command() {
  return {.path = "instance ls",
          .summary = "List instances with their node, state and any problem",
          .arguments = {},
          .flags = api_flags({{"stack", "NAME", "", "List only the instances of this stack"}}),
          .examples =
              "  # List the instances of all stacks\n"
              "  clouduler instance ls\n"
              "  # List the instances of one stack as JSON\n"
              "  clouduler instance ls --stack shop --json\n",
          .run = calls(kContainerApi, list_instances)};
}

std::string instance_text(const Reply<api::Instance>& instance) {
  return admin_table(instance.json);
}

CommandSpec instance_inspect_command() {
  return {.path = "instance inspect",
          .summary = "Show an instance's node, container, exits and verdict",
          .arguments = {"ID"},
          .flags = api_flags(),
          .examples = "  # Show one instance\n  clouduler instance inspect shop.db.1\n",
          .run = shows_member(kContainerApi, "/v1/instances", instance_text)};
}

}  // namespace

ApiJson with_short_verdicts(ApiJson rows) {
  for (ApiJson& row : rows) {
    if (row.contains("verdict")) row["verdict"] = ApiJson(row["verdict"]["state"]);
  }
  return rows;
}

std::string instance_table(api::InstanceList list) {
  ApiJson rows = ApiJson::array();
  for (api::Instance& one : list.instances) rows.push_back(instance_cells(std::move(one)));
  std::string text = table_of(
      rows, {"id", "node", "state", "restarts", "age", "image", "container", "ports", "why"});
  for (api::LeavingRun& run : list.leaving) {
    // The API reports milliseconds, which are too precise for a table.
    const auto ms = core::parse_duration_ms(run.safe_in.value_or(""));
    if (ms) run.safe_in = core::rounded_duration_text(*ms);
  }
  if (!list.leaving.empty()) {
    text +=
        "\ncontainers that are stopping:\n" +
        table_of(core::json_of(list.leaving), {"id", "node", "epoch", "serving", "safe_in", "why"});
  }
  if (!list.volumes.empty()) {
    text += "\nvolumes that stay on their node:\n" +
            table_of(core::json_of(list.volumes), {"instance", "path", "node", "state", "name"});
  }
  return text;
}

std::vector<CommandSpec> instance_commands() {
  return {instance_ls_command(), instance_inspect_command(), move_command()};
}

}  // namespace app
