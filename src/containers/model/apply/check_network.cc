#include "containers/model/apply/check_network.h"

#include <fmt/format.h>

#include <set>

#include "containers/model/network/address_layout.h"
#include "containers/model/network/allocation.h"
#include "containers/model/network/network_settings.h"

namespace container {
namespace {

class NetworkCheck {
 public:
  explicit NetworkCheck(const State& state) : state_(state) {}

  std::string run() {
    if (!check(state_.network.settings)) return "the network settings are invalid";
    check_subnets();
    if (!broken_.empty()) return broken_;
    for (const auto& [name, row] : state_.network.networks) {
      for (const auto& [service, address] : row.virtual_ips) add(name, address);
    }
    for (const auto& [key, row] : state_.instances) {
      if (row.node == core::NodeId{} && !row.addresses.empty()) {
        note(fmt::format("{} has an address but no node", text_of(key)));
      }
      add_run({key, row.epoch}, row.addresses);
    }
    for (const auto& [run, row] : state_.leaving) add_run(run, row.addresses);
    if (leases_ != state_.leases) note("the index of addresses does not match the runs");
    for (const auto& [name, row] : state_.stacks) check_networks_exist(name, row.spec);
    return broken_;
  }

 private:
  void note(std::string rule) {
    if (broken_.empty()) broken_ = std::move(rule);
  }

  void check_subnets() {
    std::set<Subnet> subnets;
    for (const auto& [name, row] : state_.network.networks) {
      const bool is_valid = row.subnet.is_valid() && row.subnet.prefix < kLocalPrefix;
      if (!is_valid || !subnets.insert(row.subnet).second) {
        return note(fmt::format("network {} has an invalid or duplicate subnet", name));
      }
    }
    const Subnet* previous = nullptr;
    for (const Subnet& subnet : subnets) {
      if (previous != nullptr && previous->overlaps(subnet)) {
        note(fmt::format("subnets {} and {} overlap", text_of(*previous), text_of(subnet)));
      }
      previous = &subnet;
    }
  }

  void add(const std::string& network, Ipv4 address) {
    const auto row = state_.network.networks.find(network);
    const bool is_inside = row != state_.network.networks.end() &&
                           address >= row->second.subnet.first + kLocalAddresses &&
                           address < row->second.subnet.last();
    if (!is_inside) note(fmt::format("{} is not in network {}", ipv4_text(address), network));
    if (!held_.insert(address).second) note(fmt::format("{} has two holders", ipv4_text(address)));
  }

  void add_run(const Run& run, const Addresses& addresses) {
    for (const auto& [network, address] : addresses) {
      add(network, address);
      leases_.emplace(address, run);
    }
  }

  void check_networks_exist(const std::string& stack, const StackSpec& spec) {
    for (const auto& [name, service] : spec.services) {
      for (const std::string& network : cluster_networks_of(spec, stack, service)) {
        if (state_.network.networks.contains(network)) continue;
        note(fmt::format("stack {} uses network {}, which does not exist", stack, network));
      }
    }
  }

  const State& state_;
  std::set<Ipv4> held_;
  std::map<Ipv4, Run> leases_;
  std::string broken_;
};

}  // namespace

std::string check_network(const State& state) {
  return NetworkCheck(state).run();
}

}  // namespace container
