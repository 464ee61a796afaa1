#include <fmt/format.h>

#include <iterator>
#include <utility>

#include "containers/model/network/deploy_choice.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/state/features.h"
#include "sim/base/draw.h"
#include "sim/containers/container_run.h"
#include "sim/containers/rollout/rollout_judge.h"

// The workload of rolling updates: the stack "app", restarts of any service, and one-off runs.

namespace sim {

using container::DeployCause;
using container::ServiceSpec;
using container::StackSpec;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr const char* kAppStack = "app";
constexpr const char* kAppService = "api";
// The first exits, the second fails its health check, and no registry has the third.
constexpr const char* kBadImages[] = {"crash", "sick", "absent"};

ServiceSpec start_first_service(const std::string& name, const std::string& image) {
  ServiceSpec spec;
  spec.name = name;
  spec.image = image;
  spec.restart.when = container::RestartWhen::always;
  spec.update.is_start_first = true;
  return spec;
}

template <class Map>
const typename Map::value_type& draw_entry(core::Random& random, const Map& map) {
  return *std::next(map.begin(), static_cast<std::ptrdiff_t>(random.below(map.size())));
}

}  // namespace

void ContainerRun::add_rollout_images(SimMachine& machine) {
  machine.registry.insert({"sick", "stateful", "task"});
  machine.programs["sick"].fails_health_check = true;
  machine.programs["stateful"].volumes = {"/state"};
  machine.programs["task"].ends_after = seconds(3);
}

/// Requests start-first for services whose storage must overrule it.
void ContainerRun::add_update_options(StackSpec& stack) {
  if (!newest_view()->cluster.supports(container::feature::kOperations)) return;
  for (auto& [name, service] : stack.services) {
    if (!service.mounts.empty()) service.update.is_start_first = chance_.chance(50);
  }
}

StackSpec ContainerRun::draw_app() {
  ServiceSpec api = start_first_service(kAppService, "good");
  api.environment["VERSION"] = std::to_string(chance_.below(3));
  api.replicas = static_cast<std::uint32_t>(1 + chance_.below(3));
  api.updates_at_once = static_cast<std::uint32_t>(chance_.below(3));
  api.update.is_start_first = chance_.chance(70);
  api.update.on_failure = container::OnUpdateFailure::roll_back;
  api.update.delay_ms = chance_.chance(30) ? chance_.below(2000) : 0;
  if (chance_.chance(30)) api.rollback = container::UpdatePace{.at_once = 0};
  if (chance_.chance(30)) api.stop_delay_ms = chance_.below(2000);
  api.health.emplace().test = {"CMD", "true"};
  api.replaces_unhealthy = true;
  StackSpec stack;
  if (options_.has_network) {
    api.networks = {{.network = "default", .aliases = {}}};
    stack.networks["default"];
  }
  stack.services[kAppService] = api;
  if (chance_.chance(50)) {
    // Only its image declares the volume.
    ServiceSpec& store = stack.services["store"] = start_first_service("store", "stateful");
    store.environment["VERSION"] = std::to_string(chance_.below(3));
  }
  draw_compose_defaults(stack);
  if (options_.has_network) (void)choose_network(*newest_view(), kAppStack, stack);
  return stack;
}

void ContainerRun::schedule_rollout_event() {
  after(draw_time(chance_, milliseconds(100), seconds(10)), [this] {
    schedule_rollout_event();
    const container::StatePtr view = newest_view();
    if (!view->cluster.supports(container::feature::kOperations)) return;
    if (chance_.chance(40)) run_once(*view);
    if (view->stacks.contains(kAppStack) && chance_.chance(80)) return change_app(*view);
    note("an operator deploys app");
    propose(container::DeployStack{.name = kAppStack,
                                   .spec = draw_app(),
                                   .source = {},
                                   .variables = {},
                                   .at_ms = timers_.wall_now()});
  });
}

