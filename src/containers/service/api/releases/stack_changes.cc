#include "containers/service/api/releases/stack_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/apply/check_stack.h"
#include "containers/model/https/proxy_stack.h"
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
#include "containers/service/api/releases/stack_operations.h"
#include "containers/service/api/releases/stack_survival.h"
#include "containers/service/modules/network/network_module.h"
#include "containers/service/uploads/inline_uploads.h"

namespace drivers {
namespace {

using container::DeployStack;
using container::Words;
using DeployTask = ports::Task<core::Result<api::DeployResult>>;

constexpr int kMaxPlanAttempts = 5;  // Concurrent changes of the stack make one fail.
// Below the request timeouts of the web UI and of earlier clients.
constexpr core::Time kDefaultPullWait = std::chrono::seconds(40);
constexpr std::uint64_t kMaxPullWaitMs = 600'000;
static_assert(std::is_same_v<decltype(api::Scale::replicas),
                             core::InRange<0, container::kMaxScaledReplicas, std::uint32_t>>);

core::Result<std::optional<core::Time>> parse_pull_wait(const std::optional<std::string>& text) {
  if (!text) return std::nullopt;
  const auto ms = core::parse_duration_ms(*text);
  if (ms && *ms <= kMaxPullWaitMs) return core::Time(std::chrono::milliseconds(*ms));
  return core::fail(core::Errc::invalid,
                    fmt::format("pull_wait '{}' must be a duration such as 30s, at most {}", *text,
                                core::duration_text(kMaxPullWaitMs)));
}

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
ports::Task<core::Result<void>> settle_volumes(const ApiCall& call, const api::Deploy& asked,
                                               DeployRequest& draft) {
  DeployStack& command = draft.command;
  container::VolumeRequest request{command.name, command.spec, draft.volume_folder};
  request.is_preview = asked.dry_run;
  request.is_rollback = command.cause.kind == container::DeployCause::Kind::rollback;
  request.default_paths = draft.default_paths;
  command.stops = asked.stopped;
  const container::StatePtr view = call.service.view();
  const auto row = view->stacks.find(command.name);
  const bool is_new = row == view->stacks.end();
  const bool is_stopped = command.stops || (!is_new && row->second.is_stopped);
  const Words& stopped = is_new ? command.stopped_services : row->second.stopped;
  for (const auto& [name, service] : command.spec.services) {
    if (is_stopped || std::ranges::count(stopped, name) > 0) request.stopped.insert(name);
  }
  CO_TRY(container::VolumePlan plan, co_await plan_stack_volumes(call, asked, std::move(request)));
  command.spec = std::move(plan.spec);
  command.volumes = plan.changes;
  command.followed = plan.followed;
  command.homes = plan.homes;
  command.stops = command.stops || plan.stops;
  draft.warnings.insert(draft.warnings.end(), plan.warnings.begin(), plan.warnings.end());
  draft.outcomes = outcomes_of(plan);
  draft.is_stopped = is_stopped || plan.stops;
  if (!plan.refusal.empty()) co_return core::fail(core::Errc::conflict, plan.refusal);
  co_return core::Result<void>();
}

struct DeployPlan {
  DeployRequest draft;
  core::Result<void> settled;  // The reason why the volumes refuse the deploy.
};

/// Makes all decisions of a deploy, and changes nothing. A dry run shows the result, and a deploy
/// proposes it. The services `skipped` are assumed to keep their images.
ports::Task<DeployPlan> plan_deploy(const ApiCall& call, const api::Deploy& asked,
                                    DeployRequest requested, Words skipped) {
  DeployPlan plan;
  plan.draft = co_await resolve_images(call.service, std::move(requested), std::move(skipped));
  plan.settled = co_await settle_volumes(call, asked, plan.draft);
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

/// Makes the nodes get the images of the changed services, and waits at most `wait` for that.
ports::Task<core::Result<PullOutcome>> pull_needed_images(const ApiCall& call, std::string stack,
                                                          const container::StackSpec& spec,
                                                          core::Time wait) {
  const container::StatePtr view = call.service.view();
  // Comparing a service with the deployed one hashes its uploads.
  const auto compare = [&] { return images_needed(*view, stack, spec); };
  auto needs = co_await call.compute(compare);
  auto pulling =
      pull_images(call.service, call.timers, stack, std::move(needs), call.timers.now() + wait);
  co_return co_await std::move(pulling);
}

/// The effect of pull_and_propose() on `draft`, as the `services` and `survival` of a dry run. It
/// pulls nothing, so only a missing image with `pull_policy: never` is an error.
ports::Task<core::Result<api::DeployForecast>> preview_services(const ApiCall& call,
                                                                const api::Deploy& asked,
                                                                DeployRequest& draft) {
  const Words& unbuilt = asked.unbuilt;
  const container::StatePtr view = call.service.view();
  const auto forecast = [&] { return forecast_deploy(*view, draft.command, call.options.secrets); };
  CO_TRY(const auto forecasts, co_await call.compute(forecast));
  CO_TRY(auto settled, co_await settle_deploy(call, view, draft.command, asked.force));
  container::StackSpec local = draft.command.spec;
  std::erase_if(local.services, [&unbuilt](const auto& one) {
    return image_request(one.second).mode != container::PullMode::never ||
           std::ranges::count(unbuilt, one.first) > 0;
  });
  auto checking = pull_needed_images(call, draft.command.name, local, kDefaultPullWait);
  CO_TRY(const PullOutcome checked, co_await std::move(checking));
  draft.warnings.insert(draft.warnings.end(), checked.warnings.begin(), checked.warnings.end());
  api::Survival survival =
      co_await forecast_survival(call, std::move(settled), draft.command.name, unbuilt);
  co_return api::DeployForecast{.services = service_forecasts(forecasts, unbuilt),
                                .survival = std::move(survival)};
}

/// The reason why a deploy would fail is in the response's `refusal`, because `restore` compares
/// stacks before their external secrets and networks exist.
DeployTask preview_deploy(const ApiCall& call, const api::Deploy& asked, DeployRequest requested) {
  const bool resolves_images = asked.resolve_images.value_or(true);
  Words skipped = asked.unbuilt;
  if (!resolves_images) {
    for (const auto& [name, service] : requested.command.spec.services) skipped.push_back(name);
  }
  DeployPlan plan = co_await plan_deploy(call, asked, std::move(requested), std::move(skipped));
  if (!plan.settled && plan.settled.error().code != core::Errc::conflict) {
    co_return std::unexpected(plan.settled.error());
  }
  DeployRequest& draft = plan.draft;
  const container::StatePtr view = call.service.view();
  const auto compare = [&] {
    return definition_change(*view, draft.command, call.options.secrets);
  };
  const char* change = co_await call.compute(compare);
  api::DeployResult response{.name = draft.command.name,
                             .change = change,
                             .warnings = draft.warnings,
                             .unresolved = unresolved_services(draft.command.spec),
                             .image_ids = kept_image_ids(draft.command.spec),
                             .outcomes = draft.outcomes,
                             .stopped = draft.is_stopped};
  if (!plan.settled) {
    response.refusal = plan.settled.error().context;
    co_return response;
  }
  const auto services = co_await preview_services(call, asked, draft);
  NetworkModule* network = call.options.modules.network;
  if (network != nullptr && resolves_images) {
    const Words taken =
        co_await network->find_host_conflicts(draft.command.name, draft.command.spec);
    draft.warnings.insert(draft.warnings.end(), taken.begin(), taken.end());
  }
  response.warnings = draft.warnings;
  if (services) {
    response.forecast = *services;
  } else {
    response.refusal = services.error().context;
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
DeployTask pull_and_propose(const ApiCall& call, const api::Deploy& asked, DeployRequest draft,
                            std::optional<core::Time> pull_wait) {
  const std::string name = draft.command.name;
  Words& warnings = draft.warnings;
  if (const auto view = call.service.view(); !asked.force && view->stacks.contains(name)) {
    const auto settled = co_await settle_deploy(call, view, draft.command, false);
    if (!settled) co_return std::unexpected(settled.error());
  }
  auto pulling =
      pull_needed_images(call, name, draft.command.spec, pull_wait.value_or(kDefaultPullWait));
  CO_TRY(const PullOutcome pulls, co_await std::move(pulling));
  warnings.insert(warnings.end(), pulls.warnings.begin(), pulls.warnings.end());
  if (pull_wait && !pulls.pending.empty()) {
    co_return api::DeployResult{.name = name, .pulling = pulls.pending, .warnings = warnings};
  }
  for (const api::Pull& pull : pulls.pending) {
    warnings.push_back(fmt::format(
        "warning: node {} is still pulling image {}, and replaced containers are down until it has "
        "finished; `clouduler stack deploy` waits for the pull first",
        pull.node, pull.image));
  }
  draft.command.at_ms = call.timers.wall_now();
  CO_TRY(const std::uint64_t version,
         co_await call.propose(std::move(draft.command), "stack " + name));
  CO_TRY_VOID(co_await retry_failed(call, name));
  api::DeployResult response{.name = name,
                             .version = version,
                             .warnings = warnings,
                             .applied_index = core::raw(call.service.view()->applied),
                             .outcomes = draft.outcomes,
                             .stopped = draft.is_stopped};
  const auto survival = co_await deployed_survival(call, name);
  if (survival) response.forecast.survival = *survival;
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
ports::Task<core::Result<container::StatePtr>> view_for_deploy(const ApiCall& call,
                                                               const api::Deploy& asked) {
  const container::StatePtr view = call.service.view();
  const auto row = view->stacks.find(asked.name.value_or(call.name));
  if (!asked.keep_inputs || row == view->stacks.end() || !row->second.inputs) co_return view;
  const ReadUpload read = std::bind_front(&ContainerService::read_upload, &call.service);
  auto whole = std::make_shared<container::State>(*view);
  CO_TRY(auto inputs, co_await inline_inputs(row->first, *row->second.inputs, read,
                                             call.options.secrets, call.options.worker));
  whole->stacks.at(row->first).inputs = std::move(inputs);
  co_return whole;
}

/// Released nodes ignore these fields if they have another type.
void drop_mistyped_fields(ApiJson& body) {
  if (body.value("dry_run", ApiJson()) != true) {
    body.erase("resolve_images");
    if (!core::read_request<api::Strings>(body.value("unbuilt", ApiJson()))) body.erase("unbuilt");
  }
  if (!body.contains("files")) return;
  for (ApiJson& file : body["files"]) {
    if (file.is_object() && file.value("executable", ApiJson()) != true) file.erase("executable");
  }
}

/// If null counted as an omitted field here, the deploy would drop stored inputs or choices.
core::Result<void> refuse_null_inputs(const ApiJson& body) {
  for (const char* field :
       {"keep_inputs", "variables", "files", "merged_by_default", "stopped_services", "replicas",
        "cluster_network", "ingress_ports", "image_ids", "images"}) {
    if (!body.contains(field) || !body[field].is_null()) continue;
    return core::fail(core::Errc::invalid, fmt::format("'{}' must not be null", field),
                      "set it or omit it");
  }
  return {};
}

DeployTask deploy_for_user(ApiCall& call, api::Deploy asked) {
  CO_TRY_VOID(check_not_proxy(*call.service.view(), asked.name.value_or(call.name)));
  co_return co_await run_deploy(call, std::move(asked));
}

}  // namespace

DeployTask run_deploy(ApiCall& call, api::Deploy asked) {
  co_await await_registration(call);
  CO_TRY(const container::StatePtr base, co_await view_for_deploy(call, asked));
  CO_TRY(const Words owners, co_await keep_deployed_owners(call, asked));
  const auto parse = [&] {
    return read_deploy_request(*base, call.name, asked, call.options.secrets, &call.diagnostics);
  };
  CO_TRY(DeployRequest requested, co_await call.compute(parse));
  requested.warnings.insert(requested.warnings.end(), owners.begin(), owners.end());
  CO_TRY(const auto pull_wait, parse_pull_wait(asked.pull_wait));
  encrypt_environments(call, requested.command);
  if (asked.dry_run) co_return co_await preview_deploy(call, asked, std::move(requested));
  if (asked.saved_volumes) {
    co_return core::fail(core::Errc::invalid, "'saved_volumes' is valid only in a dry run");
  }
  for (int attempt = 1;; ++attempt) {
    DeployPlan plan = co_await plan_deploy(call, asked, requested, Words());
    CO_TRY_VOID(plan.settled);
    DeployRequest& draft = plan.draft;
    // A verdict has no reason, so the reason for a refusal is found here.
    CO_TRY_VOID(check(*call.service.view(), draft.command.name, draft.command.spec));
    const container::VolumeChanges planned = draft.command.volumes;
    auto response = co_await pull_and_propose(call, asked, std::move(draft), pull_wait);
    // Nodes report their volumes at any time, which outdates the plan.
    const bool is_outdated = !response && response.error().code == core::Errc::conflict &&
                             !is_current(call.service.view()->volumes, planned);
    if (!is_outdated || attempt == kMaxPlanAttempts) co_return response;
  }
}

core::Result<DeployTask> deploy_stack(ApiCall& call) {
  TRY(ApiJson body, call.read_object());
  TRY_VOID(refuse_null_inputs(body));
  drop_mistyped_fields(body);
  TRY(api::Deploy asked, core::read_request<api::Deploy>(body));
  return deploy_for_user(call, std::move(asked));
}

ports::Task<core::Result<api::ServiceScaled>> scale_service(ApiCall& call, api::Scale request) {
  CO_TRY(const ServiceAddress id, read_service_id(call.name));
  CO_TRY_VOID(
      call.service.view()->cluster.require(container::feature::kOperations.named("scaling")));
  CO_TRY_VOID(check_not_proxy(*call.service.view(), id.stack));
  for (int attempt = 1;; ++attempt) {
    CO_TRY(container::ScalePlan plan,
           plan_scale(*call.service.view(), id.stack, id.service, request.replicas));
    api::ServiceScaled response{.id = call.name,
                                .version = core::raw(plan.command.base),
                                .replicas = request.replicas,
                                .warnings = plan.warnings};
    if (request.dry_run) co_return response;
    plan.command.at_ms = call.timers.wall_now();
    CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(std::move(plan.command)));
    response.version = outcome.value;
    if (outcome.holds()) co_return response;
    if (outcome.verdict != cmdlog::Verdict::changed_since || attempt == kMaxPlanAttempts) {
      co_return std::unexpected(refusal(outcome.verdict, "stack " + id.stack));
    }
  }
}

ports::Task<core::Result<RollbackResponse>> roll_back_stack(ApiCall& call, api::Rollback request) {
  CO_TRY(const auto pull_wait, parse_pull_wait(request.pull_wait));
  const api::Deploy asked{.compose = "",
                          .force = request.force,
                          .dry_run = request.dry_run,
                          .choices = request.choices};
  const container::StatePtr view = call.service.view();
  CO_TRY_VOID(view->cluster.require(container::feature::kOperations.named("a rollback")));
  CO_TRY_VOID(check_not_proxy(*view, call.name));
  std::optional<core::Index> version;
  if (request.version) version = core::Index{*request.version};
  DeployRequest draft;
  CO_TRY(draft.command, plan_rollback(*view, call.name, version));
  const core::Index restores = draft.command.cause.restores;
  if (restores != draft.command.base) encrypt_environments(call, draft.command);
  draft.warnings = rollback_warnings(view->stacks.at(call.name), draft.command);
  const Words homes = home_warnings(*view, call.name, draft.command.spec);
  draft.warnings.insert(draft.warnings.end(), homes.begin(), homes.end());
  const Words lost = lost_image_warnings(view->stacks.at(call.name).spec, draft.command.spec);
  draft.warnings.insert(draft.warnings.end(), lost.begin(), lost.end());
  CO_TRY_VOID(co_await settle_volumes(call, asked, draft));
  CO_TRY_VOID(check(*call.service.view(), call.name, draft.command.spec));
  if (asked.dry_run) {
    CO_TRY(api::DeployForecast forecast, co_await preview_services(call, asked, draft));
    co_return api::RollbackPreview{.name = call.name,
                                   .restores = core::raw(restores),
                                   .warnings = draft.warnings,
                                   .forecast = std::move(forecast),
                                   .outcomes = draft.outcomes,
                                   .stopped = draft.is_stopped};
  }
  CO_TRY(api::DeployResult deployed,
         co_await pull_and_propose(call, asked, std::move(draft), pull_wait));
  co_return api::RollbackResult{.deploy = std::move(deployed), .restores = core::raw(restores)};
}

}  // namespace drivers
