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
  CO_TRY(ApiJson status, co_await call.client.get("/v1/cluster"));
  CO_TRY(const ApiJson nodes, co_await call.client.get("/v1/nodes"));
  CO_TRY(const ApiJson stacks, co_await call.client.get("/v1/stacks"));
  status["leader"] = nullptr;
  status["quorum"] = false;
  for (const ApiJson& node : json_field::list(nodes, "nodes")) {
    if (json_field::flag(node, "leader")) status["leader"] = json_field::text(node, "name");
    // Only the responding node has this field.
    if (json_field::flag(node, "quorum")) status["quorum"] = true;
  }
  std::string text = admin_table(status) + "\n";
  status["nodes"] = json_field::list(nodes, "nodes");
  status["warnings"] = json_field::list(nodes, "warnings");
  status["stacks"] = json_field::list(stacks, "stacks");
  text += node_table(status);
  if (!status["stacks"].empty()) text += "\n" + stack_table(status);
  co_return call.show(status, text);
}

std::string event_lines(const ApiJson& response, bool is_json) {
  std::string lines;
  for (const ApiJson& event : json_field::list(response, "events")) {
    lines += is_json ? event.dump()
                     : printable_line(fmt::format("{}  {}  {}", json_field::text(event, "at"),
                                                  json_field::text(event, "what"),
                                                  json_field::text(event, "text")));
    lines += '\n';
  }
  return lines;
}

AdminTask show_events(AdminCall& call) {
  CO_TRY(const auto tail, call.flags.count("tail", 0, kMaxListedEvents));
  CO_TRY(const bool follows, call.flags.on("follow"));
  // Even with --tail 0, the newest event is needed as the position to follow from.
  std::string target = fmt::format("/v1/events?limit={}", std::max<std::uint64_t>(tail, 1));
  CO_TRY(ApiJson page, co_await call.client.get(target));
  std::uint64_t last = 0;
  for (bool is_shown = tail > 0;; is_shown = true) {
    const auto printed = print(is_shown ? event_lines(page, call.json) : std::string());
    if (!printed || !follows) co_return finish(call.command, printed);
    const ApiJson events = json_field::list(page, "events");
    if (!events.empty()) last = json_field::number(events.back(), "index");
    co_await pause_for(kEventPollInterval);
    target = fmt::format("/v1/events?after={}&limit={}", last, kMaxListedEvents);
    const auto next = co_await call.client.get(target);
    if (!next && next.error().status / 100 == 4) co_return tl::unexpected(next.error());
    if (!next) call.progress(next.error().context + "; retrying");
    page = next.value_or(ApiJson());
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
  CO_TRY(const ApiJson stack, co_await call.client.get(target));
  const ApiJson services = json_field::list(stack, "services");
  const auto is_named = [&](const ApiJson& service) {
    return json_field::text(service, "name") == id.substr(dot + 1);
  };
  if (std::none_of(services.begin(), services.end(), is_named)) {
    co_return core::fail(core::Errc::not_found,
                         fmt::format("there is no service '{}'; see `clouduler service ls`", id));
  }
  const InstanceFilter is_selected = instances_of_service(id);
  ApiJson selected;
  const auto select = [&](const char* list, const char* key) {
    selected[list] = ApiJson::array();
    for (const ApiJson& row : json_field::list(stack, list)) {
      if (is_selected(json_field::text(row, key))) selected[list].push_back(row);
    }
  };
  select("instances", "id");
  select("leaving", "id");
  select("volumes", "instance");
  co_return call.show(selected, instance_table);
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
