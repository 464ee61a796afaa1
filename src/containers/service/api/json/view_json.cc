#include "containers/service/api/json/view_json.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/apply/generation.h"
#include "containers/model/placement/drives.h"
#include "containers/model/schedule/full_disks.h"
#include "containers/model/spec/stack_behavior.h"
#include "containers/model/state/events.h"
#include "containers/model/state/format.h"
#include "containers/model/state/timing_warnings.h"
#include "containers/model/state/voters.h"
#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/service/api/json/backups_json.h"
#include "containers/service/api/names.h"
#include "containers/service/api/network/network_json.h"
#include "containers/service/api/network/network_settings_json.h"

namespace drivers {
namespace {

using container::NodeRow;
using container::State;

const ContainerStatus::Probe* probe_of(const ApiMoment& moment, core::NodeId id) {
  const auto probe = moment.status.probes.find(id);
  return probe == moment.status.probes.end() ? nullptr : &probe->second;
}

/// Whether it stops what it runs. A node that the log calls unreachable stays fenced (rule Q21).
bool is_fenced(const ApiMoment& moment, core::NodeId id, const NodeRow& row) {
  if (id == moment.status.self) return moment.status.is_fenced;
  const ContainerStatus::Probe* probe = probe_of(moment, id);
  return !row.is_reachable || (probe != nullptr && probe->is_fenced);
}

/// When the last answered probe left. A node always answers itself.
ApiJson last_probe(const ApiMoment& moment, core::NodeId id) {
  if (id == moment.status.self) return time_json(moment.wall_ms);
  const ContainerStatus::Probe* probe = probe_of(moment, id);
  if (probe == nullptr || !probe->answered_ago) return nullptr;
  return time_json(moment.wall_ms - static_cast<core::WallMs>(core::ms_of(*probe->answered_ago)));
}

/// What keeps it from work, or is about to.
std::string problem_of(const ApiMoment& moment, core::NodeId id, const NodeRow& row) {
  if (id == moment.status.self && moment.status.is_fenced) return moment.status.fenced_because;
  if (is_left_behind(*moment.view, row)) {
    return "the node was excluded by a forced quorum recovery; rejoin it or remove it";
  }
  if (const auto* probe = probe_of(moment, id); probe != nullptr && !probe->problem.empty()) {
    return probe->problem;
  }
  if (!row.is_reachable) return "the node is not responding";
  if (row.epoch == core::Epoch{}) return "the node's daemon has never started";
  if (!row.facts.has_engine) return "Docker on the node is not responding";
  if (row.facts.has_stuck_run) return "a container on the node did not stop when it was killed";
  const std::string* const drive = find_missing_fence(*moment.view, id);
  if (row.role == container::NodeRole::voter && drive != nullptr) {
    return fmt::format(
        "the node has no fence_command for drive {}, but other nodes do; while this node is the "
        "leader, services that write to the drive cannot fail over",
        *drive);
  }
  return "";
}

/// How many instances each node has.
std::map<core::NodeId, std::size_t> count_instances(const State& state) {
  std::map<core::NodeId, std::size_t> counts;
  for (const auto& [key, instance] : state.instances) ++counts[instance.node];
  return counts;
}

ApiJson node_row(const ApiMoment& moment, const container::NetworkHealth& health, core::NodeId id,
                 const NodeRow& row, std::size_t instances) {
  ApiJson drives = ApiJson::object();
  for (const auto& [name, drive] : row.facts.drives) {
    drives[name] = ApiJson{{"replicated", drive.is_replicated}};
  }
  return ApiJson{{"name", row.name},
                 {"id", core::raw(id)},
                 {"role", name_of(row.role)},
                 {"reachable", row.is_reachable},
                 {"availability", name_of(row.availability)},
                 {"fenced", is_fenced(moment, id, row)},
                 {"leader", moment.status.leader == id},
                 {"last_probe", last_probe(moment, id)},
                 {"problem", text_or_null(problem_of(moment, id, row))},
                 {"address", row.facts.address},
                 {"labels", row.facts.labels},
                 {"drives", std::move(drives)},
                 {"disk_full", row.facts.is_disk_full},
                 {"instance_count", instances},
                 {"network", node_network_json(*moment.view, health, id)}};
}

/// How long a node is covered by something that is known here alone.
void add_own_clocks(const ApiMoment& moment, ApiJson& node) {
  const ContainerStatus& status = moment.status;
  node["quorum"] = status.has_quorum;
  node["quorum_age"] =
      status.quorum_age ? ApiJson(core::duration_text(core::ms_of(*status.quorum_age))) : ApiJson();
  node["guard_stops_in"] =
      status.guard_until
          ? ApiJson(core::duration_text(core::ms_of(*status.guard_until - moment.now)))
          : ApiJson();
}

}  // namespace

ApiJson text_or_null(const std::string& text) {
  return text.empty() ? ApiJson(nullptr) : ApiJson(text);
}

ApiJson time_json(core::WallMs at_ms) {
  if (at_ms <= 0) return nullptr;
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(std::time_t{at_ms / 1000}),
                     at_ms % 1000);
}

