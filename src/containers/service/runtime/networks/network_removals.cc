#include "containers/service/runtime/networks/network_removals.h"

#include <algorithm>
#include <chrono>

#include "containers/model/network/address_layout.h"
#include "containers/model/spec/parts.h"

namespace drivers {
namespace {

bool needs_docker_network(const container::State& view, const container::InstanceKey& key,
                          const std::string& docker_name) {
  for (const auto& [name, address] : view.instances.at(key).addresses) {
    if (docker_network_name(name, view.network.networks.at(name)) == docker_name) return true;
  }
  const container::ServiceSpec* service = find_spec(view, key);
  if (service == nullptr) return false;
  const container::StackSpec& stack = view.stacks.at(key.stack).spec;
  return std::ranges::any_of(service->networks, [&](const container::NetworkUse& use) {
    return !stack.networks.at(use.network).is_cluster &&
           network_name(stack, key.stack, use.network) == docker_name;
  });
}

bool is_network_needed(const container::State& view, core::NodeId node,
                       const std::string& docker_name) {
  return std::ranges::any_of(view.instances, [&](const auto& instance) {
    return instance.second.node == node && needs_docker_network(view, instance.first, docker_name);
  });
}

}  // namespace

ports::Task<core::Result<bool>> NetworkRemovals::remove_if_unneeded(std::string name) {
  if (is_network_needed(*view_(), self_, name)) co_return false;
  const std::uint64_t number = ++begun_;
  pending_.insert(number);
  const auto removed = co_await ports_.engine.remove_network(std::move(name));
  pending_.erase(number);
  ended_.notify_all();
  if (!removed) co_return std::unexpected(removed.error());
  co_return true;
}

ports::Task<void> NetworkRemovals::await_pending() {
  // Removals of other names count too: a new network may have the subnet of an old one.
  const std::uint64_t last = begun_;
  while (!pending_.empty() && *pending_.begin() <= last) co_await ended_.wait();
}

ports::Task<std::shared_ptr<void>> NetworkRemovals::take_turn() {
  constexpr core::Time kPause = std::chrono::milliseconds(50);
  while (!turn_.expired()) co_await ports_.timers.sleep_until(ports_.timers.now() + kPause);
  std::shared_ptr<void> turn = std::make_shared<bool>();
  turn_ = turn;
  co_return turn;
}

}  // namespace drivers
