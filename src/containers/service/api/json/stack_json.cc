#include "containers/service/api/json/stack_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/health/verdict.h"
#include "containers/model/release/deploy_forecast.h"
#include "containers/model/release/versions.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/rollout/run_watch.h"
#include "containers/model/run/one_off_writers.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/port_range.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/api/json/volumes_json.h"
#include "containers/service/api/json/why.h"
#include "containers/service/api/names.h"
#include "containers/service/api/network/network_json.h"
#include "containers/service/modules/network/port_reports.h"

namespace drivers {
namespace {

using container::InstanceKey;
using container::InstanceRow;
using container::RunState;

/// Nothing is to be awaited of it any more.
bool is_up(const container::State& state, const InstanceKey& key, const InstanceRow& row) {
  return (container::is_completed(row) && !is_exited_server(state, key, row)) ||
         (row.node != core::NodeId{} && !row.is_outdated && row.seen.state == RunState::running);
}

/// Its last exit says something only while it does not run.
bool has_exit_code(RunState state) {
  return state == RunState::waiting || state == RunState::failed || state == RunState::completed;
}

/// `8080:80/tcp` each, on its node; without the first number Docker chooses one.
api::Strings published_ports(const container::State& state, const InstanceKey& key) {
  api::Strings ports;
  for (const container::PublishedPort& port : find_spec(state, key)->ports) {
    ports.push_back(container::port_range_text(
        {port.host_ip, port.host_port, port.container_port, port.protocol}));
  }
  return ports;
}

/// Null if the instance is outdated and its version is unknown.
std::optional<std::string> running_image(const container::State& state, const InstanceKey& key,
                                         const InstanceRow& row) {
  const container::StackRow& stack = state.stacks.at(key.stack);
  if (!row.is_outdated || row.epoch > core::raw(stack.version)) return find_spec(state, key)->image;
  const container::StackVersion* version = find_version(stack, row.matched);
  if (version == nullptr) {
    // A run that awaits a restart matches no version. It has the image with which it was placed.
    for (const auto& earlier : stack.history) {
      if (core::raw(earlier->version) < row.epoch) version = &*earlier;
    }
  }
  if (version == nullptr || !version->spec.services.contains(key.service)) return std::nullopt;
  return version->spec.services.at(key.service).image;
}

std::vector<api::Update> list_updates(const container::StackRow& stack) {
  std::vector<api::Update> list;
  for (const auto& [service, update] : stack.updates) {
    const container::UpdatePolicy policy = pace_of(stack, service).policy;
    const bool handles_failures =
        policy.on_failure != container::OnUpdateFailure::pause || policy.max_failure_ratio > 0;
    list.push_back({.service = service,
                    .phase = name_of(update.phase),
                    .why = unless_empty(update.why),
                    .since = core::raw(update.since),
                    .changed_at = time_text(update.changed_ms),
                    .handles_failures = handles_failures});
  }
  return list;
}

/// A node reports the number of exits, and no restart follows the last exit of a finished instance.
std::uint32_t restart_count(const InstanceRow& row) {
  if (start_failures(row.seen) > 0 || row.seen.restarts == 0) return 0;
  return row.seen.restarts - (has_finished(row) ? 1 : 0);
}

api::Instance instance_row(const ApiMoment& moment, Reasons& reasons, const InstanceKey& key,
                           const InstanceRow& row) {
  const container::State& state = *moment.view;
  const container::Seen& seen = row.seen;
  const bool is_placed = row.node != core::NodeId{};
  auto [why, is_unschedulable] = reasons.explain(key);
  const bool is_off = is_stopped(state, key, row);
  const bool is_done = container::is_completed(row);
  const auto code_if = [](bool has, std::int64_t code) {
    return has ? std::optional(code) : std::nullopt;
  };
  return {.id = text_of(key),
          .stack = key.stack,
          .service = key.service,
          .slot = key.slot,
          .node = unless_empty(is_placed ? node_name(state, row.node) : ""),
          .epoch = row.epoch,
          .desired = is_done  ? "completed"
                     : is_off ? "stopped"
                              : "running",
          .state = is_unknown(state, row) ? "unknown"
                   : is_off               ? "stopped"
                   : is_done              ? "completed"
                                          : name_of(seen.state),
          .ports = published_ports(state, key),
          .outdated = row.is_outdated || (!is_off && awaits_follow(state, key)),
          .container = unless_empty(seen.container),
          .why = unless_empty(std::move(why)),
          .restarts = restart_count(row),
          .exit_code = code_if(has_exit_code(seen.state), seen.exit_code),
          .seen_at = time_text(seen.at_ms),
          .stable = is_stable(seen) && is_running(state, row) && !is_unknown(state, row),
          .start_failures = start_failures(seen),
          .unschedulable = is_unschedulable,
          .addresses = address_texts(row.addresses),
          .image = running_image(state, key, row),
          .placed_at = time_text(is_placed ? row.placed_ms : 0),
          .exited_server = is_exited_server(state, key, row),
          .total_restarts = std::max(seen.crashes, restart_count(row)),
          .last_exit_code = code_if(seen.crashes > 0, seen.crash_exit_code),
          .oom_killed = seen.was_out_of_memory,
          .stopped_by_user = seen.is_stopped_by_user};
}

/// Of one stack, or of all, removed ones included, if `stack` is empty.
std::vector<api::LeavingRun> list_leaving(const ApiMoment& moment, const std::string& stack) {
  std::vector<api::LeavingRun> list;
  for (const auto& [run, row] : moment.view->leaving) {
    if (!stack.empty() && run.instance.stack != stack) continue;
    list.push_back({.id = text_of(run.instance),
                    .node = node_name(*moment.view, row.node),
                    .epoch = run.epoch,
                    .writes = !row.claims.empty(),
                    .serving = row.is_serving,
                    .safe_in = {},
                    .why = {}});
    const auto handover = moment.status.handovers.find(run);
    if (handover == moment.status.handovers.end()) continue;
    list.back().safe_in = core::duration_text(static_cast<std::uint64_t>(
        std::max<core::Time::rep>(handover->second.safe_in.count(), 0) / 1000));
    list.back().why = handover->second.why;
  }
  return list;
}

api::StackSummary stack_summary(const container::State& state, const std::string& name) {
  const container::StackRow& row = state.stacks.at(name);
  const auto instances = stack_instances(state, name);
  const auto uses_cluster_network = [&row](const auto& service) {
    return is_on_cluster_network(row.spec, service.second);
  };
  const auto is_one_up = [&](const auto& one) { return is_up(state, one.first, one.second); };
  return {.name = name,
          .version = core::raw(row.version),
          .deployed_at = time_text(row.deployed_ms),
          .service_count = row.spec.services.size(),
          .instance_count = static_cast<std::uint64_t>(std::ranges::distance(instances)),
          .up = static_cast<std::uint64_t>(std::ranges::count_if(instances, is_one_up)),
          .cluster_network = std::ranges::any_of(row.spec.services, uses_cluster_network),
          .one_off = row.cause.kind == container::DeployCause::Kind::run,
          .stopped = row.is_stopped,
          .compose_defaults = row.spec.has_compose_defaults,
          .failover_defaults = row.spec.has_failover_defaults()};
}

api::StackService stack_service(const container::StackRow& stack, const std::string& name) {
  const container::ServiceSpec& spec = stack.spec.services.at(name);
  api::StackService service{
      .name = name,
      .image = spec.image,
      .digest = unless_empty(spec.digest),
      .replicas = std::uint64_t{spec.replicas},
      .ports = {},
      // As `deploy.mode` in a compose file.
      .mode = std::string(spec.is_global ? "global" : "replicated") + (spec.is_job ? "-job" : ""),
      .stopped = is_stopped(stack, name)};
  if (spec.is_global) service.replicas = core::OneOf<"global">("global");
  for (const container::PublishedPort& port : spec.ports) {
    service.ports.push_back({port.host_ip, port.host_port, port.container_port, port.protocol,
                             api::PortMode(port_mode_name(port))});
  }
  return service;
}

api::Strings instances_beside(const container::State& state, const InstanceKey& key) {
  api::Strings others;
  for (const InstanceKey& one : beside(state, key)) others.push_back(text_of(one));
  return others;
}

/// Like judged_stack(), with a copy of the judge that has watched the stack.
api::WholeStack current_stack(const ApiMoment& moment, Reasons& reasons, const std::string& name) {
  container::InstanceJudge judge;
  if (moment.judges && moment.judges->contains(name)) judge = moment.judges->at(name);
  return judged_stack(moment, reasons, name, judge);
}

api::Strings stack_warnings(const container::State& state, const std::string& stack) {
  api::Strings warnings = stack_volume_warnings(state, stack);
  for (const std::string& service : services_behind_their_file(state.stacks.at(stack))) {
    warnings.push_back(fmt::format(
        "warning: service {} was rolled back automatically, but the stack's compose file or "
        "variables still have the definition that failed; correct them and deploy again",
        service));
  }
  return warnings;
}

}  // namespace

api::WholeStack judged_stack(const ApiMoment& moment, Reasons& reasons, const std::string& name,
                             container::InstanceJudge& judge) {
  const container::State& state = *moment.view;
  const container::StackRow& row = state.stacks.at(name);
  api::WholeStack stack{.summary = stack_summary(state, name), .details = {}};
  api::StackDetails& details = stack.details;
  for (const auto& [key, instance] : stack_instances(state, name)) {
    details.runs.instances.push_back(instance_row(moment, reasons, key, instance));
  }
  details.runs.leaving = list_leaving(moment, name);
  details.updates = list_updates(row);
  judge.judge(details.runs, details.updates, stack.summary.version, moment.now);
  if (!moment.status.has_quorum) {
    for (api::Instance& instance : details.runs.instances) {
      instance.verdict = {"unknown", "the responding node has no quorum"};
    }
  }
  const std::vector<api::PortFinding> findings = logged_port_findings(state, name);
  for (const auto& [service, spec] : row.spec.services) {
    api::StackService& one = details.services.emplace_back(stack_service(row, service));
    one.verdict = container::judge_service(one, details.runs.instances, findings);
  }
  stack.summary.verdict = container::judge_stack(details.services);
  return stack;
}

api::InstanceList instances_json(const ApiMoment& moment, const std::string& stack) {
  api::InstanceList list{.instances = {},
                         .leaving = list_leaving(moment, stack),
                         .volumes = listed_instance_volumes(*moment.view, stack)};
  Reasons reasons(moment);
  for (const auto& [name, row] : moment.view->stacks) {
    if (!stack.empty() && name != stack) continue;
    api::WholeStack whole = current_stack(moment, reasons, name);
    std::ranges::move(whole.details.runs.instances, std::back_inserter(list.instances));
  }
  return list;
}

api::Instance instance_json(const ApiMoment& moment, const InstanceKey& key) {
  Reasons reasons(moment);
  const api::WholeStack stack = current_stack(moment, reasons, key.stack);
  api::Instance instance =
      *std::ranges::find(stack.details.runs.instances, text_of(key), &api::Instance::id);
  instance.moves_with = instances_beside(*moment.view, key);
  return instance;
}

std::vector<api::Instance> instances_on_node(const ApiMoment& moment, core::NodeId node) {
  std::vector<api::Instance> instances = instances_json(moment, "").instances;
  const std::string name = node_name(*moment.view, node);
  std::erase_if(instances, [&name](const api::Instance& one) { return one.node != name; });
  for (api::Instance& one : instances) {
    one.moves_with = instances_beside(*moment.view, {one.stack, one.service, one.slot});
  }
  return instances;
}

api::StackList stacks_json(const ApiMoment& moment) {
  api::StackList list;
  Reasons reasons(moment);
  for (const auto& [name, row] : moment.view->stacks) {
    list.stacks.push_back({current_stack(moment, reasons, name).summary});
  }
  return list;
}

api::Stack stack_json(const ApiMoment& moment, const std::string& name) {
  const container::State& state = *moment.view;
  const container::StackRow& row = state.stacks.at(name);
  Reasons reasons(moment);
  auto [summary, details] = current_stack(moment, reasons, name);
  details.runs.volumes = listed_instance_volumes(state, name);
  details.binds = listed_binds(state, name);
  details.applied_index = core::raw(state.applied);
  details.requested_version = requested_version(row);
  details.warnings = stack_warnings(state, name);
  details.compose = row.source;
  for (const auto& [variable, value] : row.inputs ? row.inputs->variables : row.variables) {
    details.variables.push_back(variable);
  }
  if (row.inputs) {
    api::Strings& files = details.files.emplace();
    for (const auto& [path, file] : row.inputs->files) files.push_back(path);
  }
  return {std::move(summary), std::move(details)};
}

}  // namespace drivers
