#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/duration.h"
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
ApiJson published_ports(const container::State& state, const InstanceKey& key) {
  ApiJson ports = ApiJson::array();
  for (const container::PublishedPort& port : find_spec(state, key)->ports) {
    ports.push_back(container::port_range_text(
        {port.host_ip, port.host_port, port.container_port, port.protocol}));
  }
  return ports;
}

/// Null if the instance is outdated and its version is unknown.
ApiJson running_image(const container::State& state, const InstanceKey& key,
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
  if (version == nullptr || !version->spec.services.contains(key.service)) return nullptr;
  return version->spec.services.at(key.service).image;
}

ApiJson updates_json(const container::StackRow& stack) {
  ApiJson list = ApiJson::array();
  for (const auto& [service, update] : stack.updates) {
    const container::UpdatePolicy policy = pace_of(stack, service).policy;
    const bool handles_failures =
        policy.on_failure != container::OnUpdateFailure::pause || policy.max_failure_ratio > 0;
    list.push_back(ApiJson{{"service", service},
                           {"phase", name_of(update.phase)},
                           {"why", update.why.empty() ? ApiJson(nullptr) : ApiJson(update.why)},
                           {"since", core::raw(update.since)},
                           {"changed_at", time_json(update.changed_ms)},
                           {"handles_failures", handles_failures}});
  }
  return list;
}

/// A node reports the number of exits, and no restart follows the last exit of a finished instance.
std::uint32_t restart_count(const InstanceRow& row) {
  if (start_failures(row.seen) > 0 || row.seen.restarts == 0) return 0;
  return row.seen.restarts - (has_finished(row) ? 1 : 0);
}

ApiJson instance_row(const ApiMoment& moment, Reasons& reasons, const InstanceKey& key,
                     const InstanceRow& row) {
  const container::Seen& seen = row.seen;
  const bool is_placed = row.node != core::NodeId{};
  const auto [why, is_unschedulable] = reasons.explain(key);
  const bool is_off = is_stopped(*moment.view, key, row);
  return ApiJson{
      {"id", text_of(key)},
      {"stack", key.stack},
      {"service", key.service},
      {"slot", key.slot},
      {"node", is_placed ? ApiJson(node_name(*moment.view, row.node)) : ApiJson(nullptr)},
      {"epoch", row.epoch},
      {"desired", container::is_completed(row) ? "completed"
                  : is_off                     ? "stopped"
                                               : "running"},
      {"state", is_unknown(*moment.view, row)  ? "unknown"
                : is_off                       ? "stopped"
                : container::is_completed(row) ? "completed"
                                               : name_of(seen.state)},
      {"ports", published_ports(*moment.view, key)},
      {"outdated", row.is_outdated || (!is_off && awaits_follow(*moment.view, key))},
      {"container", seen.container.empty() ? ApiJson(nullptr) : ApiJson(seen.container)},
      {"why", why.empty() ? ApiJson(nullptr) : ApiJson(why)},
      {"restarts", restart_count(row)},
      {"exit_code", has_exit_code(seen.state) ? ApiJson(seen.exit_code) : ApiJson(nullptr)},
      {"seen_at", time_json(seen.at_ms)},
      {"stable",
       is_stable(seen) && is_running(*moment.view, row) && !is_unknown(*moment.view, row)},
      {"start_failures", start_failures(seen)},
      {"unschedulable", is_unschedulable},
      {"addresses", addresses_json(row.addresses)},
      {"image", running_image(*moment.view, key, row)},
      {"placed_at", is_placed && row.placed_ms != 0 ? time_json(row.placed_ms) : ApiJson(nullptr)},
      {"exited_server", is_exited_server(*moment.view, key, row)},
      {"total_restarts", std::max(seen.crashes, restart_count(row))},
      {"last_exit_code", seen.crashes > 0 ? ApiJson(seen.crash_exit_code) : ApiJson(nullptr)},
      {"oom_killed", seen.was_out_of_memory},
      {"stopped_by_user", seen.is_stopped_by_user}};
}

ApiJson leaving_row(const ApiMoment& moment, const container::Run& run,
                    const container::LeavingRow& row) {
  const auto handover = moment.status.handovers.find(run);
  ApiJson json{{"id", text_of(run.instance)},
               {"node", node_name(*moment.view, row.node)},
               {"epoch", run.epoch},
               {"writes", !row.claims.empty()},
               {"serving", row.is_serving}};
  const bool is_awaited = handover != moment.status.handovers.end();
  json["safe_in"] =
      is_awaited ? ApiJson(core::duration_text(static_cast<std::uint64_t>(
                       std::max<core::Time::rep>(handover->second.safe_in.count(), 0) / 1000)))
                 : ApiJson(nullptr);
  json["why"] = is_awaited ? ApiJson(handover->second.why) : ApiJson(nullptr);
  return json;
}

