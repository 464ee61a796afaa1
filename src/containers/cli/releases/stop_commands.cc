#include <fmt/format.h>

#include <utility>
#include <vector>

#include "base/cli/client/client_flags.h"
#include "containers/cli/commands.h"
#include "containers/cli/releases/release_wait.h"
#include "containers/cli/releases/volume_choices.h"
#include "containers/model/api/operations.h"

namespace app {
namespace {

/// `Change` is the part that a stop and a start of a stack, or of a service, both return.
template <class Change>
AdminTask set_stopped(AdminCall& call, bool stops) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const auto deadline = options.deadline();
  const std::string& name = call.arguments.at(0);
  const bool is_stack = std::is_same_v<Change, api::StackStateChange>;
  const std::string target = fmt::format("/v1/{}/{}/{}", is_stack ? "stacks" : "services",
                                         escaped(name), stops ? "stop" : "start");
  const auto choices = stops ? api::VolumeChoices() : volume_choices(call.flags);
  CO_TRY(const auto response, co_await call.client.post<Change>(target, choices));
  print_release_warnings(response.warnings);
  if (!stops) {
    CO_TRY(const auto outcomes, core::read_response<api::VolumeOutcomes>(response.json));
    print_volume_changes(outcomes);
  }
  if (!options.waits)
    co_return call.show(response, name + (stops ? " is stopping\n" : " is starting\n"));

  InstanceWait wait = wait_for_change(name, response.since, deadline);
  if (stops) {
    CO_TRY_VOID(co_await await_stopped(call.client, std::move(wait)));
  } else {
    wait.version = response.since;
    CO_TRY_VOID(co_await await_up(call.client, std::move(wait)));
  }
  co_return call.show(response, name + (stops ? " is stopped\n" : " is up\n"));
}

template <class Change, bool Stops>
AdminTask run_set_stopped(AdminCall& call) {
  return set_stopped<Change>(call, Stops);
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
       .run = calls(kContainerApi, run_set_stopped<api::StackStateChange, true>),
       .details = "The stack stays stopped through deploys, until `clouduler stack start`."},
      {.path = "stack start",
       .summary = "Start all stopped services of a stack",
       .arguments = {"NAME"},
       .flags = with_volume_choices(release_flags()),
       .examples = "  # Start the stack named shop\n"
                   "  clouduler stack start shop\n"
                   "  # Start it although the data of one volume is lost\n"
                   "  clouduler stack start shop --new-volume shop_cache\n",
       .run = calls(kContainerApi, run_set_stopped<api::StackStateChange, false>)},
      {.path = "service stop",
       .summary = "Stop a service's containers, and keep its volumes and replica count",
       .arguments = {"STACK.SERVICE"},
       .flags = stop_flags(),
       .examples = "  # Stop the service db of the stack shop\n"
                   "  clouduler service stop shop.db\n",
       .run = calls(kContainerApi, run_set_stopped<api::ServiceStateChange, true>),
       .details = "The service stays stopped through deploys, until it or its stack is started."},
      {.path = "service start",
       .summary = "Start a stopped service",
       .arguments = {"STACK.SERVICE"},
       .flags = with_volume_choices(release_flags()),
       .examples = "  # Start the service db of the stack shop\n"
                   "  clouduler service start shop.db\n",
       .run = calls(kContainerApi, run_set_stopped<api::ServiceStateChange, false>)}};
}

}  // namespace app
