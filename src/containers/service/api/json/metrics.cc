#include "containers/service/api/json/metrics.h"

#include <algorithm>
#include <map>
#include <string>

#include "base/drivers/metrics_text.h"
#include "containers/model/network/allocation.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/state/timing_warnings.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_table.h"
#include "containers/service/api/names.h"
#include "containers/service/api/network/network_json.h"

namespace drivers {
namespace {

Sample gauge(const char* name, const char* help, double value) {
  return sample_of(std::string("clouduler_container_") + name, help, Sample::Kind::gauge, value);
}

Sample gauge(const char* name, const char* help, std::size_t value) {
  return gauge(name, help, static_cast<double>(value));
}

double in_seconds(core::Time time) {
  return static_cast<double>(time.count()) / 1e6;
}

void add_node_network_samples(const container::State& state, const container::NetworkHealth& health,
                              std::vector<Sample>& samples) {
  const auto add = [&](const char* name, const char* help, const auto& is_true) {
    for (const auto& [id, row] : state.nodes) {
      samples.push_back(gauge(name, help, std::size_t{is_true(id)}));
      samples.back().labels = {{"node", row.name}};
    }
  };
  add("network_tunnel_up",
      "1 if the node is reachable and its cluster network has no known problem, otherwise 0",
      [&](core::NodeId id) {
        return state.nodes.at(id).is_reachable && health.problem(id).empty();
      });
  add("network_fenced", "1 if the other nodes drop the node's container traffic, otherwise 0",
      [&](core::NodeId id) { return health.is_fenced(id); });
  add("network_suspect", "1 if the node missed two probes and has not responded since, otherwise 0",
      [&](core::NodeId id) { return state.network.suspects.contains(id); });
  const container::FloatingIpRow& floating = state.network.floating;
  if (state.network.settings.floating_ip == 0) return;
  add("floating_ip_holder", "1 if the node holds the floating IP and may renew it, otherwise 0",
      [&](core::NodeId id) { return floating.holder == id && !floating.is_withdrawn; });
}

void add_network_samples(const container::State& state, std::vector<Sample>& samples) {
  const container::NetworkHealth health(state);
  if (is_network_in_use(state)) add_node_network_samples(state, health, samples);
  for (const auto& [name, row] : state.network.networks) {
    samples.push_back(gauge("network_free_addresses",
                            "Number of addresses that the network can still assign",
                            static_cast<double>(free_addresses(state, row))));
    samples.back().labels = {{"network", name}};
  }
  std::vector<Sample> healthy;  // The samples of one metric must be adjacent.
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, service] : row.spec.services) {
      const auto backends = service_backends(state, health, {stack, name});
      samples.push_back(
          gauge("service_backends", "Number of the service's placed instances", backends.size()));
      healthy.push_back(gauge("service_healthy_backends",
                              "Number of the service's instances that get new connections",
                              count_serving(health, backends)));
      samples.back().labels = healthy.back().labels = {{"stack", stack}, {"service", name}};
    }
  }
  samples.insert(samples.end(), healthy.begin(), healthy.end());
}

void add_update_samples(const container::State& state, std::vector<Sample>& samples) {
  using container::UpdatePhase;
  const auto add = [&](const char* name, const char* help, const auto& is_true) {
    for (const auto& [stack, row] : state.stacks) {
      for (const auto& [service, update] : row.updates) {
        samples.push_back(gauge(name, help, std::size_t{is_true(update)}));
        samples.back().labels = {{"stack", stack}, {"service", service}};
      }
    }
  };
  add("service_update_paused",
      "1 if the service's update or rollback is paused by failing instances, otherwise 0",
      [](const container::UpdateRow& update) {
        return update.phase == UpdatePhase::paused || update.phase == UpdatePhase::rollback_paused;
      });
  add("service_rolled_back",
      "1 if the service's latest update was or is being rolled back, otherwise 0",
      [](const container::UpdateRow& update) { return is_rollback(update.phase); });
}

void add_volume_samples(const container::State& state, std::vector<Sample>& samples) {
  using container::VolumePhase;
  if (!state.cluster.supports(container::feature::kVolumeRows)) return;
  std::map<VolumePhase, std::size_t> counts;
  for (const auto& [key, row] : state.volumes.rows) counts[row.phase] += 1;
  for (const VolumePhase phase :
       {VolumePhase::expected, VolumePhase::present, VolumePhase::missing, VolumePhase::staged,
        VolumePhase::retiring, VolumePhase::retired, VolumePhase::deleting}) {
    samples.push_back(gauge("volumes", "Number of recorded volume copies by phase", counts[phase]));
    samples.back().labels = {{"phase", name_of(phase)}};
  }
}

}  // namespace

std::vector<Sample> container_samples(const ApiMoment& moment) {
  const container::State& state = *moment.view;
  const ContainerStatus& status = moment.status;
  std::vector<Sample> samples{
      gauge("applied_index", "Index of the last command log entry that this node applied",
            core::raw(state.applied)),
      gauge("quorum", "1 if this node has confirmed a quorum, otherwise 0",
            std::size_t{status.has_quorum}),
      gauge("fenced", "1 if this node has fenced itself and stops its containers, otherwise 0",
            std::size_t{status.is_fenced}),
      gauge("leader", "1 if this node is the leader, otherwise 0", std::size_t{status.is_leader}),
      gauge("stacks", "Number of deployed stacks", state.stacks.size()),
      gauge("leaving_runs", "Number of containers that must stop and are not yet confirmed stopped",
            state.leaving.size()),
      gauge("timing_warnings", "Number of warnings about failover settings that are unsafe or slow",
            timing_problems(state.settings, state.stacks).size())};
  if (status.guard_until) {
    samples.push_back(gauge("guard_seconds",
                            "Seconds until the guard stops this node's containers unless the "
                            "daemon renews the deadline",
                            in_seconds(*status.guard_until - moment.now)));
  }
  for (const auto& [id, row] : state.nodes) {
    samples.push_back(gauge("node_reachable",
                            "1 if the cluster considers the node reachable, otherwise 0",
                            std::size_t{row.is_reachable}));
    samples.back().labels = {{"node", row.name}};
  }
  if (!state.backup.place.url.empty()) {
    const container::BackupRow& backup = state.backup;
    samples.push_back(gauge("backup_failing", "1 if the last backup attempt failed, otherwise 0",
                            std::size_t{!backup.problem.empty()}));
    samples.push_back(gauge("backup_saved_timestamp_seconds",
                            "Unix time at which the backup repository was last brought up to date",
                            static_cast<double>(backup.saved_ms) / 1e3));
  }
  std::map<std::string, std::size_t> states;
  for (const auto& [key, row] : state.instances) {
    states[is_stopped(state, key, row) ? "stopped" : name_of(row.seen.state)] += 1;
  }
  for (const auto& [name, count] : states) {
    samples.push_back(gauge("instances", "Number of instances by last reported state", count));
    samples.back().labels = {{"state", name}};
  }
  add_network_samples(state, samples);
  add_update_samples(state, samples);
  add_volume_samples(state, samples);
  return samples;
}

}  // namespace drivers