void ContainerRun::change_app(const container::State& view) {
  const container::StackRow& app = view.stacks.at(kAppStack);
  StackSpec spec = app.spec;
  ServiceSpec& api = spec.services.at(kAppService);
  const std::uint64_t kind = chance_.below(100);
  if (kind < 30) {
    api.image = kBadImages[chance_.below(std::size(kBadImages))];
    note("an operator deploys the image " + api.image);
    count("bad image");
    redeploy(kAppStack, app, spec, {});
  } else if (kind < 45) {
    api.replicas = static_cast<std::uint32_t>(chance_.below(4));
    note(fmt::format("an operator scales app.api to {}", api.replicas));
    count("scale");
    redeploy(kAppStack, app, spec, {.kind = DeployCause::Kind::scale, .service = kAppService});
  } else if (kind < 55) {
    fail_health_check();
  } else {
    const bool is_app = chance_.chance(60);
    const auto& [name, stack] =
        is_app ? *view.stacks.find(kAppStack) : draw_entry(chance_, view.stacks);
    const std::string service = draw_entry(chance_, stack.spec.services).first;
    note(fmt::format("an operator restarts {}.{}", name, service));
    count("restart");
    propose(container::RestartService{name, service, timers_.wall_now()});
  }
}

void ContainerRun::redeploy(const std::string& name, const container::StackRow& stack,
                            StackSpec spec, DeployCause cause) {
  propose(container::DeployStack{.name = name,
                                 .spec = std::move(spec),
                                 .source = {},
                                 .variables = {},
                                 .at_ms = timers_.wall_now(),
                                 .cause = std::move(cause),
                                 .base = stack.version});
}

void ContainerRun::run_once(const container::State& view) {
  const std::string name = fmt::format("run{}", ++one_off_runs_);
  StackSpec stack;
  ServiceSpec& task = stack.services["task"];
  task.name = task.image = "task";
  task.runs_once = true;
  task.labels[kOneOffLabel] = name;
  note("an operator starts " + name);
  propose(container::DeployStack{.name = name,
                                 .spec = stack,
                                 .source = {},
                                 .variables = {},
                                 .at_ms = timers_.wall_now(),
                                 .cause = {.kind = DeployCause::Kind::run, .service = "app.api"}});
  // Nothing may make an earlier run start again, not even a move.
  const auto earlier = view.instances.find({fmt::format("run{}", one_off_runs_ - 1), "task", 1});
  if (earlier == view.instances.end()) return;
  propose(container::MoveInstance{.instance = earlier->first,
                                  .epoch = earlier->second.epoch,
                                  .to = any().id(),
                                  .at_ms = timers_.wall_now()});
}

void ContainerRun::fail_health_check() {
  for (const auto& host : hosts_) {
    for (const SimMachine::Span& span : host->machine().spans()) {
      const bool is_api = span.config.name.starts_with("app-api-");
      if (span.ended || !is_api || !host->machine().is_healthy(span.id)) continue;
      note(span.config.name + " becomes unhealthy on " + name_of(*host));
      return host->machine().make_unhealthy(span.id);
    }
  }
}

/// Deploys a good image, unless the cluster has to roll the bad one back by itself.
void ContainerRun::repair_app(const container::State& view) {
  const auto app = view.stacks.find(kAppStack);
  if (app == view.stacks.end()) return;
  StackSpec spec = app->second.spec;
  std::string& image = spec.services.at(kAppService).image;
  const container::UpdateRow* update = container::find_open_update(app->second, kAppService);
  const bool rolls_back = update != nullptr && !container::is_rollback(update->phase) &&
                          container::find_version(app->second, update->previous) != nullptr;
  if (image == "good" || rolls_back) return;
  note("an operator replaces the image " + image);
  image = "good";
  redeploy(kAppStack, app->second, spec, {});
}

void ContainerRun::count_rollouts(const container::State& view) {
  for (const auto& [run, row] : view.leaving) {
    if (row.is_serving) count("serving run");
  }
  for (const auto& [name, stack] : view.stacks) {
    for (const auto& [service, update] : stack.updates) {
      count(fmt::format("update {}", container::name_of(update.phase)));
    }
  }
  for (const auto& [key, row] : view.instances) {
    if (key.service == "task") count(fmt::format("one-off {}", container::name_of(row.seen.state)));
  }
}

}  // namespace sim
