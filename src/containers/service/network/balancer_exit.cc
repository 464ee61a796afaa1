#include "containers/service/network/balancer_exit.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/network/node_health.h"

namespace drivers {

using ports::Task;

namespace {

// A node that has not confirmed within this time no longer holds up the stop.
constexpr core::Time kConfirmTimeout = NetworkKeeper::kConfigureTimeout;
constexpr core::Time kConfirmRetryPause = std::chrono::milliseconds(250);

}  // namespace

BalancerExit::BalancerExit(const ContainerNodePorts& ports, NodeRequests& requests,
                           const NetworkKeeper& network, core::NodeId self, View view)
    : ports_(ports),
      requests_(requests),
      network_(network),
      self_(self),
      view_(std::move(view)),
      woken_(ports.executor),
      answered_(ports.executor) {
  requests_.handle<BalancingRequest>([this](core::NodeId, BalancingRequest request) {
    return network_.await_configured(request.index);
  });
}

bool BalancerExit::has_left(const container::Run& run) const {
  const auto found = exits_.find(run);
  return found != exits_.end() && found->second.has_left;
}

Task<void> BalancerExit::run() {
  for (;;) {
    const container::StatePtr view = view_();
    const std::optional<core::Time> next = release_due(*view);
    std::map<container::Run, core::Time> delays;
    for (const auto& [run, row] : view->leaving) {
      if (row.node != self_ || row.stop_delay_ms == 0 || exits_.contains(run)) continue;
      delays[run] = core::from_ms(row.stop_delay_ms);
    }
    if (!delays.empty()) {
      co_await await_nodes(view);
      for (const auto& [run, delay] : delays) exits_[run].at = ports_.timers.now() + delay;
    } else if (next) {
      co_await ports::first_of(woken_.wait(), ports_.timers.sleep_until(*next));
    } else {
      co_await woken_.wait();
    }
  }
}

/// Returns when the next delay ends.
std::optional<core::Time> BalancerExit::release_due(const container::State& view) {
  std::erase_if(exits_, [&view](const auto& one) { return !view.leaving.contains(one.first); });
  std::optional<core::Time> next;
  for (auto& [run, exit] : exits_) {
    if (exit.at > ports_.timers.now()) {
      next = std::min(next.value_or(exit.at), exit.at);
    } else if (!std::exchange(exit.has_left, true)) {
      on_left();
    }
  }
  return next;
}

Task<void> BalancerExit::await_nodes(container::StatePtr view) {
  const container::NetworkHealth health(*view);
  for (const auto& [id, node] : view->nodes) {
    if (!node.is_reachable || health.is_doubtful(id)) continue;
    awaited_ += 1;
    ports::spawn(ports_.executor, ask(id, node.name, view->applied));
  }
  while (awaited_ > 0) co_await answered_.wait();
}

Task<void> BalancerExit::ask(core::NodeId node, std::string name, core::Index index) {
  const auto confirmed = co_await confirm(node, index);
  if (!confirmed) {
    log_warning(fmt::format("stopping a container that node {} may still send connections to: {}",
                            name, confirmed.error().context));
  }
  awaited_ -= 1;
  answered_.notify_all();
}

/// Retries, because a node keeps balancing connections while its daemon restarts.
Task<core::Result<void>> BalancerExit::confirm(core::NodeId node, core::Index index) {
  const BalancingRequest request{index};
  const core::Time deadline = ports_.timers.now() + kConfirmTimeout;
  for (;;) {
    const auto response = co_await requests_.call(node, request, deadline - ports_.timers.now());
    const bool is_older_release = !response && response.error().code == core::Errc::conflict;
    if (response || is_older_release) co_return response;
    co_await ports_.timers.sleep_until(
        std::min(ports_.timers.now() + kConfirmRetryPause, deadline));
    if (ports_.timers.now() >= deadline) co_return response;
  }
}

}  // namespace drivers
