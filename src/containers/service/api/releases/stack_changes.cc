#include "containers/service/api/releases/stack_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "containers/model/apply/check_stack.h"
#include "containers/model/placement/homes.h"
#include "containers/model/release/deploy_forecast.h"
#include "containers/model/release/scale.h"
#include "containers/model/release/versions.h"
#include "containers/model/secret/environment.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/model/uploads/upload_refs.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/deploy/deployed_owners.h"
#include "containers/service/api/deploy/volume_planning.h"
#include "containers/service/api/deploy_request.h"
#include "containers/service/api/releases/image_pins.h"
#include "containers/service/api/releases/image_pulls.h"
#include "containers/service/api/releases/release_json.h"
#include "containers/service/api/releases/release_requests.h"
#include "containers/service/api/releases/stack_survival.h"
#include "containers/service/modules/network/network_module.h"
#include "containers/service/uploads/inline_uploads.h"

namespace drivers {
namespace {

using container::DeployStack;
using container::Words;

constexpr int kMaxPlanAttempts = 5;  // Concurrent changes of the stack make one fail.
// Below the request timeouts of the web UI and of earlier clients.
constexpr core::Time kDefaultPullWait = std::chrono::seconds(40);

/// `new`, `changed` or `none`. `requested` has its images resolved.
const char* definition_change(const container::State& state, const DeployStack& requested,
                              const container::SecretBox& secrets) {
  const DeployStack command = with_upload_refs(requested.name, requested, secrets);
  const auto found = state.stacks.find(command.name);
  if (found == state.stacks.end()) return "new";
  const container::StackRow row = with_upload_refs(command.name, found->second, secrets);
  // The specs show whether a scaled service differs.
  std::optional<container::StackInputs> inputs = row.inputs;
  if (inputs && command.inputs) inputs->replicas = command.inputs->replicas;
  const bool is_same =
      row.spec == command.spec && row.source == command.source && inputs == command.inputs;
  return is_same ? "none" : "changed";
}

void encrypt_environments(const ApiCall& call, DeployStack& command) {
  const container::StatePtr view = call.service.view();
  if (!view->cluster.supports(container::feature::kSealedEnvironments)) return;
  const auto before = view->stacks.find(command.name);
  seal_environments(call.options.secrets, before == view->stacks.end() ? nullptr : &before->second,
                    command);
}

void compare_with_scale(const container::State& state, const container::SecretBox& secrets,
                        DeployRequest& draft) {
  const auto row = state.stacks.find(draft.command.name);
  if (row == state.stacks.end()) return;
  if (draft.command.inputs && row->second.inputs && !row->second.inputs->replicas.empty()) {
    DeployStack command = with_upload_refs(row->first, draft.command, secrets);
    keep_matching_scale(with_upload_refs(row->first, row->second, secrets), command);
    draft.command.inputs->replicas = command.inputs->replicas;
  }
  const Words resets = scale_reset_warnings(row->first, row->second, draft.command.spec);
  draft.warnings.insert(draft.warnings.end(), resets.begin(), resets.end());
}

/// Decides which data the stack's containers get, and points their mounts at it. A preview
/// has the outcomes in `draft` even if it is refused.
ports::Task<core::Result<void>> settle_volumes(const ApiCall& call, DeployRequest& draft,
                                               bool is_preview = false) {
  DeployStack& command = draft.command;
  container::VolumeRequest request{command.name, command.spec, draft.volume_folder};
  request.is_preview = is_preview;
  request.is_rollback = command.cause.kind == container::DeployCause::Kind::rollback;
  request.default_paths = draft.default_paths;
  request.sent_sources = sent_bind_sources(call.body);
  CO_TRY(request.choices, read_volume_choices(call.body));
  CO_TRY(command.stops, flag_in(call.body, "stopped", false));
  const container::StatePtr view = call.service.view();
  const auto row = view->stacks.find(command.name);
  const bool is_new = row == view->stacks.end();
  const bool is_stopped = command.stops || (!is_new && row->second.is_stopped);
  const Words& stopped = is_new ? command.stopped_services : row->second.stopped;
  for (const auto& [name, service] : command.spec.services) {
    if (is_stopped || std::ranges::count(stopped, name) > 0) request.stopped.insert(name);
  }
  CO_TRY(container::VolumePlan plan, co_await plan_stack_volumes(call, std::move(request)));
  command.spec = std::move(plan.spec);
  command.volumes = plan.changes;
  command.followed = plan.followed;
  command.homes = plan.homes;
  command.stops = command.stops || plan.stops;
  draft.warnings.insert(draft.warnings.end(), plan.warnings.begin(), plan.warnings.end());
  draft.volumes = volume_plan_json(plan);
  draft.volumes["stopped"] = is_stopped || plan.stops;
  if (!plan.refusal.empty()) co_return core::fail(core::Errc::conflict, plan.refusal);
  co_return core::Result<void>();
}

struct DeployPlan {
  DeployRequest draft;
  core::Result<void> settled;  // The reason why the volumes refuse the deploy.
};

/// Makes all decisions of a deploy, and changes nothing. A dry run shows the result, and a deploy
/// proposes it. The services `skipped` are assumed to keep their images.
ports::Task<DeployPlan> plan_deploy(const ApiCall& call, DeployRequest requested, bool is_preview,
                                    Words skipped) {
  DeployPlan plan;
  plan.draft = co_await resolve_images(call.service, std::move(requested), std::move(skipped));
  plan.settled = co_await settle_volumes(call, plan.draft, is_preview);
  const container::StatePtr view = call.service.view();
  const auto compare = [&] { compare_with_scale(*view, call.options.secrets, plan.draft); };
  co_await call.compute(compare);
  co_return plan;
}

/// The services that a client should build if it can, as docker compose does after a failed pull.
Words unresolved_services(const container::StackSpec& spec) {
  Words names;
  for (const auto& [name, service] : spec.services) {
    if (spec.has_compose_defaults && !spec.is_swarm && !is_pinned_image(service))
      names.push_back(name);
  }
  return names;
}

/// The images that the services keep from earlier deploys, unless the client sends others.
container::Texts kept_image_ids(const container::StackSpec& spec) {
  container::Texts ids;
  for (const auto& [name, service] : spec.services) {
    if (spec.has_compose_defaults && !spec.is_swarm && !service.image_id.empty())
      ids[name] = service.image_id;
  }
  return ids;
}

/// The effect of pull_and_propose() on `draft`, as the `services` and `survival` of a dry run. It
/// pulls nothing, so only a missing image with `pull_policy: never` is an error.
ApiTask preview_services(const ApiCall& call, DeployRequest& draft, Words unbuilt) {
  const container::StatePtr view = call.service.view();
  const auto forecast = [&] { return forecast_deploy(*view, draft.command, call.options.secrets); };
  CO_TRY(const auto forecasts, co_await call.compute(forecast));
  CO_TRY(const bool is_forced, flag_in(call.body, "force", false));
  CO_TRY(auto settled, co_await settle_deploy(call, view, draft.command, is_forced));
  container::StackSpec local = draft.command.spec;
  std::erase_if(local.services, [&unbuilt](const auto& one) {
    return image_request(one.second).mode != container::PullMode::never ||
           std::ranges::count(unbuilt, one.first) > 0;
  });
  auto checking =
      pull_images(call.service, call.timers, images_needed(*view, draft.command.name, local),
                  call.timers.now() + kDefaultPullWait);
  CO_TRY(const PullOutcome checked, co_await std::move(checking));
  draft.warnings.insert(draft.warnings.end(), checked.warnings.begin(), checked.warnings.end());
  ApiJson survival = co_await survival_json(call, std::move(settled), draft.command.name, unbuilt);
  co_return ApiJson{{"services", forecast_json(forecasts, unbuilt)},
                    {"survival", std::move(survival)}};
}

/// The reason why a deploy would fail is in the response's `refusal`, because `restore` compares
/// stacks before their external secrets and networks exist.
ApiTask preview_deploy(const ApiCall& call, DeployRequest requested) {
  CO_TRY(const DryRunOptions options, read_dry_run_options(call.body));
  Words skipped = options.unbuilt;
  if (!options.resolves_images) {
    for (const auto& [name, service] : requested.command.spec.services) skipped.push_back(name);
  }
  DeployPlan plan = co_await plan_deploy(call, std::move(requested), true, std::move(skipped));
  if (!plan.settled && plan.settled.error().code != core::Errc::conflict) {
    co_return tl::unexpected(plan.settled.error());
  }
  DeployRequest& draft = plan.draft;
  const container::StatePtr view = call.service.view();
  const auto compare = [&] {
    return definition_change(*view, draft.command, call.options.secrets);
  };
  const char* change = co_await call.compute(compare);
  ApiJson response{{"name", draft.command.name},
                   {"change", change},
                   {"warnings", draft.warnings},
                   {"unresolved", unresolved_services(draft.command.spec)},
                   {"image_ids", kept_image_ids(draft.command.spec)}};
  response.update(draft.volumes);
  if (!plan.settled) {
    response["refusal"] = plan.settled.error().context;
    co_return response;
  }
  const auto services = co_await preview_services(call, draft, options.unbuilt);
  NetworkModule* network = call.options.modules.network;
  if (network != nullptr && options.resolves_images) {
    const Words taken =
        co_await network->find_host_conflicts(draft.command.name, draft.command.spec);
    draft.warnings.insert(draft.warnings.end(), taken.begin(), taken.end());
  }
  response["warnings"] = draft.warnings;
  if (services) {
    response.update(*services);
  } else {
    response["refusal"] = services.error().context;
  }
  co_return response;
}

/// Withdraws the stack's instances that have failed, cannot be started or are servers that have
/// exited, so that the leader places them again. None of them has a running container.
ports::Task<core::Result<void>> retry_failed(const ApiCall& call, std::string stack) {
  const container::StatePtr view = call.service.view();
  for (const auto& [key, row] : view->instances) {
    if (key.stack != stack || !is_retried_by_deploy(*view, key, row)) continue;
    const container::WithdrawInstance command{.lead = call.service.view()->lead.index,
                                              .instance = key,
                                              .epoch = row.epoch,
                                              .at_ms = call.timers.wall_now(),
                                              .runs_again = is_exited_server(*view, key, row)};
    const auto outcome = co_await call.service.propose(command);
    // A refusal under the same leader means that the instance has been replaced or removed.
    if (outcome && (outcome->holds() || call.service.view()->lead.index == command.lead)) continue;
    co_return core::fail(
        core::Errc::unknown,
        fmt::format("stack {} is deployed, but the failed instance {} was not started again ({}): "
                    "repeat the deploy",
                    stack, text_of(command.instance),
                    outcome ? std::string("the leader changed") : outcome.error().context));
  }
  co_return core::Result<void>();
}

/// Pulls new images before the stack changes. If a pull takes longer than `pull_wait`, nothing
/// changes and the response lists it in `pulling`. Without `pull_wait` the deploy proceeds after a
/// default time, with a warning.
ApiTask pull_and_propose(const ApiCall& call, DeployRequest draft,
                         std::optional<core::Time> pull_wait) {
  const std::string name = draft.command.name;
  Words& warnings = draft.warnings;
  CO_TRY(const bool is_forced, flag_in(call.body, "force", false));
  if (const auto view = call.service.view(); !is_forced && view->stacks.contains(name)) {
    const auto settled = co_await settle_deploy(call, view, draft.command, false);
    if (!settled) co_return tl::unexpected(settled.error());
  }
  auto pulling = pull_images(call.service, call.timers,
                             images_needed(*call.service.view(), name, draft.command.spec),
                             call.timers.now() + pull_wait.value_or(kDefaultPullWait));
  CO_TRY(const PullOutcome pulls, co_await std::move(pulling));
  warnings.insert(warnings.end(), pulls.warnings.begin(), pulls.warnings.end());
  ApiJson pending = ApiJson::array();
  for (const PullOutcome::Pending& pull : pulls.pending) {
    pending.push_back(ApiJson{{"image", pull.image}, {"node", pull.node}});
    if (pull_wait) continue;
    warnings.push_back(fmt::format(
        "warning: node {} is still pulling image {}, and replaced containers are down until it has "
        "finished; `clouduler stack deploy` waits for the pull first",
        pull.node, pull.image));
  }
  if (pull_wait && !pending.empty()) {
    co_return ApiJson{{"name", name}, {"pulling", pending}, {"warnings", warnings}};
  }
  draft.command.at_ms = call.timers.wall_now();
  CO_TRY(const std::uint64_t version,
         co_await call.propose(std::move(draft.command), "stack " + name));
  CO_TRY_VOID(co_await retry_failed(call, name));
  ApiJson response{{"name", name}, {"version", version}, {"warnings", warnings}};
  response["applied_index"] = core::raw(call.service.view()->applied);
  response.update(draft.volumes);
  const auto survival = co_await deployed_survival_json(call, name);
  if (survival) response["survival"] = *survival;
  co_return response;
}

/// Waits a few seconds for the node's first registration. Before that, the view lacks the network
/// settings of a new cluster, and the facts by which a deploy chooses the stack's network.
ports::Task<void> await_registration(const ApiCall& call) {
  constexpr int kMaxChecks = 100;
  constexpr core::Time kCheckPause = std::chrono::milliseconds(50);
  for (int checks = 0; checks < kMaxChecks; ++checks) {
    const container::StatePtr view = call.service.view();
    const auto self = view->nodes.find(call.service.status().self);
    if (self != view->nodes.end() && self->second.epoch != core::Epoch{}) break;
    co_await call.timers.sleep_until(call.timers.now() + kCheckPause);
  }
}

/// The node's view, in which the stack's files are inline if the request keeps them.
ports::Task<core::Result<container::StatePtr>> view_for_deploy(const ApiCall& call) {
  const container::StatePtr view = call.service.view();
  const auto name = text_in(call.body, "name");
  const auto row = view->stacks.find(name && *name ? **name : call.name);
  const bool keeps = call.body.value("keep_inputs", ApiJson()) == true;
  if (!keeps || row == view->stacks.end() || !row->second.inputs) co_return view;
  const ReadUpload read = std::bind_front(&ContainerService::read_upload, &call.service);
  auto whole = std::make_shared<container::State>(*view);
  CO_TRY(auto inputs, co_await inline_inputs(row->first, *row->second.inputs, read,
                                             call.options.secrets, call.options.worker));
  whole->stacks.at(row->first).inputs = std::move(inputs);
  co_return whole;
}

ApiTask run_deploy(ApiCall& call, bool is_dry) {
  co_await await_registration(call);
  CO_TRY(const container::StatePtr base, co_await view_for_deploy(call));
  CO_TRY(const Words owners, co_await keep_deployed_owners(call));
  const auto parse = [&] {
    return read_deploy_request(*base, call.name, call.body, call.options.secrets,
                               &call.diagnostics);
  };
  CO_TRY(DeployRequest requested, co_await call.compute(parse));
  requested.warnings.insert(requested.warnings.end(), owners.begin(), owners.end());
  CO_TRY(const auto pull_wait, pull_wait_in(call.body));
  encrypt_environments(call, requested.command);
  if (is_dry) co_return co_await preview_deploy(call, std::move(requested));
  if (call.body.contains("saved_volumes")) {
    co_return core::fail(core::Errc::invalid, "'saved_volumes' is valid only in a dry run");
  }
  for (int attempt = 1;; ++attempt) {
    DeployPlan plan = co_await plan_deploy(call, requested, false, Words());
    CO_TRY_VOID(plan.settled);
    DeployRequest& draft = plan.draft;
    // A verdict has no reason, so the reason for a refusal is found here.
    CO_TRY_VOID(check(*call.service.view(), draft.command.name, draft.command.spec));
    const container::VolumeChanges planned = draft.command.volumes;
    auto response = co_await pull_and_propose(call, std::move(draft), pull_wait);
    // Nodes report their volumes at any time, which outdates the plan.
    const bool is_outdated = !response && response.error().code == core::Errc::conflict &&
                             !is_current(call.service.view()->volumes, planned);
    if (!is_outdated || attempt == kMaxPlanAttempts) co_return response;
  }
}

ApiTask propose_scale(const ApiCall& call, ServiceAddress id, std::uint32_t replicas, bool is_dry) {
  CO_TRY_VOID(
      call.service.view()->cluster.require(container::feature::kOperations.named("scaling")));
  for (int attempt = 1;; ++attempt) {
    CO_TRY(container::ScalePlan plan,
           plan_scale(*call.service.view(), id.stack, id.service, replicas));
    ApiJson response{{"id", id.stack + "." + id.service},
                     {"version", core::raw(plan.command.base)},
                     {"replicas", replicas},
                     {"warnings", plan.warnings}};
    if (is_dry) co_return response;
    plan.command.at_ms = call.timers.wall_now();
    CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(std::move(plan.command)));
    if (outcome.holds()) {
      response["version"] = outcome.value;
      co_return response;
    }
    if (outcome.verdict != cmdlog::Verdict::changed_since || attempt == kMaxPlanAttempts) {
      co_return tl::unexpected(refusal(outcome.verdict, "stack " + id.stack));
    }
  }
}

ApiTask propose_rollback(const ApiCall& call, RollbackRequest request, bool is_dry) {
  const container::StatePtr view = call.service.view();
  CO_TRY_VOID(view->cluster.require(container::feature::kOperations.named("a rollback")));
  DeployRequest draft;
  CO_TRY(draft.command, plan_rollback(*view, request.stack, request.version));
  const core::Index restores = draft.command.cause.restores;
  if (restores != draft.command.base) encrypt_environments(call, draft.command);
  draft.warnings = rollback_warnings(view->stacks.at(request.stack), draft.command);
  const Words homes = home_warnings(*view, request.stack, draft.command.spec);
  draft.warnings.insert(draft.warnings.end(), homes.begin(), homes.end());
  const Words lost = lost_image_warnings(view->stacks.at(request.stack).spec, draft.command.spec);
  draft.warnings.insert(draft.warnings.end(), lost.begin(), lost.end());
  CO_TRY_VOID(co_await settle_volumes(call, draft, is_dry));
  CO_TRY_VOID(check(*call.service.view(), request.stack, draft.command.spec));
  if (is_dry) {
    CO_TRY(const ApiJson services, co_await preview_services(call, draft, Words()));
    ApiJson preview{
        {"name", request.stack}, {"restores", core::raw(restores)}, {"warnings", draft.warnings}};
    preview.update(services);
    preview.update(draft.volumes);
    co_return preview;
  }
  CO_TRY(ApiJson response, co_await pull_and_propose(call, std::move(draft), request.pull_wait));
  response["restores"] = core::raw(restores);
  co_return response;
}

}  // namespace

