#include <fmt/format.h>

#include <utility>
#include <vector>

#include "base/cli/client/client_flags.h"
#include "containers/cli/commands.h"
#include "containers/cli/releases/deploy_ports.h"
#include "containers/cli/releases/release_wait.h"
#include "containers/cli/releases/volume_choices.h"

namespace app {
namespace {

enum class StopScope : std::uint8_t { stack, service };

AdminTask set_stopped(AdminCall& call, StopScope scope, bool stops) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const auto deadline = options.deadline();
  const std::string& name = call.arguments.at(0);
  const bool is_stack = scope == StopScope::stack;
  const std::string target = fmt::format("/v1/{}/{}/{}", is_stack ? "stacks" : "services",
                                         escaped(name), stops ? "stop" : "start");
  ApiJson body = stops ? ApiJson::object() : volume_choice_fields(call.flags);
  CO_TRY(const ApiJson response, co_await call.client.post(target, std::move(body)));
  print_release_warnings(response);
  print_volume_changes(response);
  if (!options.waits)
    co_return call.show(response, name + (stops ? " is stopping\n" : " is starting\n"));

  InstanceFilter is_selected = [](const std::string&) { return true; };
  if (!is_stack) is_selected = instances_of_service(name);
  InstanceWait wait = wait_for_change(name.substr(0, name.find('.')),
                                      json_field::number(response, "since"), is_selected, deadline);
  if (stops) {
    CO_TRY_VOID(co_await await_stopped(call.client, std::move(wait)));
  } else {
    wait.is_release = true;
    CO_TRY_VOID(co_await await_up(call.client, std::move(wait)));
    // Another stack or a program may have taken a port meanwhile.
    if (is_stack) {
      CO_TRY_VOID(co_await await_open_ports(call.client, name));
    } else {
      co_await print_taken_ports(call.client, name.substr(0, name.find('.')));
    }
  }
  co_return call.show(response, name + (stops ? " is stopped\n" : " is up\n"));
}

template <StopScope Scope, bool Stops>
AdminTask run_set_stopped(AdminCall& call) {
  return set_stopped(call, Scope, Stops);
}

std::vector<FlagSpec> stop_flags() {
  return api_flags(
      with_waiting(kWaitsUnlessDetached, "the containers have stopped",
                   {{"timeout", "DURATION", "5m", "Maximum time to wait for the containers"}}));
}

}  // namespace

std::vector<CommandSpec> stop_commands() {
  return {
      {.path = "stack stop",
       .summary = "Stop a stack's containers, and keep its volumes and replica counts",
       .arguments = {"NAME"},
       .flags = stop_flags(),
       .examples = "  # Stop the stack named shop\n"
                   "  clouduler stack stop shop\n",
       .run = calls(kContainerApi, run_set_stopped<StopScope::stack, true>),
       .details = "The stack stays stopped through deploys, until `clouduler stack start`."},
      {.path = "stack start",
       .summary = "Start all stopped services of a stack",
       .arguments = {"NAME"},
       .flags = with_volume_choices(release_flags()),
       .examples = "  # Start the stack named shop\n"
                   "  clouduler stack start shop\n"
                   "  # Start it although the data of one volume is lost\n"
                   "  clouduler stack start shop --new-volume shop_cache\n",
       .run = calls(kContainerApi, run_set_stopped<StopScope::stack, false>)},
      {.path = "service stop",
       .summary = "Stop a service's containers, and keep its volumes and replica count",
       .arguments = {"STACK.SERVICE"},
       .flags = stop_flags(),
       .examples = "  # Stop the service db of the stack shop\n"
                   "  clouduler service stop shop.db\n",
       .run = calls(kContainerApi, run_set_stopped<StopScope::service, true>),
       .details = "The service stays stopped through deploys, until it or its stack is started."},
      {.path = "service start",
       .summary = "Start a stopped service",
       .arguments = {"STACK.SERVICE"},
       .flags = with_volume_choices(release_flags()),
       .examples = "  # Start the service db of the stack shop\n"
                   "  clouduler service start shop.db\n",
       .run = calls(kContainerApi, run_set_stopped<StopScope::service, false>)}};
}

}  // namespace app
