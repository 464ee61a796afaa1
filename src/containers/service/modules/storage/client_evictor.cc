#include "containers/service/modules/storage/client_evictor.h"

#include <fmt/format.h>

#include "containers/model/drives/lossy_mounts.h"
#include "containers/model/storage/ceph_steps.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/storage/storage_messages.h"

namespace drivers {
namespace {

constexpr core::Time kStallCheckInterval = std::chrono::milliseconds(500);
constexpr core::Time kHostPingTimeout = std::chrono::milliseconds(500);

using Silences = std::map<core::NodeId, core::Time>;  // The first failed request to each host.

/// Returns the hosts that have not responded for so long that their writers are dead.
ports::Task<container::Words> find_failed_hosts(const ModuleContext& context,
                                                container::StatePtr view, Silences& silences) {
  std::set<core::NodeId> hosts;
  for (const auto& [name, member] : view->ceph.members) {
    if (const auto id = find_node_id(*view, name)) hosts.insert(*id);
  }
  hosts.erase(context.service.status().self);
  const core::Time sent = context.timers.now();
  const auto responses =
      co_await poll_nodes(context, hosts, StorageClockRequest(), kHostPingTimeout);
  container::Words names;
  for (const auto& [id, response] : responses) {
    if (response) {
      silences.erase(id);
    } else if (sent - silences.try_emplace(id, sent).first->second >=
               lossy_writers_lifetime(view->nodes.at(id))) {
      names.push_back(node_name(*view, id));
    }
  }
  co_return names;
}

}  // namespace

ports::Task<void> evict_failed_clients(const ModuleContext& context, ports::CephHost& host,
                                       std::function<bool()> is_stalled) {
  Silences silences;
  for (std::set<std::string> tried;;) {
    co_await context.timers.sleep_until(context.timers.now() + kStallCheckInterval);
    // The view precedes the evidence, so it cannot have the new mount of a host that has returned.
    const container::StatePtr view = context.service.view();
    const container::Words hosts = co_await find_failed_hosts(context, view, silences);
    if (hosts.empty() || !is_stalled() || !context.service.status().has_quorum) {
      tried.clear();
      continue;
    }
    const auto report = co_await host.report(container::ReportScope::maps);
    if (!report) continue;
    const std::vector<container::CephStep> steps = plan_evictions(*view, *report, hosts);
    for (const container::CephStep& step : steps) {
      if (!tried.insert(step.subject).second) continue;
      const auto done = co_await host.run(step);
      context.log_warning(
          done ? "storage step done: " + describe(step)
               : fmt::format("storage: cannot {}: {}", describe(step), done.error().context));
    }
  }
}

}  // namespace drivers
