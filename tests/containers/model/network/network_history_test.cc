#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "containers/model/apply/apply.h"
#include "containers/model/network/network_plan.h"
#include "containers/model/schedule/schedule.h"
#include "sim/containers/network/name_lookup.h"
#include "tests/containers/model/network/network_world.h"
#include "tests/containers/model/state/random_commands.h"

namespace container {
namespace {
namespace network_history_test {

using cmdlog::Verdict;

/// The runs that may be running, derived from the commands alone.
class PossibleRuns {
 public:
  void see(const Command& command, const State& before, const State& after) {
    if (const auto* placed = std::get_if<PlaceInstance>(&command)) {
      const InstanceRow& row = after.instances.at(placed->instance);
      runs_[{placed->instance, row.epoch}] = {placed->node, row.addresses};
    } else if (const auto* confirmed = std::get_if<ConfirmStopped>(&command)) {
      runs_.erase(confirmed->run);
    } else if (const auto* down = std::get_if<ConfirmDown>(&command)) {
      std::erase_if(runs_, [down](const auto& run) { return run.second.node == down->node; });
    } else if (const auto* given_up = std::get_if<GiveUpRun>(&command)) {
      // A removed node has no tunnel, so its containers cannot use their addresses.
      const bool is_removed = !before.nodes.contains(runs_.at(given_up->run).node);
      if (given_up->why != GivenUp::prompt || is_removed) runs_.erase(given_up->run);
    }
  }

  /// The addresses of these runs and the virtual IPs.
  std::multiset<Ipv4> addresses(const State& state) const {
    std::multiset<Ipv4> all;
    for (const auto& [run, place] : runs_) {
      for (const auto& [network, address] : place.addresses) all.insert(address);
    }
    for (const auto& [name, network] : state.network.networks) {
      for (const auto& [service, address] : network.virtual_ips) all.insert(address);
    }
    return all;
  }

 private:
  struct Place {
    core::NodeId node{};
    Addresses addresses;
  };
  std::map<Run, Place> runs_;
};

/// A virtual IP leads only into its own subnet, and a view names only its clients' subnets.
void expect_isolation(const NetworkPlan& plan) {
  const auto subnet_of = [&plan](Ipv4 address) {
    const auto found = std::ranges::find_if(
        plan.networks, [address](const auto& one) { return one.subnet.contains(address); });
    return found == plan.networks.end() ? 0 : found->subnet.first;
  };
  for (const VirtualIp& one : plan.virtual_ips) {
    for (const Ipv4 backend : one.backends) EXPECT_EQ(subnet_of(backend), subnet_of(one.address));
  }
  for (const NameView& view : plan.names.views) {
    std::set<Ipv4> subnets;
    for (const Ipv4 client : view.addresses) subnets.insert(subnet_of(client));
    for (const auto& [address, name] : sim::visible_records(plan.names, view)) {
      EXPECT_TRUE(subnets.contains(subnet_of(address))) << name;
    }
  }
}

// Q52, Q53.
TEST(NetworkHistoryTest, NoHistoryGivesAnAddressTwoHoldersOrConnectsTwoNetworks) {
  std::size_t reused = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    core::Random random(seed);
    tests::NetworkWorld world;
    world.use_small_subnets();
    State state = world.state();
    PossibleRuns runs;
    std::set<Ipv4> ever_assigned;
    for (int i = 0; i < 1'000 && !HasFailure(); ++i) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", command " << i);
      const auto planned = random.chance(25) ? plan_schedule(state, 1) : std::vector<Command>();
      const Command command = planned.empty() ? tests::random_command(random, state) : planned[0];
      const State before = state;
      const bool is_applied = container::apply(state, command).verdict == Verdict::applied;
      state.applied = next(state.applied);
      if (!is_applied) continue;
      runs.see(command, before, state);
      const std::multiset<Ipv4> held = runs.addresses(state);
      EXPECT_TRUE(std::ranges::adjacent_find(held) == held.end());
      for (const auto& [address, run] : state.leases) {
        if (!before.leases.contains(address) && !ever_assigned.insert(address).second) ++reused;
      }
      expect_isolation(plan_network(state, state.nodes.begin()->first));
    }
  }
  EXPECT_GT(reused, 0U) << "no history reused an address, so none could have shown a conflict";
}

}  // namespace network_history_test
}  // namespace
}  // namespace container
