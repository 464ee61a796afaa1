#include "containers/service/api/releases/stack_operations.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/apply/check_stack.h"
#include "containers/model/https/proxy_stack.h"
#include "containers/model/release/scale.h"
#include "containers/model/release/versions.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/api/deploy/volume_planning.h"
#include "containers/service/api/names.h"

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

/// Returns an index of the command log that includes the change.
ports::Task<core::Result<std::uint64_t>> propose_stopped(const ApiCall& call,
                                                         container::SetStopped command) {
  command.at_ms = call.timers.wall_now();
  std::string subject = (command.service.empty() ? "stack " : "service ") + call.name;
  CO_TRY_VOID(co_await call.propose(std::move(command), std::move(subject)));
  co_return core::raw(call.service.view()->applied);
}

ports::Task<core::Result<std::uint64_t>> stop_target(const ApiCall& call, ServiceAddress target) {
  CO_TRY_VOID(find_stoppable(*call.service.view(), target));
  CO_TRY_VOID(check_not_proxy(*call.service.view(), target.stack));
  container::SetStopped command{.stack = target.stack, .service = target.service};
  co_return co_await propose_stopped(call, std::move(command));
}

/// `Started` is the response for a stack or for a service.
template <class Started>
ports::Task<core::Result<Started>> start_target(const ApiCall& call, ServiceAddress target,
                                                api::VolumeChoices choices) {
  const container::StatePtr view = call.service.view();
  CO_TRY(const container::StackRow* row, find_stoppable(*view, target));
  CO_TRY_VOID(check_start(*view, target.stack, target.service));
  container::VolumeRequest request{.stack = target.stack, .spec = row->spec};
  for (const auto& [name, service] : row->spec.services) {
    const bool starts = target.service.empty() || name == target.service;
    if (!starts && is_stopped(*row, name)) request.stopped.insert(name);
  }
  const api::Deploy asked{.compose = "", .choices = std::move(choices)};
  CO_TRY(const container::VolumePlan plan,
         co_await plan_stack_volumes(call, asked, std::move(request)));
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
  CO_TRY(const std::uint64_t since, co_await propose_stopped(call, std::move(command)));
  co_return Started{.outcomes = outcomes_of(plan), .change = {{plan.warnings, call.name, since}}};
}

}  // namespace

core::Result<ServiceAddress> read_service_id(const std::string& id) {
  const std::size_t dot = id.find('.');
  if (dot == std::string::npos || dot == 0 || dot + 1 == id.size()) {
    return core::fail(core::Errc::invalid,
                      fmt::format("invalid service '{}': use STACK.SERVICE, such as shop.web", id));
  }
  return ServiceAddress{.stack = id.substr(0, dot), .service = id.substr(dot + 1)};
}

ports::Task<core::Result<api::StackRemoved>> remove_stack(ApiCall& call) {
  if (!call.service.view()->stacks.contains(call.name)) co_return no_such("stack", call.name);
  CO_TRY_VOID(check_not_proxy(*call.service.view(), call.name));
  const container::RemoveStack command{.name = call.name, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(command, "stack " + call.name));
  const container::StatePtr view = call.service.view();
  api::StackRemoved response{.removed = call.name};
  for (const auto& [run, row] : view->leaving) {
    if (run.instance.stack != call.name) continue;
    response.stopping += 1;
    const container::NodeRow& node = *find_node(*view, row.node);
    if (node.is_reachable && node.facts.has_engine) continue;
    response.warnings.push_back(
        fmt::format("{} may still be running: node {} or its Docker is unreachable",
                    text_of(run.instance), node.name));
  }
  co_return response;
}

ports::Task<core::Result<api::ServiceRestarted>> restart_service(ApiCall& call,
                                                                 http::NoFields /*request*/) {
  CO_TRY(const ServiceAddress id, read_service_id(call.name));
  const container::StatePtr view = call.service.view();
  CO_TRY_VOID(view->cluster.require(container::feature::kOperations.named("a restart")));
  CO_TRY(const container::ServiceSpec* service,
         find_changeable_service(*view, id.stack, id.service));
  const std::string name = id.stack + "." + id.service;
  if (is_stopped(view->stacks.at(id.stack), id.service)) {
    co_return core::fail(
        core::Errc::conflict,
        fmt::format("service {0} is stopped; run `clouduler service start {0}`", name));
  }
  api::Strings warnings;
  if (!service->is_global && service->replicas == 0) {
    warnings.push_back(fmt::format("warning: {} has no replicas, so nothing restarts", name));
  }
  const container::RestartService command{
      .stack = id.stack, .service = id.service, .at_ms = call.timers.wall_now()};
  CO_TRY(const std::uint64_t since, co_await call.propose(command, "service " + name));
  co_return api::ServiceRestarted{.id = name,
                                  .version = core::raw(view->stacks.at(id.stack).version),
                                  .since = since,
                                  .warnings = warnings};
}

ports::Task<core::Result<api::StackStateChange>> stop_stack(ApiCall& call,
                                                            http::NoFields /*request*/) {
  ServiceAddress target{.stack = call.name, .service = ""};
  CO_TRY(const std::uint64_t since, co_await stop_target(call, std::move(target)));
  co_return api::StackStateChange{.warnings = {}, .name = call.name, .since = since};
}

ports::Task<core::Result<api::StackStarted>> start_stack(ApiCall& call,
                                                         api::VolumeChoices choices) {
  return start_target<api::StackStarted>(call, {.stack = call.name, .service = ""},
                                         std::move(choices));
}

ports::Task<core::Result<api::ServiceStateChange>> stop_service(ApiCall& call,
                                                                http::NoFields /*request*/) {
  CO_TRY(ServiceAddress target, read_service_id(call.name));
  CO_TRY(const std::uint64_t since, co_await stop_target(call, std::move(target)));
  co_return api::ServiceStateChange{.warnings = {}, .id = call.name, .since = since};
}

ports::Task<core::Result<api::ServiceStarted>> start_service(ApiCall& call,
                                                             api::VolumeChoices choices) {
  CO_TRY(ServiceAddress target, read_service_id(call.name));
  co_return co_await start_target<api::ServiceStarted>(call, std::move(target), std::move(choices));
}

}  // namespace drivers
