#include "containers/service/modules/health/status_route.h"

#include <algorithm>

#include "base/drivers/problem_report.h"
#include "containers/model/health/cluster_problems.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/service/api/json/stack_json.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/health/health_module.h"

namespace drivers {
namespace {

const char* overview_state(const ApiMoment& moment, const container::NodeRow& node,
                           const cluster::Problems& problems) {
  if (!moment.status.has_quorum) return "unknown";
  if (!node.is_reachable) return "unreachable";
  const auto is_impaired = [&node](const cluster::Problem& one) {
    return one.kind == container::problem::kNodeImpaired.name && one.subject == node.name;
  };
  if (std::ranges::any_of(problems, is_impaired)) return "impaired";
  return node.availability == container::Availability::active ? "up" : name_of(node.availability);
}

}  // namespace

ports::Task<core::Result<api::Status>> show_status(ApiCall& call) {
  HealthModule& health = *call.options.modules.health;
  health.refresh();
  ApiMoment moment = moment_of(call.service, call.timers);
  moment.judges = health.judges();
  const container::State& state = *moment.view;
  api::Status status{.condition = condition_of(health.problems()),
                     .cluster = state.cluster.label,
                     .node = node_name(state, moment.status.self),
                     .quorum = moment.status.has_quorum,
                     .resilience = health.resilience(),
                     .nodes = {},
                     .stacks = {}};
  std::map<core::NodeId, std::uint64_t> counts;
  for (const auto& [key, row] : state.instances) counts[row.node] += is_completed(row) ? 0U : 1U;
  for (const auto& [id, node] : state.nodes) {
    status.nodes.push_back({.name = node.name,
                            .role = name_of(node.role),
                            .state = overview_state(moment, node, health.problems()),
                            .leader = moment.status.has_quorum && moment.status.leader == id,
                            .instances = counts[id]});
    // The forecasts count on this node until the leader marks it unreachable.
    if (status.nodes.back().state == "impaired" && has_quorum_margin(state)) {
      if (status.resilience.survives == true) status.resilience.survives.reset();
      status.resilience.text =
          "the cluster may not survive another failure, because node " + node.name + " is impaired";
    }
  }
  for (const api::Stack& stack : stacks_json(moment).stacks) {
    const api::StackSummary& one = stack.summary;
    if (one.one_off) continue;
    status.stacks.push_back({one.name, one.verdict.value(), one.up, one.instance_count});
  }
  co_return status;
}

}  // namespace drivers
