#include "containers/service/network/network_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/reconcile/withheld_runs.h"
#include "containers/model/state/features.h"

namespace drivers {

using container::StatePtr;
using ports::Task;

namespace {

constexpr core::Time kCheckInterval = std::chrono::seconds(1);
// Bounds the processor time that a burst of changes takes.
constexpr core::Time kPauseBetweenPasses = std::chrono::milliseconds(50);
constexpr core::Time kConfiguredPoll = std::chrono::milliseconds(25);

}  // namespace

NetworkKeeper::NetworkKeeper(const ContainerNodePorts& ports, core::NodeId self, View view)
    : ports_(ports),
      self_(self),
      view_(std::move(view)),
      woken_(ports.executor),
      passed_(ports.executor) {}

void NetworkKeeper::wake() {
  is_due_ = true;
  woken_.notify_all();
}

void NetworkKeeper::see(const container::Quorum& quorum) {
  witness_.on_quorum(ports_.timers.now());
  if (first_committed_) return;
  first_committed_ = quorum.committed;
  wake();
}

bool NetworkKeeper::is_available(const container::State& view) const {
  return ports_.network != nullptr && view.cluster.supports(container::feature::kClusterNetwork);
}

bool NetworkKeeper::is_ready() const {
  return inspected_ || !is_available(*view_());
}

Task<void> NetworkKeeper::run() {
  if (ports_.network == nullptr) co_return;
  const auto empty_plan = std::make_shared<const container::NetworkPlan>();
  for (;;) {
    const core::Time began = ports_.timers.now();
    const std::uint64_t pass = ++passes_begun_;
    is_due_ = false;
    const bool is_inspected = inspected_ && began - *inspected_ < kCheckInterval;
    if (is_available(*view_()) && !is_inspected) co_await inspect(view_());
    const bool is_current = is_view_current();
    if (is_current && !is_available(*view_())) {
      // A forced quorum recovery can return to a format level without the cluster network.
      (void)co_await ports_.network->apply(empty_plan);
    } else if (is_current && !facts_.public_key.empty()) {
      co_await apply(view_());
    }
    passes_done_ = pass;
    passed_.notify_all();
    co_await ports_.timers.sleep_until(began + kPauseBetweenPasses);
    if (!is_due_)
      co_await ports::first_of(woken_.wait(), ports_.timers.sleep_until(began + kCheckInterval));
  }
}

Task<void> NetworkKeeper::inspect(StatePtr view) {
  const core::Time began = ports_.timers.now();
  std::vector<std::string> peers;
  for (const auto& [id, node] : view->nodes) {
    if (id != self_) peers.push_back(container::host_of_address(node.facts.address));
  }
  auto host = co_await ports_.network->inspect(std::move(peers));
  if (!host) co_return;
  inspected_ = began;
  if (host->missing != facts_.missing && !host->missing.empty() &&
      view->network.settings.is_enabled) {
    log_warning("this node cannot use the cluster network: " + host->missing);
  }
  facts_.public_key = std::move(host->public_key);
  facts_.missing = std::move(host->missing);
  facts_.link_mtu = host->link_mtu;
  facts_.routes = std::move(host->routes);
  resolver_ = std::move(host->resolver);
}

Task<void> NetworkKeeper::apply(StatePtr view) {
  std::set<container::Run> withheld = find_withheld_runs(*view, self_, containers());
  if (!plan_ || planned_ != view->applied || withheld != withheld_) {
    withheld_ = std::move(withheld);
    auto plan = std::make_shared<const container::NetworkPlan>(
        withheld_.empty() ? plan_network(*view, self_)
                          : plan_network(without_addresses_of(*view, withheld_), self_));
    if (!plan_ || *plan != *plan_) plan_ = std::move(plan);
    planned_ = view->applied;
  }
  auto status = co_await ports_.network->apply(plan_);
  const std::string problem =
      status ? "" : "cannot configure the cluster network: " + status.error().context;
  if (problem != facts_.problem) {
    if (status) {
      log_line("the cluster network is configured again");
    } else {
      log_warning(problem);
    }
  }
  facts_.problem = problem;
  if (!status) co_return;
  configured_ = view->applied;
  if (withheld_.empty()) has_applied_all_runs_ = true;
  attached_ = std::move(status->attached);
  silent_ = {status->silent.begin(), status->silent.end()};
  facts_.unreached = std::move(status->unreached);
  if (!witness_.is_reliable(ports_.timers.now())) facts_.unreached.clear();
  facts_.blocked_ports = std::move(status->blocked_ports);
  open_ports_.clear();
  for (const container::IngressPort& port : plan_->ingress) {
    std::string text = text_of(port);
    if (std::ranges::count(facts_.blocked_ports, text) == 0) open_ports_.push_back(std::move(text));
  }
}

Task<core::Result<void>> NetworkKeeper::await_configured(core::Index index) const {
  const core::Time deadline = ports_.timers.now() + kConfigureTimeout;
  const auto is_behind = [this, index] {
    if (facts_.public_key.empty()) return !is_ready();
    return configured_ < index || (view_()->https.settings.is_enabled && proxy_configured_ < index);
  };
  while (is_behind()) {
    if (ports_.timers.now() >= deadline) {
      co_return core::fail(core::Errc::unavailable, "it has not updated its load balancing");
    }
    co_await ports_.timers.sleep_until(ports_.timers.now() + kConfiguredPoll);
  }
  co_return core::Result<void>();
}

Task<core::Result<void>> NetworkKeeper::attach(container::Run run, container::Addresses addresses) {
  if (addresses.empty()) co_return core::Result<void>();
  const std::uint64_t needed = passes_begun_ + 1;
  wake();
  while (ports_.network != nullptr && passes_done_ < needed) co_await passed_.wait();
  const std::string& reason = facts_.missing.empty() ? facts_.problem : facts_.missing;
  if (!reason.empty()) co_return core::fail(core::Errc::unavailable, reason);
  if (withheld_.contains(run)) {
    co_return core::fail(core::Errc::unavailable,
                         "a container from before the forced quorum recovery may have its address, "
                         "and is still stopping on this node");
  }
  for (const auto& [name, address] : addresses) {
    const auto has_it = [address = address](const auto& subnet) {
      return subnet.contains(address);
    };
    if (std::ranges::any_of(attached_, has_it)) continue;
    co_return core::fail(core::Errc::unavailable,
                         fmt::format("network {} is not connected on this node yet", name));
  }
  co_return core::Result<void>();
}

}  // namespace drivers