ApiJson ready_json(const ApiMoment& moment) {
  const ContainerStatus& status = moment.status;
  const auto self = moment.view->nodes.find(status.self);
  const bool is_known = self != moment.view->nodes.end();
  const bool is_registered = is_known && self->second.epoch != core::Epoch{};
  const bool is_ready = status.has_quorum && !status.is_fenced && is_registered;
  ApiJson json{{"ready", is_ready},
               {"quorum", status.has_quorum},
               {"fenced", status.is_fenced},
               {"leader", status.leader ? ApiJson(node_name(*moment.view, *status.leader))
                                        : ApiJson(nullptr)},
               {"role", is_known ? ApiJson(name_of(self->second.role)) : ApiJson(nullptr)},
               {"node", node_name(*moment.view, status.self)}};
  add_own_clocks(moment, json);
  if (!is_known) {
    json["reason"] =
        "this node is not in the cluster's member list; it is still catching up, was removed, or "
        "must rejoin after a forced quorum recovery; if it cannot connect to other nodes, check "
        "its log and its clock";
  } else if (status.is_fenced) {
    json["reason"] = status.fenced_because;
  } else if (!status.has_quorum) {
    json["reason"] = "this node cannot reach a quorum of voters";
  } else if (!is_registered) {
    json["reason"] = "this node is starting for the first time and has not registered yet";
  }
  return json;
}

ApiJson cluster_json(const State& state) {
  ApiJson rotation;
  if (state.rotation.step != container::RotationStep::none) {
    rotation = {{"step", static_cast<int>(state.rotation.step)}, {"waits_for", ApiJson::array()}};
  }
  for (const core::NodeId node : awaited_by_rotation(state)) {
    rotation["waits_for"].push_back(state.nodes.at(node).name);
  }
  return {{"name", state.cluster.label},
          {"id", core::text_of(state.cluster.identity)},
          {"generation", state.cluster.generation},
          {"format_level", state.cluster.format_level},
          {"newest_format", container::kNewestFormat},
          {"key_rotation", std::move(rotation)}};
}

ApiJson nodes_json(const ApiMoment& moment) {
  ApiJson list = ApiJson::array();
  std::map<core::NodeId, std::size_t> instances = count_instances(*moment.view);
  const container::NetworkHealth health(*moment.view);
  for (const auto& [id, row] : moment.view->nodes) {
    list.push_back(node_row(moment, health, id, row, instances[id]));
    if (id == moment.status.self) add_own_clocks(moment, list.back());
  }
  ApiJson warnings = voter_warnings(*moment.view);
  for (const std::string& warning : disk_warnings(*moment.view)) warnings.push_back(warning);
  for (const std::string& warning : network_warnings(*moment.view)) warnings.push_back(warning);
  for (const std::string& warning : moment.view->ceph.warnings) warnings.push_back(warning);
  if (!moment.status.clock_warning.empty()) warnings.push_back(moment.status.clock_warning);
  for (const std::string& warning : volume_backup_warnings(*moment.view, moment.date_ms())) {
    warnings.push_back(warning);
  }
  return ApiJson{{"nodes", std::move(list)}, {"warnings", std::move(warnings)}};
}

