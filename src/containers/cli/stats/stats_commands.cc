#include "containers/cli/commands.h"
#include "containers/cli/stats/stats_tables.h"

namespace app {
namespace {

CommandSpec stack_stats_command() {
  return {.path = "stack stats",
          .summary = "Show the CPU use, memory use and restarts of a stack's instances",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # Show the resource use of each instance\n"
              "  clouduler stack stats shop\n",
          .run = shows_member(kContainerApi, "/v1/stacks", stack_stats_table, "/stats"),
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
          .run = shows(kContainerApi, "/v1/stats", node_stats_table),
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
          .run = shows_member(kContainerApi, "/v1/instances", health_text, "/health")};
}

}  // namespace

std::vector<CommandSpec> stats_commands() {
  return {stack_stats_command(), node_stats_command(), instance_health_command()};
}

}  // namespace app
