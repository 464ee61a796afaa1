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

TEST(RulesLoadTest, OtherTablesSurviveAndAFailedScriptChangesNothing) {
  tests::in_private_namespace([] {
    load("table ip operator {\n}\n");
    const std::string before = load(host_rules({}, {}));
    EXPECT_THAT(before, HasSubstr("table ip operator"));
    EXPECT_FALSE(load_rules(router_rules({}) + "delete table ip missing\n"));
    EXPECT_EQ(load(""), before);
  });
}

}  // namespace rules_load_test
}  // namespace
}  // namespace adapters::network
