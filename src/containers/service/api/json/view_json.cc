#include "containers/service/api/json/view_json.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/apply/generation.h"
#include "containers/model/health/cluster_problems.h"
#include "containers/model/placement/drives.h"
#include "containers/model/spec/stack_behavior.h"
#include "containers/model/state/events.h"
#include "containers/model/state/format.h"
#include "containers/model/state/timing_warnings.h"
#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/service/api/json/backups_json.h"
#include "containers/service/api/json/stack_json.h"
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
core::Nullable<std::string> last_probe(const ApiMoment& moment, core::NodeId id) {
  if (id == moment.status.self) return time_text(moment.wall_ms);
  const ContainerStatus::Probe* probe = probe_of(moment, id);
  if (probe == nullptr || !probe->answered_ago) return std::nullopt;
  return time_text(moment.wall_ms - static_cast<core::WallMs>(core::ms_of(*probe->answered_ago)));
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

api::QuorumClocks quorum_clocks(const ApiMoment& moment) {
  const ContainerStatus& status = moment.status;
  api::QuorumClocks clocks;
  if (status.quorum_age) clocks.quorum_age = core::duration_text(core::ms_of(*status.quorum_age));
  if (status.guard_until) {
    clocks.guard_stops_in = core::duration_text(core::ms_of(*status.guard_until - moment.now));
  }
  return clocks;
}

api::Node node_row(const ApiMoment& moment, const container::NetworkHealth& health, core::NodeId id,
                   const NodeRow& row, std::size_t instances) {
  api::Node node{.name = row.name,
                 .id = core::raw(id),
                 .role = name_of(row.role),
                 .reachable = row.is_reachable,
                 .availability = name_of(row.availability),
                 .fenced = is_fenced(moment, id, row),
                 .leader = moment.status.leader == id,
                 .last_probe = last_probe(moment, id),
                 .problem = unless_empty(problem_of(moment, id, row)),
                 .address = row.facts.address,
                 .labels = row.facts.labels,
                 .disk_full = row.facts.is_disk_full,
                 .instance_count = instances,
                 .network = node_network_status(*moment.view, health, id)};
  for (const auto& [name, drive] : row.facts.drives) node.drives[name] = {drive.is_replicated};
  if (id == moment.status.self) {
    node.quorum = moment.status.has_quorum;
    node.clocks = quorum_clocks(moment);
  }
  return node;
}

}  // namespace

core::Nullable<std::string> unless_empty(std::string text) {
  if (text.empty()) return std::nullopt;
  return text;
}

api::Readiness readiness_of(const ApiMoment& moment) {
  const ContainerStatus& status = moment.status;
  const auto self = moment.view->nodes.find(status.self);
  const bool is_known = self != moment.view->nodes.end();
  const bool is_registered = is_known && self->second.epoch != core::Epoch{};
  api::Readiness readiness{
      .ready = status.has_quorum && !status.is_fenced && is_registered,
      .quorum = status.has_quorum,
      .fenced = status.is_fenced,
      .leader = unless_empty(status.leader ? node_name(*moment.view, *status.leader) : ""),
      .role = {},
      .node = node_name(*moment.view, status.self),
      .clocks = quorum_clocks(moment)};
  if (is_known) readiness.role = name_of(self->second.role);
  if (!is_known) {
    readiness.reason =
        "this node is not in the cluster's member list; it is still catching up, was removed, or "
        "must rejoin after a forced quorum recovery; if it cannot connect to other nodes, check "
        "its log and its clock";
  } else if (status.is_fenced) {
    readiness.reason = status.fenced_because;
  } else if (!status.has_quorum) {
    readiness.reason = "this node cannot reach a quorum of voters";
  } else if (!is_registered) {
    readiness.reason = "this node is starting for the first time and has not registered yet";
  }
  return readiness;
}

api::Cluster describe_cluster(const State& state) {
  api::Cluster cluster{.name = state.cluster.label,
                       .id = core::text_of(state.cluster.identity),
                       .generation = state.cluster.generation,
                       .format_level = state.cluster.format_level,
                       .newest_format = container::kNewestFormat};
  if (state.rotation.step == container::RotationStep::none) return cluster;
  cluster.key_rotation = api::KeyRotation{.step = static_cast<std::uint64_t>(state.rotation.step)};
  for (const core::NodeId node : awaited_by_rotation(state)) {
    cluster.key_rotation->waits_for.push_back(state.nodes.at(node).name);
  }
  return cluster;
}

