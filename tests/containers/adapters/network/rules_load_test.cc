#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/adapters/network/firewall.h"
#include "tests/containers/adapters/network/private_namespace.h"

namespace adapters::network {
namespace {
namespace rules_load_test {

using container::host_rules;
using container::Ipv4;
using container::make_ipv4;
using container::NetworkPlan;
using container::router_rules;
using container::Subnet;
using testing::HasSubstr;
using testing::Not;

constexpr Subnet kSubnet{make_ipv4(10, 84, 0, 0), 22};

/// Loads a script and returns the resulting rules.
std::string load(const std::string& script) {
  const auto loaded = load_rules(script);
  EXPECT_TRUE(loaded) << loaded.error().context;
  return run_tool({"nft", "list", "ruleset"}).value_or("");
}

/// Both scripts must load, and each must replace the table of the other.
void expect_loads(const NetworkPlan& plan, const std::string& in_router,
                  const std::string& on_host) {
  tests::in_private_namespace([&] {
    EXPECT_THAT(load(router_rules(plan)), HasSubstr(in_router));
    const std::string host = load(host_rules(plan.subnets, plan.ingress));
    EXPECT_THAT(host, HasSubstr(on_host));
    EXPECT_THAT(host, Not(HasSubstr("chain forward")));
  });
}

TEST(RulesLoadTest, ANodeWithoutNetworksForwardsNothing) {
  expect_loads({}, "policy drop", "chain guard");
}

TEST(RulesLoadTest, ServicesMayHaveNoBackends) {
  NetworkPlan plan;
  plan.subnets = {kSubnet};
  plan.peers = {{core::NodeId{2}, "key", "b", true, {}}};
  plan.networks = {{kSubnet, {kSubnet.first + 17}}};
  plan.virtual_ips = {{kSubnet.first + 16, {}}};
  plan.ingress = {{.is_udp = false, .published = 80, .target = 80, .backends = {}}};
  expect_loads(plan, "chain from_0a540000", "tcp . 80");
}

TEST(RulesLoadTest, TcpAndUdpMayShareAPort) {
  const std::vector<Ipv4> backends{kSubnet.first + 17, kSubnet.first + 18};
  NetworkPlan plan;
  plan.subnets = {kSubnet};
  plan.peers = {{core::NodeId{2}, "key", "b", false, backends}};
  plan.ingress = {{false, 53, 5353, backends},
                  {true, 53, 5353, backends, {backends.front()}},
                  {true, 65'535, 1, {backends.front()}}};
  expect_loads(plan, "10.84.0.18", "udp . 53 : goto ingress_udp_53");
}

TEST(RulesLoadTest, TwoHundredServicesWithAThousandBackendsLoad) {
  NetworkPlan plan;
  plan.peers = {{core::NodeId{2}, "key", "b", false, {}}};
  for (std::uint16_t service = 0; service < 200; ++service) {
    const Subnet subnet{kSubnet.first + service * 1024U, 22};
    std::vector<Ipv4> backends;
    for (Ipv4 i = 17; i < 22; ++i) backends.push_back(subnet.first + i);
    plan.subnets.push_back(subnet);
    plan.networks.push_back({subnet, {backends.front()}});
    std::vector<Ipv4>& remote = plan.peers.front().addresses;
    remote.insert(remote.end(), backends.begin() + 1, backends.end());
    plan.virtual_ips.push_back({subnet.first + 16, backends});
    plan.ingress.push_back({false, static_cast<std::uint16_t>(1000 + service), 80, backends});
    plan.shown_addresses[backends.front()] = subnet.first + 16;
  }
  expect_loads(plan, "4 : 10.87.28.21", "10.87.28.0/22 : goto guard_0a571c00");
}

/// The line with the number that the kernel gave to the table when it was created.
std::string table_handle() {
  return split_words(run_tool({"nft", "--handle", "list", "ruleset"}).value(), "\n").at(0);
}

TEST(RulesLoadTest, AChangeKeepsTheBaseChainsAndNothingOfTheOldPlan) {  // Q60
  NetworkPlan plan;
  plan.subnets = {kSubnet};
  plan.networks = {{kSubnet, {kSubnet.first + 17}}};
  plan.virtual_ips = {{kSubnet.first + 16, {kSubnet.first + 17}}};
  plan.ingress = {{false, 80, 80, {kSubnet.first + 17}}};
  const auto expect_kept = [](const std::string& empty, const std::string& full) {
    const auto base_chain = [] {
      const Words command{"nft", "--handle", "list", "chain", container::kRulesTable, "input"};
      return table_handle() + split_words(run_tool(command).value(), "\n").at(1);
    };
    const std::string rules = load(empty);
    const std::string handles = base_chain();
    const std::string changed = load(full);
    EXPECT_THAT(changed, HasSubstr("10.84.0.17"));
    EXPECT_EQ(load(full), changed);
    EXPECT_EQ(load(empty), rules);
    EXPECT_EQ(base_chain(), handles);
  };
  tests::in_private_namespace([&] { expect_kept(router_rules({}), router_rules(plan)); });
  tests::in_private_namespace(
      [&] { expect_kept(host_rules({}, {}), host_rules(plan.subnets, plan.ingress)); });
}

TEST(RulesLoadTest, ATableThatSomeoneHasChangedIsRestored) {
  tests::in_private_namespace([] {
    const std::string rules = load(router_rules({}));
    for (const char* change : {"add chain ip clouduler forward { policy accept; }",
                               "add table ip clouduler { flags dormant; }",
                               "add element ip clouduler admitted { 10.84.0.99 }",
                               "add chain ip clouduler x { type filter hook input priority 1; }"}) {
      ASSERT_TRUE(run_tool({"nft", change})) << change;
      EXPECT_EQ(load(router_rules({})), rules) << change;
    }
  });
}

TEST(RulesLoadTest, OtherTablesSurviveAndAFailedScriptChangesNothing) {
  tests::in_private_namespace([] {
    ASSERT_TRUE(run_tool({"nft", "add table ip operator"}));
    const std::string before = load(host_rules({}, {}));
    EXPECT_THAT(before, HasSubstr("table ip operator"));
    EXPECT_FALSE(load_rules(router_rules({}) + "delete table ip missing\n"));
    EXPECT_EQ(run_tool({"nft", "list", "ruleset"}).value(), before);
  });
}

}  // namespace rules_load_test
}  // namespace
}  // namespace adapters::network
