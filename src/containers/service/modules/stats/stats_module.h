#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "containers/service/api/api_call.h"
#include "containers/service/modules/stats/problem_reader.h"
#include "containers/service/modules/stats/stats_json.h"
#include "containers/service/modules/stats/usage_sampler.h"
#include "containers/service/runtime/exit_logs.h"

namespace drivers {

/// The routes for resource use and health check results, and the metrics of this node's instances.
class StatsModule final : public Module {
 public:
  StatsModule(ModuleContext context, std::unique_ptr<ports::ContainerStats> stats,
              const ExitLogs& exit_logs);

  ports::Task<core::Result<api::ClusterStats>> node_stats();
  ports::Task<core::Result<api::StackStats>> stack_stats(std::string stack);
  ports::Task<core::Result<api::InstanceHealth>> health(std::string id);

  ports::Task<void> run() override;
  ports::Task<void> refresh_samples() override;
  std::vector<Sample> samples() const override;
  cluster::Problems find_problems() override { return reader_.problems(); }

 private:
  ports::Task<ClusterUsage> collect(std::set<core::NodeId> nodes, std::string stack);

  ports::Task<core::Result<NodeUsage>> on_usage(UsageRequest request);
  ports::Task<core::Result<ports::HealthReport>> on_health(HealthRequest request);
  std::vector<RunUsage> placed_runs() const;
  NodeUsage local_usage(const std::string& stack) const;
  RunUsage usage_of(const container::Run& run) const;
  const container::Found* container_of(const container::Run& run) const;

  ModuleContext context_;
  std::unique_ptr<ports::ContainerStats> stats_;
  const ExitLogs& exit_logs_;
  UsageSampler sampler_;
  ProblemReader reader_{context_, *stats_};
};

inline ports::Task<core::Result<api::ClusterStats>> show_node_stats(ApiCall& call) {
  return call.options.modules.stats->node_stats();
}

inline ports::Task<core::Result<api::StackStats>> show_stack_stats(ApiCall& call) {
  return call.options.modules.stats->stack_stats(call.name);
}

inline ports::Task<core::Result<api::InstanceHealth>> show_instance_health(ApiCall& call) {
  return call.options.modules.stats->health(call.name);
}

}  // namespace drivers