std::optional<ApiJson> node_json(const ApiMoment& moment, const std::string& name) {
  const auto id = find_node_id(*moment.view, name);
  if (!id) return std::nullopt;
  const NodeRow& row = moment.view->nodes.at(*id);
  const container::NetworkHealth health(*moment.view);
  ApiJson node = node_row(moment, health, *id, row, count_instances(*moment.view)[*id]);
  node["epoch"] = core::raw(row.epoch);
  node["hostname"] = row.facts.hostname;
  node["build"] = row.facts.build;
  node["api"] = text_or_null(row.facts.api);
  node["cpus"] = static_cast<double>(row.facts.capacity.nano_cpus) / 1e9;
  node["memory_bytes"] = row.facts.capacity.memory_bytes;
  node["docker"] = row.facts.has_engine;
  node["guard"] = row.facts.has_guard;
  node["keeps_newest_settings"] = row.settings == moment.view->settings_version;
  if (*id == moment.status.self) add_own_clocks(moment, node);
  ApiJson runs = ApiJson::array();
  for (const auto& [key, instance] : moment.view->instances) {
    if (instance.node == *id) runs.push_back(*instance_json(moment, key));
  }
  node["instances"] = std::move(runs);
  return node;
}

ApiJson events_json(const ApiMoment& moment, std::optional<core::Index> after, std::size_t limit) {
  const auto& events = moment.view->events;
  const auto most = static_cast<std::ptrdiff_t>(std::min(events.size(), limit));
  const auto is_new = [&](const auto& event) { return event.index > *after; };
  const auto first =
      after ? std::find_if(events.begin(), events.end(), is_new) : events.end() - most;
  auto end = first + std::min(most, events.end() - first);
  // Whoever goes on after the last index misses none of that entry.
  while (end != first && end != events.end() && end->index == std::prev(end)->index) ++end;
  ApiJson list = ApiJson::array();
  for (auto event = first; event != end; ++event) {
    list.push_back(ApiJson{{"index", core::raw(event->index)},
                           {"at", time_json(event->at_ms)},
                           {"what", event->what},
                           {"text", event->text},
                           {"fields", container::event_fields(*event)}});
  }
  return ApiJson{{"events", std::move(list)}};
}

ApiJson failovers_json(const ApiMoment& moment) {
  ApiJson list = ApiJson::array();
  for (const container::FailoverRow& row : moment.view->failovers) {
    list.push_back(ApiJson{{"node", row.name},
                           {"unreachable_at", time_json(row.flagged_ms)},
                           {"silent_before", core::duration_text(row.silent_ms)},
                           {"instances", row.withdrawn},
                           {"placed", row.placed},
                           {"last_placed_at", time_json(row.last_placed_ms)},
                           {"back_at", time_json(row.back_ms)}});
  }
  return ApiJson{{"failovers", std::move(list)}};
}

ApiJson tokens_json(const ApiMoment& moment) {
  ApiJson list = ApiJson::array();
  for (const auto& [hash, row] : moment.view->tokens) {
    list.push_back(ApiJson{{"id", hash},
                           {"role", name_of(row.role)},
                           {"expires_at", time_json(row.expires_ms)},
                           {"expired", row.expires_ms <= moment.wall_ms}});
  }
  return ApiJson{{"tokens", std::move(list)}};
}

ApiJson failover_settings_json(const State& state) {
  ApiJson graces = ApiJson::array();
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, service] : row.spec.services) {
      if (!service.stop_grace_ms) continue;
      graces.push_back(ApiJson{{"service", stack + "." + name},
                               {"stop_grace", core::duration_text(*service.stop_grace_ms)}});
    }
  }
  ApiJson json;
  for (auto& [name, value] : named_values(state.settings)) json[name] = std::move(value);
  json["version"] = core::raw(state.settings_version);
  json["graces"] = std::move(graces);
  json["compose_stop_grace"] =
      core::duration_text(default_grace_ms(state.settings, container::kComposeStopGraceMs));
  json["warnings"] = container::timing_warnings(state.settings, state.stacks);
  json["unfenced_drives"] = ApiJson::array();
  for (const auto& [drive, id] : state.drive_ids) {
    if (!can_be_fenced(state, drive)) json["unfenced_drives"].push_back(drive);
  }
  return json;
}

ApiJson volume_settings_json(const State& state) {
  return {{"default_drive", state.default_drive}};
}

ApiJson settings_json(const State& state) {
  ApiJson json = failover_settings_json(state);
  json["volumes"] = volume_settings_json(state);
  json["network"] = network_settings_json(state);
  if (state.cluster.supports(container::feature::kVolumeBackups)) {
    json["volume_backups"] = backup_settings_json(state);
  }
  return json;
}

}  // namespace drivers
