#include "containers/service/modules/network/network_module.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {

using container::ProbeResult;
using ports::Task;

namespace {

constexpr core::Time kProbeRequestTimeout = std::chrono::seconds(15);
constexpr core::Time kPortsRequestTimeout = std::chrono::seconds(12);

const char* outcome_name(ProbeResult::Outcome outcome) {
  if (outcome == ProbeResult::Outcome::ok) return "ok";
  return outcome == ProbeResult::Outcome::failed ? "failed" : "skipped";
}

/// Nodes that have never started, or that the cluster has given up on, serve no traffic.
std::set<core::NodeId> reachable_ids(const container::State& state) {
  std::set<core::NodeId> ids = member_ids(state);
  std::erase_if(ids, [&state](core::NodeId id) {
    return !state.nodes.at(id).is_reachable || state.nodes.at(id).epoch == core::Epoch{};
  });
  return ids;
}

}  // namespace

NetworkModule::NetworkModule(ModuleContext context, const NetworkKeeper& network,
                             std::unique_ptr<ports::NetworkProbe> probe)
    : context_(std::move(context)),
      network_(network),
      probe_(std::move(probe)),
      probed_(context_.logic) {
  context_.requests.handle(this, &NetworkModule::on_probe);
  context_.requests.handle(this, &NetworkModule::on_ports);
}

ports::Task<core::Result<api::NetworkCheckList>> NetworkModule::checks() {
  const container::StatePtr view = context_.service.view();
  std::set<core::NodeId> nodes;
  if (!view->network.networks.empty()) nodes = reachable_ids(*view);
  auto replies = co_await poll_nodes(context_, nodes, NetworkProbeRequest(), kProbeRequestTimeout);
  api::NetworkCheckList list;
  for (auto& [node, results] : replies) {
    if (!results) {
      results = std::vector<ProbeResult>{
          {"test packets", ProbeResult::Outcome::skipped, results.error().context}};
    }
    for (const ProbeResult& one : *results) {
      list.checks.push_back({.node = node_name(*view, node),
                             .step = one.step,
                             .result = outcome_name(one.outcome),
                             .detail = one.text,
                             .remedy = unless_empty(one.remedy)});
    }
  }
  co_return list;
}

Task<core::Result<api::StackPorts>> NetworkModule::check_ports(std::string stack) {
  const container::StatePtr view = context_.service.view();
  if (!view->stacks.contains(stack)) co_return no_such("stack", stack);
  const container::StackSpec& spec = view->stacks.at(stack).spec;
  PortsRequest request{view->applied, stack, published_ports_of(spec)};
  PortsReports reports;
  if (!request.ports.empty() || has_assigned_ports(spec)) {
    reports = co_await ask_for_ports(view, std::move(request));
  }
  co_return stack_ports(*view, stack, reports);
}

Task<container::Words> NetworkModule::find_host_conflicts(std::string stack,
                                                          container::StackSpec spec) {
  const container::StatePtr view = context_.service.view();
  PortsRequest request{view->applied, std::move(stack), published_ports_of(spec)};
  const PortsReports reports = co_await ask_for_ports(view, std::move(request));
  co_return host_conflict_warnings(*view, spec, reports);
}

Task<PortsReports> NetworkModule::ask_for_ports(const container::StatePtr& view,
                                                PortsRequest request) {
  return poll_nodes(context_, reachable_ids(*view), std::move(request), kPortsRequestTimeout);
}

Task<core::Result<std::vector<ProbeResult>>> NetworkModule::on_probe(
    NetworkProbeRequest /*request*/) {
  if (!std::exchange(is_probing_, true)) ports::spawn(context_.logic, run_probe());
  co_await probed_.wait();
  co_return results_;
}

Task<void> NetworkModule::run_probe() {
  results_ = co_await probe_->probe();
  is_probing_ = false;
  probed_.notify_all();
}

Task<core::Result<PortsReport>> NetworkModule::on_ports(PortsRequest request) {
  if (network_.facts().problem.empty()) {
    CO_TRY_VOID(co_await network_.await_configured(request.index));
  }
  PortsReport report{.open = network_.open_ports(), .users = {}};
  std::ranges::sort(report.open);
  std::erase_if(request.ports, [&report](const auto& one) {
    return std::ranges::binary_search(report.open, one);
  });
  if (!request.ports.empty()) report.users = co_await probe_->port_users(request.ports);
  const auto containers = co_await context_.engine.list(std::string(), std::string());
  if (containers) add_containers(*context_.service.view(), request, *containers, report);
  co_return report;
}

}  // namespace drivers
