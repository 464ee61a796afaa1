#include "containers/cli/commands.h"
#include "containers/cli/stats/stats_tables.h"

namespace app {
namespace {

/// Requests `ROUTE/NAME/LEAF` for the command's argument.
int show_named_stats(const Invocation& invocation, const std::string& route,
                     const std::string& leaf, std::string (*as_text)(const ApiJson&)) {
  const std::string& name = invocation.arguments.at(0);
  if (name.empty()) return complain(invocation.command, "the name must not be empty", kUsage);
  return show_response(invocation, kContainerApi,
                       {.target = route + "/" + escaped(name) + "/" + leaf}, as_text);
}

CommandSpec stack_stats_command() {
  return {.path = "stack stats",
          .summary = "Show the CPU use, memory use and restarts of a stack's instances",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # Show the resource use of each instance\n"
              "  clouduler stack stats shop\n",
          .run =
              [](const Invocation& invocation) {
                return show_named_stats(invocation, "/v1/stacks", "stats", stack_stats_table);
              },
          .details = "A CPU use of 100% is one core. The measurement takes a second or two."};
}

CommandSpec node_stats_command() {
  return {.path = "node stats",
          .summary = "Show the total CPU use, memory use and restarts of each node's containers",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # Compare the load of the nodes\n"
              "  clouduler node stats\n",
          .run = shows(kContainerApi, {.target = "/v1/stats"}, node_stats_table),
          .details = "A CPU use of 100% is one core. Only the cluster's containers are counted."};
}

CommandSpec instance_health_command() {
  return {.path = "instance health",
          .summary = "Show an instance's health status and the output of its last health checks",
          .arguments = {"ID"},
          .flags = api_flags(),
          .examples =
              "  # Find out why an instance is unhealthy\n"
              "  clouduler instance health shop.web.1\n",
          .run = [](const Invocation& invocation) {
            return show_named_stats(invocation, "/v1/instances", "health", health_text);
          }};
}

}  // namespace

std::vector<CommandSpec> stats_commands() {
  return {stack_stats_command(), node_stats_command(), instance_health_command()};
}

}  // namespace app