core::Result<ApiTask> deploy_stack(ApiCall& call) {
  TRY(const bool is_dry, call.parse_change());
  return run_deploy(call, is_dry);
}

core::Result<ApiTask> scale_service(ApiCall& call) {
  TRY(const bool is_dry, call.parse_change());
  TRY(ServiceAddress id, read_service_id(call.name));
  TRY(const std::uint32_t replicas, read_scale_request(call.body));
  return propose_scale(call, std::move(id), replicas, is_dry);
}

core::Result<ApiTask> roll_back_stack(ApiCall& call) {
  TRY(const bool is_dry, call.parse_change());
  TRY(RollbackRequest request, read_rollback_request(call.name, call.body));
  return propose_rollback(call, std::move(request), is_dry);
}

ApiTask restart_service(ApiCall& call) {
  CO_TRY(const ServiceAddress id, read_service_id(call.name));
  if (!call.body.empty()) {
    co_return core::fail(core::Errc::invalid, "the body of a restart must be {}");
  }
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
  Words warnings;
  if (!service->is_global && service->replicas == 0) {
    warnings.push_back(fmt::format("warning: {} has no replicas, so nothing restarts", name));
  }
  const container::RestartService command{
      .stack = id.stack, .service = id.service, .at_ms = call.timers.wall_now()};
  CO_TRY(const std::uint64_t since, co_await call.propose(command, "service " + name));
  co_return ApiJson{{"id", name},
                    {"version", core::raw(view->stacks.at(id.stack).version)},
                    {"since", since},
                    {"warnings", warnings}};
}

}  // namespace drivers
