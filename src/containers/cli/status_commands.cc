#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/printable.h"
#include "containers/cli/commands.h"
#include "containers/cli/releases/release_wait.h"

namespace app {
namespace {

constexpr std::uint64_t kMaxListedEvents = 1'000;  // The cluster keeps no more.
constexpr std::chrono::milliseconds kEventPollInterval(500);

AdminTask show_cluster_status(AdminCall& call) {
  CO_TRY(const auto cluster, co_await call.client.get<api::Cluster>("/v1/cluster"));
  CO_TRY(const auto nodes, co_await call.client.get<api::NodeList>("/v1/nodes"));
  CO_TRY(const auto stacks, co_await call.client.get<api::StackList>("/v1/stacks"));
  ApiJson status = cluster.json;
  status["leader"] = nullptr;
  status["quorum"] = false;
  for (const api::Node& node : nodes.nodes) {
    if (node.leader) status["leader"] = node.name;
    if (node.quorum.value_or(false)) status["quorum"] = true;
  }
  std::string text = admin_table(status) + "\n" + node_table(nodes);
  status["nodes"] = nodes.json["nodes"];
  status["warnings"] = nodes.warnings;
  status["stacks"] = stacks.json["stacks"];
  if (!stacks.stacks.empty()) text += "\n" + stack_table(stacks);
  co_return call.show(status, text);
}

std::string event_lines(const Reply<api::EventList>& page, bool is_json) {
  std::string lines;
  for (std::size_t i = 0; i < page.events.size(); ++i) {
    const api::Event& event = page.events[i];
    lines += is_json ? page.json["events"][i].dump()
                     : printable_line(fmt::format("{}  {}  {}", event.at.value_or(""), event.what,
                                                  event.text));
    lines += '\n';
  }
  return lines;
}

AdminTask show_events(AdminCall& call) {
  CO_TRY(const auto tail, call.flags.count("tail", 0, kMaxListedEvents));
  CO_TRY(const bool follows, call.flags.on("follow"));
  // Even with --tail 0, the newest event is needed as the position to follow from.
  std::string target = fmt::format("/v1/events?limit={}", std::max<std::uint64_t>(tail, 1));
  CO_TRY(auto page, co_await call.client.get<api::EventList>(target));
  std::uint64_t last = 0;
  for (bool is_shown = tail > 0;; is_shown = true) {
    const auto printed = print(is_shown ? event_lines(page, call.json) : std::string());
    if (!printed || !follows) co_return finish(call.command, printed);
    if (!page.events.empty()) last = page.events.back().index;
    co_await pause_for(kEventPollInterval);
    target = fmt::format("/v1/events?after={}&limit={}", last, kMaxListedEvents);
    const auto next = co_await call.client.get<api::EventList>(target);
    if (!next && next.error().status / 100 == 4) co_return std::unexpected(next.error());
    if (!next) call.progress(next.error().context + "; retrying");
    page = next.value_or(Reply<api::EventList>());
  }
}

AdminTask show_service_instances(AdminCall& call) {
  const std::string& id = call.arguments.at(0);
  const std::size_t dot = id.find('.');
  if (dot == 0 || dot == std::string::npos) {
    co_return core::fail(core::Errc::invalid,
                         fmt::format("invalid service '{}': use STACK.SERVICE", id));
  }
  const std::string target = "/v1/stacks/" + escaped(id.substr(0, dot));
  CO_TRY(auto stack, co_await call.client.get<api::WholeStack>(target));
  if (std::ranges::count(stack.details.services, id.substr(dot + 1), &api::StackService::name) ==
      0) {
    co_return core::fail(core::Errc::not_found,
                         fmt::format("there is no service '{}'; see `clouduler service ls`", id));
  }
  const InstanceFilter is_selected = instances_of_service(id);
  select_instances(stack.details, is_selected);
  ApiJson rows;  // As the node has sent them, whatever its release.
  for (const auto& [list, key] :
       {std::pair("instances", "id"), {"leaving", "id"}, {"volumes", "instance"}}) {
    rows[list] = ApiJson::array();
    for (const ApiJson& row : stack.json[list]) {
      if (is_selected(row.value(key, ""))) rows[list].push_back(row);
    }
  }
  co_return call.show(rows, instance_table(stack.details.runs));
}

}  // namespace

std::vector<CommandSpec> status_commands() {
  return {
      {.path = "cluster status",
       .summary = "Show a container cluster's leader, quorum, nodes and stacks",
       .arguments = {},
       .flags = api_flags(),
       .examples = "  # Show the cluster as the local node sees it\n"
                   "  clouduler cluster status\n",
       .run = calls(kContainerApi, show_cluster_status),
       .details = "For a stream cluster, use `clouduler admin cluster`."},
      {.path = "events",
       .summary = "Print the recent events of a container cluster, oldest first",
       .arguments = {},
       // The variables of these names belong to the log commands.
       .flags = api_flags(
           {without_variable(
                {"tail", "N", "100", "Number of past events to print, up to 1000", false, 'n'}),
            without_variable({"follow", "", "",
                              "Keep printing new events, and retry if the node becomes unavailable",
                              false, 'f'})}),
       .examples = "  # Print the last 20 events, then follow new ones\n"
                   "  clouduler events --tail 20 -f\n",
       .run = calls(kContainerApi, show_events),
       .details = "With --json, each line is one JSON object."},
      {.path = "service ps",
       .summary = "List a service's instances with their node, state and any problem",
       .arguments = {"STACK.SERVICE"},
       .flags = api_flags(),
       .examples = "  # Show where the service web of the stack shop runs\n"
                   "  clouduler service ps shop.web\n",
       .run = calls(kContainerApi, show_service_instances)}};
}

}  // namespace app