api::NodeList list_nodes(const ApiMoment& moment) {
  std::vector<api::Node> list;
  std::map<core::NodeId, std::size_t> instances = count_instances(*moment.view);
  const container::NetworkHealth health(*moment.view);
  for (const auto& [id, row] : moment.view->nodes) {
    list.push_back(node_row(moment, health, id, row, instances[id]));
  }
  cluster::Problems problems = host_problems(*moment.view);
  append(problems, moment.status.clock_problems);
  append(problems, volume_backup_problems(*moment.view, moment.date_ms()));
  return {.nodes = std::move(list), .warnings = warnings_of(problems)};
}

api::Node describe_node(const ApiMoment& moment, core::NodeId id) {
  const NodeRow& row = moment.view->nodes.at(id);
  const container::NetworkHealth health(*moment.view);
  api::Node node = node_row(moment, health, id, row, count_instances(*moment.view)[id]);
  node.details =
      api::NodeDetails{.epoch = core::raw(row.epoch),
                       .hostname = row.facts.hostname,
                       .build = row.facts.build,
                       .api = unless_empty(row.facts.api),
                       .cpus = static_cast<double>(row.facts.capacity.nano_cpus) / 1e9,
                       .memory_bytes = row.facts.capacity.memory_bytes,
                       .docker = row.facts.has_engine,
                       .guard = row.facts.has_guard,
                       .keeps_newest_settings = row.settings == moment.view->settings_version};
  node.instances = instances_on_node(moment, id);
  return node;
}

api::EventList select_events(const ApiMoment& moment, std::optional<core::Index> after,
                             std::size_t limit) {
  const auto& events = moment.view->events;
  const auto most = static_cast<std::ptrdiff_t>(std::min(events.size(), limit));
  const auto is_new = [&](const auto& event) { return event.index > *after; };
  const auto first =
      after ? std::find_if(events.begin(), events.end(), is_new) : events.end() - most;
  auto end = first + std::min(most, events.end() - first);
  // Whoever goes on after the last index misses none of that entry.
  while (end != first && end != events.end() && end->index == std::prev(end)->index) ++end;
  api::EventList list;
  for (auto event = first; event != end; ++event) {
    list.events.push_back({.index = core::raw(event->index),
                           .at = time_text(event->at_ms),
                           .what = event->what,
                           .text = event->text,
                           .fields = container::event_fields(*event)});
  }
  return list;
}

api::FailoverList list_failovers(const State& state) {
  api::FailoverList list;
  for (const container::FailoverRow& row : state.failovers) {
    list.failovers.push_back({.node = row.name,
                              .unreachable_at = time_text(row.flagged_ms),
                              .silent_before = core::duration_text(row.silent_ms),
                              .instances = row.withdrawn,
                              .placed = row.placed,
                              .last_placed_at = time_text(row.last_placed_ms),
                              .back_at = time_text(row.back_ms)});
  }
  return list;
}

api::JoinTokenList list_join_tokens(const ApiMoment& moment) {
  api::JoinTokenList list;
  for (const auto& [hash, row] : moment.view->tokens) {
    list.tokens.push_back({.id = hash,
                           .role = name_of(row.role),
                           .expires_at = time_text(row.expires_ms).value_or(""),
                           .expired = row.expires_ms <= moment.wall_ms});
  }
  return list;
}

api::Settings failover_settings(const State& state) {
  using core::duration_text;
  const container::FailoverSettings& failover = state.settings;
  api::Settings settings{
      .node_timeout = duration_text(failover.node_timeout_ms),
      .fence_timeout = duration_text(failover.fence_timeout_ms),
      .probe_interval = duration_text(failover.probe_interval_ms),
      .stop_grace = duration_text(failover.stop_grace_ms),
      .handover = name_of(failover.handover),
      .drive_timeout =
          duration_text(container::drive_timeout_or_default(failover.drive_timeout_ms)),
      .version = core::raw(state.settings_version),
      .compose_stop_grace =
          duration_text(default_grace_ms(failover, container::kComposeStopGraceMs)),
      .warnings = texts_of(timing_problems(failover, state.stacks))};
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, service] : row.spec.services) {
      if (!service.stop_grace_ms) continue;
      settings.graces.push_back({stack + "." + name, duration_text(*service.stop_grace_ms)});
    }
  }
  for (const auto& [drive, id] : state.drive_ids) {
    if (!can_be_fenced(state, drive)) settings.unfenced_drives.push_back(drive);
  }
  return settings;
}

api::VolumeSettings volume_settings(const State& state) {
  return {state.default_drive};
}

api::Settings all_settings(const State& state) {
  api::Settings settings = failover_settings(state);
  settings.volumes = volume_settings(state);
  settings.network = network_settings(state);
  if (state.cluster.supports(container::feature::kVolumeBackups)) {
    settings.volume_backups = volume_backup_settings(state);
  }
  return settings;
}

}  // namespace drivers
