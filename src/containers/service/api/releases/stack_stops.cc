#include "containers/service/api/releases/stack_stops.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/apply/check_stack.h"
#include "containers/model/release/scale.h"
#include "containers/model/release/versions.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/deploy/volume_planning.h"
#include "containers/service/api/releases/release_requests.h"

namespace drivers {
namespace {

/// The target's `service` is empty for a whole stack.
core::Result<const container::StackRow*> find_stoppable(const container::State& state,
                                                        const ServiceAddress& target) {
  TRY_VOID(state.cluster.require(container::feature::kVolumeRows.named("stopping and starting")));
  if (!target.service.empty())
    TRY_VOID(find_changeable_service(state, target.stack, target.service));
  return find_changeable_stack(state, target.stack);
}

ApiTask propose_stopped(const ApiCall& call, container::SetStopped command, ApiJson response) {
  const bool is_whole = command.service.empty();
  command.at_ms = call.timers.wall_now();
  std::string subject = (is_whole ? "stack " : "service ") + call.name;
  CO_TRY_VOID(co_await call.propose(std::move(command), std::move(subject)));
  response[is_whole ? "name" : "id"] = call.name;
  response["since"] = core::raw(call.service.view()->applied);
  co_return response;
}

ApiTask stop_target(const ApiCall& call, ServiceAddress target) {
  CO_TRY_VOID(check_names(call.body, {}));
  CO_TRY_VOID(find_stoppable(*call.service.view(), target));
  container::SetStopped command{.stack = target.stack, .service = target.service};
  ApiJson response{{"warnings", ApiJson::array()}};
  co_return co_await propose_stopped(call, std::move(command), std::move(response));
}

ApiTask start_target(const ApiCall& call, ServiceAddress target) {
  CO_TRY_VOID(check_names(call.body, {"new_volumes", "adopt_volumes", "allow_foreign_writers"}));
  const container::StatePtr view = call.service.view();
  CO_TRY(const container::StackRow* row, find_stoppable(*view, target));
  CO_TRY_VOID(check_start(*view, target.stack, target.service));
  container::VolumeRequest request{.stack = target.stack, .spec = row->spec};
  CO_TRY(request.choices, read_volume_choices(call.body));
  for (const auto& [name, service] : row->spec.services) {
    const bool starts = target.service.empty() || name == target.service;
    if (!starts && is_stopped(*row, name)) request.stopped.insert(name);
  }
  CO_TRY(const container::VolumePlan plan, co_await plan_stack_volumes(call, std::move(request)));
  if (plan.needs_deploy) {
    co_return core::fail(core::Errc::conflict,
                         fmt::format("a new volume of stack {} needs another name, because a node "
                                     "has data under its name; pass the same options to `clouduler "
                                     "stack deploy`, and then start the stack",
                                     target.stack));
  }
  container::SetStopped command{.stack = target.stack,
                                .service = target.service,
                                .is_stopped = false,
                                .volumes = plan.changes,
                                .homes = plan.homes};
  ApiJson response = volume_plan_json(plan);
  response["warnings"] = plan.warnings;
  co_return co_await propose_stopped(call, std::move(command), std::move(response));
}

}  // namespace

ApiTask stop_stack(ApiCall& call) {
  return stop_target(call, {.stack = call.name, .service = ""});
}

ApiTask start_stack(ApiCall& call) {
  return start_target(call, {.stack = call.name, .service = ""});
}

ApiTask stop_service(ApiCall& call) {
  CO_TRY(ServiceAddress target, read_service_id(call.name));
  co_return co_await stop_target(call, std::move(target));
}

ApiTask start_service(ApiCall& call) {
  CO_TRY(ServiceAddress target, read_service_id(call.name));
  co_return co_await start_target(call, std::move(target));
}

}  // namespace drivers
