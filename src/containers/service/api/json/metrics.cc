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
      gauge("applied_index", "Last command applied", core::raw(state.applied)),
      gauge("quorum", "1 if this node is sure of a quorum", std::size_t{status.has_quorum}),
      gauge("fenced", "1 if this node stops what it runs", std::size_t{status.is_fenced}),
      gauge("leader", "1 if this node leads", std::size_t{status.is_leader}),
      gauge("stacks", "Stacks deployed", state.stacks.size()),
      gauge("leaving_runs", "Containers that were taken away and are not known to have stopped",
            state.leaving.size()),
      gauge("timing_warnings", "Settings that are allowed and not safe, or slow",
            container::timing_warnings(state.settings, state.stacks).size())};
  if (status.guard_until) {
    samples.push_back(gauge("guard_seconds", "Until the guard stops what runs here, unless renewed",
                            seconds(*status.guard_until - moment.now)));
  }
  for (const auto& [id, row] : state.nodes) {
    samples.push_back(gauge("node_reachable", "1 if the cluster counts on the node",
                            std::size_t{row.is_reachable}));
    samples.back().labels = {{"node", row.name}};
  }
  if (!state.backup.place.url.empty()) {
    const container::BackupRow& backup = state.backup;
    samples.push_back(gauge("backup_failing", "1 if the last try to back the cluster up failed",
                            std::size_t{!backup.problem.empty()}));
    samples.push_back(gauge("backup_saved_timestamp_seconds",
                            "When the remote last had all there was",
                            static_cast<double>(backup.saved_ms) / 1e3));
  }
  std::map<std::string, std::size_t> states;
  for (const auto& [key, row] : state.instances) states[name_of(row.seen.state)] += 1;
  for (const auto& [name, count] : states) {
    samples.push_back(gauge("instances", "Instances, by what was last seen of them", count));
    samples.back().labels = {{"state", name}};
  }
  return samples;
}

}  // namespace drivers
