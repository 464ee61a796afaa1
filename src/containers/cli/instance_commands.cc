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

/// The API reports `safe_in` to the millisecond, which is too precise for a table.
ApiJson with_rounded_waits(ApiJson leaving) {
  for (ApiJson& run : leaving) {
    ApiJson& safe_in = run["safe_in"];
    if (!safe_in.is_string()) continue;
    const auto ms = core::parse_duration_ms(safe_in.get<std::string>());
    if (ms) safe_in = core::rounded_duration_text(*ms);
  }
  return leaving;
}

/// The largest whole unit: `45s`, `12m`, `3h`, `20d`.
ApiJson age_cell(const ApiJson& since) {
  using namespace std::chrono;
  if (!since.is_string()) return nullptr;
  const auto since_ns = container::parse_log_time(since.get<std::string>());
  if (!since_ns) return nullptr;
  const nanoseconds age =
      std::max(system_clock::now().time_since_epoch() - nanoseconds(*since_ns), nanoseconds(0));
  if (age >= days(2)) return fmt::format("{}d", age / days(1));
  if (age >= hours(2)) return fmt::format("{}h", age / hours(1));
  if (age >= minutes(2)) return fmt::format("{}m", age / minutes(1));
  return fmt::format("{}s", age / seconds(1));
}

/// Adds `age`, and shortens container IDs and image digests as Docker does.
ApiJson with_short_cells(ApiJson instances) {
  constexpr std::size_t kShortId = 12;
  constexpr std::string_view kDigest = "sha256:";
  for (ApiJson& row : instances) {
    row["ports"] = compact_ports(row["ports"]);
    if (row.contains("total_restarts")) row["restarts"] = row["total_restarts"];
    row["age"] = age_cell(row["placed_at"]);
    if (auto* id = row["container"].get_ptr<std::string*>()) *id = id->substr(0, kShortId);
    auto* image = row["image"].get_ptr<std::string*>();
    const std::size_t digest = image == nullptr ? std::string::npos : image->find(kDigest);
    if (digest != std::string::npos) *image = image->substr(0, digest + kDigest.size() + kShortId);
  }
  return instances;
}

/// Until it is up where it was sent.
ports::Task<core::Result<ApiJson>> await_move(AdminClient& client, const std::string& id,
                                              const std::string& to, const WaitOptions& options) {
  InstanceWait wait;
  wait.target = instance_target(id);
  wait.select = [to](const ApiJson& instance) -> core::Result<ApiJson> {
    const ApiJson& node = instance["node"];
    if (node.is_null() || node == to) return ApiJson{{"instances", ApiJson::array({instance})}};
    return core::fail(core::Errc::conflict,
                      fmt::format("the instance was placed on node {}, because node {} does not "
                                  "meet its constraints, ports or reservations",
                                  node.get<std::string>(), to));
  };
  wait.deadline = options.deadline();
  wait.timeout_message =
      "--timeout expired before the instance was up; the move continues in the background";
  return await_up(client, std::move(wait));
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
  const ApiJson body{{"to", to}, {"leave_volumes", leaves}};
  CO_TRY(const ApiJson moving, co_await call.client.post(instance_target(id) + "/move", body));
  if (!wait.waits) co_return call.show(moving, fmt::format("{} is moving to {}\n", id, to));
  CO_TRY(const ApiJson moved, co_await await_move(call.client, id, to, wait));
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
          .run = [](const Invocation& invocation) {
            const std::string& stack = invocation.flags.text("stack");
            const std::string query = stack.empty() ? "" : "?stack=" + escaped(stack);
            return show_response(invocation, kContainerApi, {.target = "/v1/instances" + query},
                                 instance_table);
          }};
}

}  // namespace

std::string instance_table(const ApiJson& answer) {
  std::string text =
      table_of(with_short_cells(answer["instances"]),
               {"id", "node", "state", "restarts", "age", "image", "container", "ports", "why"});
  if (!answer["leaving"].empty()) {
    text +=
        "\n"
        "containers that are stopping:\n" +
        table_of(with_rounded_waits(answer["leaving"]),
                 {"id", "node", "epoch", "serving", "safe_in", "why"});
  }
  if (const ApiJson volumes = answer.value("volumes", ApiJson::array()); !volumes.empty()) {
    text += "\nvolumes that stay on their node:\n" +
            table_of(volumes, {"instance", "path", "node", "state", "name"});
  }
  return text;
}

std::vector<CommandSpec> instance_commands() {
  return {instance_ls_command(), move_command()};
}

}  // namespace app
