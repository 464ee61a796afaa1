#include "containers/service/modules/stats/stats_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "containers/service/api/names.h"

namespace drivers {
namespace {

using UsageValue = std::optional<std::uint64_t>;

double cpu_percent(std::uint64_t millicores) {
  return static_cast<double>(millicores) / 10;
}

api::Strings usage_warnings(const container::State& state, const ClusterUsage& usage) {
  api::Strings warnings;
  for (const auto& [node, report] : usage) {
    const std::string& problem = report ? report->problem : report.error().context;
    if (report && problem.empty()) continue;
    warnings.push_back(
        fmt::format("cannot measure containers on node {}: {}", node_name(state, node), problem));
  }
  return warnings;
}

const RunUsage* find_run_usage(const ClusterUsage& usage, core::NodeId node,
                               const container::Run& run) {
  const auto report = usage.find(node);
  if (report == usage.end() || !report->second) return nullptr;
  const std::vector<RunUsage>& runs = report->second->runs;
  const auto found = std::ranges::find(runs, run, &RunUsage::run);
  return found == runs.end() ? nullptr : &*found;
}

void add_node_totals(api::NodeStats& node, const NodeUsage& usage) {
  std::uint64_t millicores = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t restarts = 0;
  for (const RunUsage& run : usage.runs) {
    millicores += run.millicores.value_or(0);
    memory_bytes += run.memory_bytes.value_or(0);
    restarts += run.restarts;
  }
  node.containers = std::ranges::count_if(usage.runs, &RunUsage::is_running);
  node.restarts = restarts;
  if (!usage.problem.empty()) return;
  node.use.cpu_percent = cpu_percent(millicores);
  if (memory_bytes > 0 || *node.containers == 0) node.use.memory_bytes = memory_bytes;
}

}  // namespace

api::StackStats stack_stats_of(const container::State& state, const std::string& stack,
                               const ClusterUsage& usage) {
  api::StackStats stats{.instances = {}, .warnings = usage_warnings(state, usage)};
  for (const auto& [key, row] : state.instances) {
    if (key.stack != stack) continue;
    api::InstanceStats instance{.id = text_of(key)};
    if (row.node != core::NodeId{}) instance.node = node_name(state, row.node);
    if (const RunUsage* run = find_run_usage(usage, row.node, {key, row.epoch})) {
      if (run->millicores) instance.use.cpu_percent = cpu_percent(*run->millicores);
      instance.use.memory_bytes = run->memory_bytes;
      instance.memory_limit_bytes = run->memory_limit_bytes;
      instance.restarts = run->restarts;
    }
    stats.instances.push_back(std::move(instance));
  }
  return stats;
}

api::ClusterStats cluster_stats_of(const container::State& state, const ClusterUsage& usage) {
  api::ClusterStats stats{.nodes = {}, .warnings = usage_warnings(state, usage)};
  for (const auto& [id, row] : state.nodes) {
    stats.nodes.push_back({.name = row.name,
                           .cpus = static_cast<double>(row.facts.capacity.nano_cpus) / 1e9,
                           .memory_limit_bytes = row.facts.capacity.memory_bytes});
    const auto report = usage.find(id);
    if (report != usage.end() && report->second)
      add_node_totals(stats.nodes.back(), *report->second);
  }
  return stats;
}

api::InstanceHealth describe_health(const ports::HealthReport& report) {
  api::InstanceHealth health{.status = report.status, .failing_streak = report.failing_streak};
  for (const ports::HealthReport::Check& check : report.checks) {
    health.checks.push_back({.started_at = time_text(check.started_ns / 1'000'000),
                             .exit_code = check.exit_code,
                             .output = check.output});
  }
  return health;
}

std::vector<Sample> usage_samples(const std::vector<RunUsage>& runs) {
  std::vector<Sample> samples;
  const auto add = [&](const char* name, const char* help, Sample::Kind kind, auto field,
                       double divisor) {
    for (const RunUsage& run : runs) {
      const UsageValue value = run.*field;
      if (!value) continue;
      const container::InstanceKey& key = run.run.instance;
      samples.push_back(sample_of(std::string("clouduler_container_instance_") + name, help, kind,
                                  static_cast<double>(*value) / divisor));
      // Prometheus uses the label `instance` for the scraped target.
      samples.back().labels = {
          {"stack", key.stack}, {"service", key.service}, {"slot", std::to_string(key.slot)}};
    }
  };
  add("cpu_seconds_total", "CPU time that the instance's current container has used",
      Sample::Kind::counter, &RunUsage::cpu_ns, 1e9);
  add("memory_bytes", "Memory that the instance's container uses, without inactive page cache",
      Sample::Kind::gauge, &RunUsage::memory_bytes, 1);
  add("memory_limit_bytes", "Memory limit of the instance's container, or the machine's memory",
      Sample::Kind::gauge, &RunUsage::memory_limit_bytes, 1);
  add("restarts_total", "Number of restarts of the instance since it was last placed or updated",
      Sample::Kind::counter, &RunUsage::restarts, 1);
  return samples;
}

}  // namespace drivers
