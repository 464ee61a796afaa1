#include "containers/service/runtime/network_sweep.h"

#include <chrono>
#include <utility>

#include "containers/model/reconcile/labels.h"

namespace drivers {
namespace {

// Something that nobody placed may use it.
constexpr core::Time kSweepPause = std::chrono::minutes(1);

}  // namespace

ports::Task<void> NetworkSweep::run() {
  const std::set<std::string> here = stacks_();
  if (swept_for_ == here || ports_.timers.now() < not_before_) co_return;
  const auto networks = co_await ports_.engine.networks();
  if (!networks) co_return;
  bool is_done = true;
  for (const ports::NetworkConfig& network : *networks) {
    const auto cluster = network.labels.find(container::kClusterLabel);
    if (cluster == network.labels.end() || cluster->second != cluster_) continue;
    const std::string stack = container::is_cluster_bridge(network.labels)
                                  ? key_of_bridge(network.name)
                                  : container::owner_of_network(network.labels);
    // Asked each time: an instance may have come meanwhile.
    if (stack.empty() || stacks_().contains(stack)) continue;
    const auto removed = co_await removals_.remove_if_unneeded(network.name);
    is_done = is_done && removed.has_value();
  }
  if (is_done) swept_for_ = here;
  not_before_ = is_done ? core::Time{} : ports_.timers.now() + kSweepPause;
}

}  // namespace drivers
