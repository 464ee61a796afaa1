#include "containers/service/cluster_warnings.h"

#include <set>
#include <utility>

#include "containers/model/network/node_health.h"
#include "containers/model/schedule/full_disks.h"
#include "containers/model/state/timing_warnings.h"
#include "containers/model/state/voters.h"

namespace drivers {

ports::Task<void> log_cluster_warnings(ContainerService& node,
                                       std::function<void(const std::string&)> log,
                                       OwnWarning own) {
  std::set<std::string> logged;
  for (;;) {
    const container::StatePtr view = node.view();
    std::set<std::string> now;
    if (view->cluster.identity.is_known()) {
      for (auto& warning : timing_warnings(view->settings, view->stacks)) now.insert(warning);
      for (auto& warning : voter_warnings(*view)) now.insert(warning);
      for (auto& warning : disk_warnings(*view)) now.insert(warning);
      for (auto& warning : network_warnings(*view)) now.insert(warning);
      now.insert(view->ceph.warnings.begin(), view->ceph.warnings.end());
    }
    // Until it has its own row, a new node's view has the settings of the cluster's past.
    if (view->nodes.contains(node.status().self)) {
      if (auto warning = own(*view)) now.insert(std::move(*warning));
    }
    for (const std::string& warning : now) {
      if (!logged.contains(warning)) log(warning);
    }
    logged = std::move(now);
    co_await node.changed(view->applied);
  }
}

}  // namespace drivers
