#include "containers/service/api/releases/stack_changes.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "containers/model/apply/check_stack.h"
#include "containers/model/placement/homes.h"
#include "containers/model/release/deploy_forecast.h"
#include "containers/model/release/scale.h"
#include "containers/model/release/versions.h"
#include "containers/model/secret/environment.h"
#include "containers/model/state/features.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/image_pins.h"
#include "containers/service/api/image_pulls.h"
#include "containers/service/api/releases/release_json.h"

namespace drivers {
namespace {

using container::DeployStack;
using container::Words;

constexpr int kMaxScaleAttempts = 5;  // Concurrent changes of the stack make one fail.
// Below the request timeouts of the web UI and of earlier clients.
constexpr core::Time kDefaultPullWait = std::chrono::seconds(40);

container::StackSpec deployed_spec(const container::State& state, const std::string& stack) {
  const auto found = state.stacks.find(stack);
  return found == state.stacks.end() ? container::StackSpec() : found->second.spec;
}

/// `new`, `changed` or `none`. Ignores digests, so `command` must not have any.
const char* definition_change(const container::State& state, const DeployStack& command) {
  const auto found = state.stacks.find(command.name);
  if (found == state.stacks.end()) return "new";
  const container::StackRow& row = found->second;
  container::StackSpec spec = row.spec;
  for (auto& [name, service] : spec.services) service.digest.clear();
  // The specs show whether a scaled service differs.
  std::optional<container::StackInputs> inputs = row.inputs;
  if (inputs && command.inputs) inputs->replicas = command.inputs->replicas;
  const bool is_same =
      spec == command.spec && row.source == command.source && inputs == command.inputs;
  return is_same ? "none" : "changed";
}

/// Assumes that the image of the service stays the same if its name does.
void keep_deployed_image(const container::StackSpec& deployed, const std::string& name,
                         container::ServiceSpec& service) {
  const auto found = deployed.services.find(name);
  if (found == deployed.services.end() || found->second.image != service.image) return;
  service.digest = found->second.digest;
  if (service.image_id.empty()) service.image_id = found->second.image_id;
}

core::Result<void> require_operations_format(const container::State& state, const char* operation) {
  return state.cluster.require(container::feature::kOperations.named(operation));
}

}  // namespace

void StackChanges::encrypt_environments(DeployStack& command) const {
  const container::StatePtr view = service_.view();
  if (!view->cluster.supports(container::feature::kSealedEnvironments)) return;
  const auto before = view->stacks.find(command.name);
  seal_environments(secrets_, before == view->stacks.end() ? nullptr : &before->second, command);
}

/// Resolves image names to digests. The services `skipped` keep their deployed images.
ports::Task<StackChanges::Draft> StackChanges::resolve_images(Draft draft, Words skipped) {
  DeployStack& command = draft.command;
  const container::StatePtr view = service_.view();
  if (!view->cluster.supports(container::feature::kImagePins)) {
    if (command.inputs) command.variables = std::move(command.inputs->variables);
    command.inputs.reset();
    co_return draft;
  }
  container::StackSpec deployed = deployed_spec(*view, command.name);
  container::StackSpec kept;
  for (const std::string& name : skipped) kept.services.insert(command.spec.services.extract(name));
  for (auto& [name, service] : kept.services) keep_deployed_image(deployed, name, service);
  auto pinning = pin_images(service_, std::move(command.spec), std::move(deployed));
  PinnedStack pinned = co_await std::move(pinning);
  command.spec = std::move(pinned.spec);
  command.spec.services.merge(kept.services);
  draft.warnings.insert(draft.warnings.end(), pinned.warnings.begin(), pinned.warnings.end());
  co_return draft;
}

void StackChanges::compare_with_scale(Draft& draft) const {
  const container::StatePtr view = service_.view();
  const auto row = view->stacks.find(draft.command.name);
  if (row == view->stacks.end()) return;
  keep_matching_scale(row->second, draft.command);
  const Words resets = scale_reset_warnings(row->first, row->second, draft.command.spec);
  draft.warnings.insert(draft.warnings.end(), resets.begin(), resets.end());
}

StackChanges::Response StackChanges::deploy(DeployStack command, Words warnings,
                                            std::optional<core::Time> pull_wait) {
  encrypt_environments(command);
  Draft requested{.command = std::move(command), .warnings = std::move(warnings)};
  auto resolving = resolve_images(std::move(requested), Words());
  Draft draft = co_await std::move(resolving);
  compare_with_scale(draft);
  // A verdict has no reason, so the reason for a refusal is found here.
  CO_TRY_VOID(check(*service_.view(), draft.command.name, draft.command.spec));
  co_return co_await pull_and_propose(std::move(draft), pull_wait);
}

StackChanges::Response StackChanges::dry_run(DeployStack command, Words warnings,
                                             DryRunOptions options) {
  encrypt_environments(command);
  ApiJson response{{"name", command.name},
                   {"change", definition_change(*service_.view(), command)}};
  Words skipped = options.unbuilt;
  if (!options.resolves_images) {
    for (const auto& [name, service] : command.spec.services) skipped.push_back(name);
  }
  Draft requested{.command = std::move(command), .warnings = std::move(warnings)};
  auto resolving = resolve_images(std::move(requested), std::move(skipped));
  Draft draft = co_await std::move(resolving);
  compare_with_scale(draft);
  response["warnings"] = draft.warnings;
  const auto forecasts = forecast_deploy(*service_.view(), draft.command, secrets_);
  if (forecasts) {
    response["services"] = forecast_json(*forecasts, options.unbuilt);
  } else {
    response["refusal"] = forecasts.error().context;
  }
  co_return response;
}

StackChanges::Response StackChanges::pull_and_propose(Draft draft,
                                                      std::optional<core::Time> pull_wait) {
  const std::string name = draft.command.name;
  Words& warnings = draft.warnings;
  auto pulling =
      pull_images(service_, timers_, images_needed(*service_.view(), name, draft.command.spec),
                  timers_.now() + pull_wait.value_or(kDefaultPullWait));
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
  draft.command.at_ms = timers_.wall_now();
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(std::move(draft.command)));
  if (!outcome.holds()) co_return tl::unexpected(refusal(outcome.verdict, "stack " + name));
  CO_TRY_VOID(co_await retry_failed(name));
  co_return ApiJson{{"name", name}, {"version", outcome.value}, {"warnings", warnings}};
}