ApiJson stack_row(const container::State& state, const std::string& name,
                  const container::StackRow& row) {
  const auto [first, last] = stack_instances(state, name);
  const auto uses_cluster_network = [&row](const auto& service) {
    return is_on_cluster_network(row.spec, service.second);
  };
  return ApiJson{
      {"name", name},
      {"version", core::raw(row.version)},
      {"deployed_at", time_json(row.deployed_ms)},
      {"service_count", row.spec.services.size()},
      {"instance_count", std::distance(first, last)},
      {"up", std::count_if(first, last,
                           [&](const auto& one) { return is_up(state, one.first, one.second); })},
      {"cluster_network", std::ranges::any_of(row.spec.services, uses_cluster_network)},
      {"one_off", row.cause.kind == container::DeployCause::Kind::run},
      {"stopped", row.is_stopped},
      {"compose_defaults", row.spec.has_compose_defaults},
      {"failover_defaults", row.spec.has_failover_defaults()}};
}

ApiJson ports_json(const container::ServiceSpec& service) {
  ApiJson ports = ApiJson::array();
  for (const container::PublishedPort& port : service.ports) {
    ports.push_back(ApiJson{{"address", port.host_ip},
                            {"published", port.host_port},
                            {"container", port.container_port},
                            {"protocol", port.protocol},
                            {"mode", port_mode_name(port)}});
  }
  return ports;
}

/// As `deploy.mode` in a compose file.
std::string deploy_mode_name(const container::ServiceSpec& service) {
  return std::string(service.is_global ? "global" : "replicated") + (service.is_job ? "-job" : "");
}

ApiJson stack_warnings_json(const container::State& state, const std::string& stack) {
  ApiJson warnings = volume_warnings_json(state, stack);
  for (const std::string& service : services_behind_their_file(state.stacks.at(stack))) {
    warnings.push_back(fmt::format(
        "warning: service {} was rolled back automatically, but the stack's compose file or "
        "variables still have the definition that failed; correct them and deploy again",
        service));
  }
  return warnings;
}

}  // namespace

ApiJson instances_json(const ApiMoment& moment, const std::string& stack) {
  ApiJson list = ApiJson::array();
  Reasons reasons(moment);
  for (const auto& [key, row] : moment.view->instances) {
    if (stack.empty() || key.stack == stack)
      list.push_back(instance_row(moment, reasons, key, row));
  }
  ApiJson leaving = ApiJson::array();
  for (const auto& [run, row] : moment.view->leaving) {
    if (stack.empty() || run.instance.stack == stack) {
      leaving.push_back(leaving_row(moment, run, row));
    }
  }
  return ApiJson{{"instances", std::move(list)},
                 {"leaving", std::move(leaving)},
                 {"volumes", volumes_json(*moment.view, stack)}};
}

std::optional<ApiJson> instance_json(const ApiMoment& moment, const InstanceKey& key) {
  const auto row = moment.view->instances.find(key);
  if (row == moment.view->instances.end()) return std::nullopt;
  Reasons reasons(moment);
  ApiJson json = instance_row(moment, reasons, key, row->second);
  ApiJson others = ApiJson::array();
  for (const InstanceKey& one : beside(*moment.view, key)) {
    others.push_back(text_of(one));
  }
  json["moves_with"] = std::move(others);
  return json;
}

ApiJson stacks_json(const ApiMoment& moment) {
  ApiJson list = ApiJson::array();
  for (const auto& [name, row] : moment.view->stacks) {
    list.push_back(stack_row(*moment.view, name, row));
  }
  return ApiJson{{"stacks", std::move(list)}};
}

std::optional<ApiJson> stack_json(const ApiMoment& moment, const std::string& name) {
  const auto found = moment.view->stacks.find(name);
  if (found == moment.view->stacks.end()) return std::nullopt;
  const container::StackRow& row = found->second;
  ApiJson json = stack_row(*moment.view, name, row);
  ApiJson services = ApiJson::array();
  for (const auto& [key, service] : row.spec.services) {
    services.push_back(
        ApiJson{{"name", key},
                {"image", service.image},
                {"digest", service.digest.empty() ? ApiJson(nullptr) : ApiJson(service.digest)},
                {"replicas", service.is_global ? ApiJson("global") : ApiJson(service.replicas)},
                {"ports", ports_json(service)},
                {"mode", deploy_mode_name(service)},
                {"stopped", is_stopped(row, key)}});
  }
  json["services"] = std::move(services);
  json.update(instances_json(moment, name));
  json["updates"] = updates_json(row);
  json["binds"] = binds_json(*moment.view, name);
  json["applied_index"] = core::raw(moment.view->applied);
  json["requested_version"] = requested_version(row);
  json["warnings"] = stack_warnings_json(*moment.view, name);
  json["compose"] = row.source;
  ApiJson variables = ApiJson::array();  // Their values may be secrets.
  for (const auto& [name_of_one, value] : row.inputs ? row.inputs->variables : row.variables) {
    variables.push_back(name_of_one);
  }
  json["variables"] = std::move(variables);
  json["files"] = row.inputs ? ApiJson::array() : ApiJson(nullptr);
  if (row.inputs) {
    for (const auto& [path, file] : row.inputs->files) json["files"].push_back(path);
  }
  return json;
}

}  // namespace drivers
