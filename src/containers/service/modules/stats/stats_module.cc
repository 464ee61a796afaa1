#include "containers/service/modules/stats/stats_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {

using ports::Task;

namespace {

// The other metrics matter most when Docker hangs, so a scrape waits only briefly.
constexpr core::Time kScrapeUsageWait = std::chrono::seconds(2);
constexpr core::Time kUsageWait = std::chrono::seconds(8);
constexpr core::Time kStatsRequestTimeout = std::chrono::seconds(10);

}  // namespace

StatsModule::StatsModule(ModuleContext context, std::unique_ptr<ports::ContainerStats> stats,
                         const ExitLogs& exit_logs)
    : context_(std::move(context)),
      stats_(std::move(stats)),
      exit_logs_(exit_logs),
      sampler_(context_, *stats_) {
  context_.requests.handle(this, &StatsModule::on_usage);
  context_.requests.handle(this, &StatsModule::on_health);
}

Task<void> StatsModule::run() {
  return ports::both_of(sampler_.run(), reader_.run());
}

Task<void> StatsModule::refresh_samples() {
  return sampler_.refresh(kScrapeUsageWait);
}

ports::Task<core::Result<api::ClusterStats>> StatsModule::node_stats() {
  const container::StatePtr view = context_.service.view();
  auto collecting = collect(member_ids(*view), "");
  const ClusterUsage usage = co_await std::move(collecting);
  co_return cluster_stats_of(*view, usage);
}

ports::Task<core::Result<api::StackStats>> StatsModule::stack_stats(std::string stack) {
  const container::StatePtr view = context_.service.view();
  if (!view->stacks.contains(stack)) co_return no_such("stack", stack);
  std::set<core::NodeId> nodes;
  for (const auto& [key, row] : view->instances) {
    if (key.stack == stack && row.node != core::NodeId{}) nodes.insert(row.node);
  }
  const ClusterUsage usage = co_await collect(std::move(nodes), stack);
  co_return stack_stats_of(*view, stack, usage);
}

Task<ClusterUsage> StatsModule::collect(std::set<core::NodeId> nodes, std::string stack) {
  return poll_nodes(context_, std::move(nodes), UsageRequest{std::move(stack)},
                    kStatsRequestTimeout);
}

ports::Task<core::Result<api::InstanceHealth>> StatsModule::health(std::string id) {
  const container::StatePtr view = context_.service.view();
  CO_TRY(const auto key, existing_instance(*view, id));
  const auto row = view->instances.find(key);
  const core::NodeId node = row->second.node;
  if (node == core::NodeId{}) {
    co_return core::fail(core::Errc::not_found, id + " has not been placed on a node yet");
  }
  const HealthRequest request{.run = {row->first, row->second.epoch}};
  const auto response = co_await call_if_reachable(context_, node, request, kStatsRequestTimeout);
  if (!response) {
    co_return core::fail(response.error().code,
                         fmt::format("cannot read the health of {} on node {}: {}", id,
                                     node_name(*view, node), response.error().context));
  }
  co_return describe_health(*response);
}

Task<core::Result<NodeUsage>> StatsModule::on_usage(UsageRequest request) {
  co_await sampler_.refresh_with_cpu(kUsageWait);
  co_return local_usage(request.stack);
}

Task<core::Result<ports::HealthReport>> StatsModule::on_health(HealthRequest request) {
  const container::Found* found = container_of(request.run);
  if (found == nullptr) co_return core::fail(core::Errc::not_found, "it has no container");
  co_return co_await stats_->health(found->id);
}

std::vector<Sample> StatsModule::samples() const {
  return usage_samples(placed_runs());
}

std::vector<RunUsage> StatsModule::placed_runs() const {
  const container::StatePtr view = context_.service.view();
  const core::NodeId self = context_.service.status().self;
  std::vector<RunUsage> runs;
  for (const auto& [key, row] : view->instances) {
    if (row.node == self) runs.push_back(usage_of({key, row.epoch}));
  }
  return runs;
}

NodeUsage StatsModule::local_usage(const std::string& stack) const {
  NodeUsage usage{.runs = placed_runs(), .problem = sampler_.problem()};
  for (const container::Found& found : context_.containers()) {
    const bool is_listed =
        std::ranges::find(usage.runs, found.run, &RunUsage::run) != usage.runs.end();
    if (found.may_run() && !is_listed) usage.runs.push_back(usage_of(found.run));
  }
  std::erase_if(usage.runs, [&stack](const RunUsage& run) {
    return !stack.empty() && run.run.instance.stack != stack;
  });
  return usage;
}

RunUsage StatsModule::usage_of(const container::Run& run) const {
  const container::Found* found = container_of(run);
  RunUsage usage{
      .run = run,
      .restarts = exit_logs_.replaced_containers(run, found == nullptr ? "" : found->id)};
  if (found == nullptr) return usage;
  // The label covers the consecutive restarts from before this daemon started.
  usage.restarts = std::max<std::uint64_t>(usage.restarts, found->restarts);
  usage.is_running = found->may_run();
  const UsageSampler::Measurement* measured = sampler_.find(found->id);
  if (measured == nullptr || !usage.is_running) return usage;
  usage.millicores = measured->millicores;
  usage.cpu_ns = measured->usage.cpu_ns;
  if (measured->usage.memory_bytes == 0) return usage;  // The kernel has no memory accounting.
  usage.memory_bytes = measured->usage.memory_bytes;
  usage.memory_limit_bytes = measured->usage.memory_limit_bytes;
  return usage;
}

/// Prefers a running container.
const container::Found* StatsModule::container_of(const container::Run& run) const {
  const container::Found* best = nullptr;
  for (const container::Found& found : context_.containers()) {
    if (found.run == run && (best == nullptr || found.may_run())) best = &found;
  }
  return best;
}

}  // namespace drivers
