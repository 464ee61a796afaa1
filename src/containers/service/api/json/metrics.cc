#include "containers/service/api/json/metrics.h"

#include <algorithm>
#include <map>
#include <string>

#include "base/drivers/metrics_text.h"
#include "containers/model/state/timing_warnings.h"
#include "containers/service/api/names.h"

namespace drivers {
namespace {

Sample gauge(const char* name, const char* help, double value) {
  return sample_of(std::string("clouduler_container_") + name, help, Sample::Kind::gauge, value);
}

Sample gauge(const char* name, const char* help, std::size_t value) {
  return gauge(name, help, static_cast<double>(value));
}

double seconds(core::Time time) {
  return static_cast<double>(time.count()) / 1e6;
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
            container::timing_warnings(state.settings, state.stacks).size())};
  if (status.guard_until) {
    samples.push_back(gauge("guard_seconds",
                            "Seconds until the guard stops this node's containers unless the "
                            "daemon renews the deadline",
                            seconds(*status.guard_until - moment.now)));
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
  for (const auto& [key, row] : state.instances) states[name_of(row.seen.state)] += 1;
  for (const auto& [name, count] : states) {
    samples.push_back(gauge("instances", "Number of instances by last reported state", count));
    samples.back().labels = {{"state", name}};
  }
  return samples;
}

}  // namespace drivers
