#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "containers/service/api/api_call.h"
#include "containers/service/modules/stats/stats_json.h"
#include "containers/service/modules/stats/usage_sampler.h"
#include "containers/service/runtime/exit_logs.h"

namespace drivers {

/// The routes for resource use and health check results, and the metrics of this node's instances.
class StatsModule final : public Module {
 public:
  StatsModule(ModuleContext context, std::unique_ptr<ports::ContainerStats> stats,
              const ExitLogs& exit_logs);

  ApiTask node_stats();
  ApiTask stack_stats(std::string stack);
  ApiTask health(std::string id);

  ports::Task<void> run() override { return sampler_.run(); }
  ports::Task<void> refresh_samples() override;
  std::vector<Sample> samples() const override;

 private:
  ports::Task<ClusterUsage> collect(std::set<core::NodeId> nodes, std::string stack);

  ports::Task<core::Result<std::string>> on_request(std::string body);
  std::vector<RunUsage> placed_runs() const;
  NodeUsage local_usage(const std::string& stack) const;
  RunUsage usage_of(const container::Run& run) const;
  const container::Found* container_of(const container::Run& run) const;

  ModuleContext context_;
  std::unique_ptr<ports::ContainerStats> stats_;
  const ExitLogs& exit_logs_;
  UsageSampler sampler_;
};

inline ApiTask show_node_stats(ApiCall& call) {
  return call.options.modules.stats->node_stats();
}

inline ApiTask show_stack_stats(ApiCall& call) {
  return call.options.modules.stats->stack_stats(call.name);
}

inline ApiTask show_instance_health(ApiCall& call) {
  return call.options.modules.stats->health(call.name);
}

}  // namespace drivers