/// Withdraws the stack's instances that have failed or cannot be started, so that the leader places
/// them again. None of them has a running container.
ports::Task<core::Result<void>> StackChanges::retry_failed(std::string stack) {
  const container::StatePtr view = service_.view();
  for (const auto& [key, row] : view->instances) {
    if (key.stack != stack || !is_retried_by_deploy(row)) continue;
    const container::WithdrawInstance command{.lead = service_.view()->lead.index,
                                              .instance = key,
                                              .epoch = row.epoch,
                                              .at_ms = timers_.wall_now()};
    const auto outcome = co_await service_.propose(command);
    // A refusal under the same leader means that the instance has been replaced or removed.
    if (outcome && (outcome->holds() || service_.view()->lead.index == command.lead)) continue;
    co_return core::fail(
        core::Errc::unknown,
        fmt::format("stack {} is deployed, but the failed instance {} was not started again ({}): "
                    "repeat the deploy",
                    stack, text_of(command.instance),
                    outcome ? std::string("the leader changed") : outcome.error().context));
  }
  co_return core::Result<void>();
}

StackChanges::Response StackChanges::roll_back(RollbackRequest request) {
  const container::StatePtr view = service_.view();
  CO_TRY_VOID(require_operations_format(*view, "a rollback"));
  Draft draft;
  CO_TRY(draft.command, plan_rollback(*view, request.stack, request.version));
  const core::Index restores = draft.command.cause.restores;
  if (restores != draft.command.base) encrypt_environments(draft.command);
  draft.warnings = home_warnings(*view, request.stack, draft.command.spec);
  CO_TRY(ApiJson response, co_await pull_and_propose(std::move(draft), request.pull_wait));
  response["restores"] = core::raw(restores);
  co_return response;
}

StackChanges::Response StackChanges::scale(ServiceAddress id, std::uint32_t replicas, bool is_dry) {
  CO_TRY_VOID(require_operations_format(*service_.view(), "scaling"));
  for (int attempt = 1;; ++attempt) {
    CO_TRY(container::ScalePlan plan, plan_scale(*service_.view(), id.stack, id.service, replicas));
    ApiJson response{{"id", id.stack + "." + id.service},
                     {"version", core::raw(plan.command.base)},
                     {"replicas", replicas},
                     {"warnings", plan.warnings}};
    if (is_dry) co_return response;
    plan.command.at_ms = timers_.wall_now();
    CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(std::move(plan.command)));
    if (outcome.holds()) {
      response["version"] = outcome.value;
      co_return response;
    }
    if (outcome.verdict != cmdlog::Verdict::changed_since || attempt == kMaxScaleAttempts) {
      co_return tl::unexpected(refusal(outcome.verdict, "stack " + id.stack));
    }
  }
}

StackChanges::Response StackChanges::restart(ServiceAddress id) {
  const container::StatePtr view = service_.view();
  CO_TRY_VOID(require_operations_format(*view, "a restart"));
  CO_TRY(const container::ServiceSpec* service,
         find_changeable_service(*view, id.stack, id.service));
  const std::string name = id.stack + "." + id.service;
  Words warnings;
  if (!service->is_global && service->replicas == 0) {
    warnings.push_back(fmt::format("warning: {} has no replicas, so nothing restarts", name));
  }
  const container::RestartService command{
      .stack = id.stack, .service = id.service, .at_ms = timers_.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
  if (!outcome.holds()) co_return tl::unexpected(refusal(outcome.verdict, "service " + name));
  co_return ApiJson{{"id", name},
                    {"version", core::raw(view->stacks.at(id.stack).version)},
                    {"since", outcome.value},
                    {"warnings", warnings}};
}

}  // namespace drivers
