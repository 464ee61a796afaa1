#include "containers/model/network/flows.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/network/address_layout.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace flows_test {

using testing::ElementsAre;
using testing::IsEmpty;
using tests::ip;

class FlowsTest : public testing::Test {
 protected:
  FlowsTest() {
    plan_.networks = {{tests::subnet("10.84.0.0/22"), {client_, healthy_, unhealthy_}}};
    plan_.virtual_ips = {{balanced_, {healthy_}}};
  }

  Flow flow(std::uint8_t protocol, Ipv4 server, Ipv4 backend, bool is_ingress = false) const {
    return {protocol, client_, server, backend, 4000, 53, false, is_ingress};
  }

  std::vector<Flow> on_host(const Flow& one, bool is_open = true) const {
    std::vector<IngressPort> ports;
    if (is_open) ports.push_back({true, 53, 5353, {healthy_}});
    return stale_host_flows(plan_, ports, {host_}, {one});
  }

  const Ipv4 balanced_ = ip("10.84.0.16");
  const Ipv4 client_ = ip("10.84.0.17");
  const Ipv4 healthy_ = ip("10.84.0.18");
  const Ipv4 unhealthy_ = ip("10.84.0.19");
  const Ipv4 gone_ = ip("10.84.0.20");
  const Ipv4 host_ = ip("192.0.2.1");
  NetworkPlan plan_;
};

TEST_F(FlowsTest, AListingGivesTheClientsSideAndTheBackend) {
  EXPECT_THAT(
      parse_flows(
          "tcp      6 431999 ESTABLISHED src=10.84.0.17 dst=192.0.2.1 sport=4000 dport=80 "
          "src=10.84.0.18 dst=169.254.84.21 sport=8080 dport=9 [ASSURED] mark=50331648 use=1\n"
          "icmp     1 29 src=10.84.0.17 dst=10.84.0.16 type=8 code=0 id=5 [UNREPLIED] "
          "src=10.84.0.18 dst=10.84.0.2 type=0 code=0 id=6 mark=0 use=1\n"
          "udp      17 29 src=invalid dst=10.84.0.16\n4 flow entries"),
      ElementsAre(
          Flow{kTcpProtocol, client_, host_, healthy_, 4000, 80, true, true, kUplinkHost, 9, 8080},
          Flow{kIcmpProtocol, client_, balanced_, healthy_, 5, 0, false, false, ip("10.84.0.2"), 6,
               0}));
}

TEST_F(FlowsTest, TheHostForgetsOnlyTheClosedConnectionsOfABackendThatLeftLoadBalancing) {  // Q60
  const auto is_stale = [this](const std::string& state, Ipv4 backend) {
    const std::string line =
        "tcp 6 99 " + state +
        " src=192.0.2.7 dst=192.0.2.1 sport=4000 dport=80 src=" + ipv4_text(backend) +
        " dst=192.0.2.7 sport=80 dport=4000 mark=16777216 use=1";
    return !on_host(parse_flows(line).at(0)).empty();
  };
  for (const char* state : {"TIME_WAIT", "CLOSE"}) {
    EXPECT_TRUE(is_stale(state, unhealthy_)) << state;
    EXPECT_FALSE(is_stale(state, healthy_)) << state;
  }
  for (const char* state : {"SYN_SENT", "ESTABLISHED", "FIN_WAIT", "CLOSE_WAIT", "LAST_ACK"}) {
    EXPECT_FALSE(is_stale(state, unhealthy_)) << state;
  }
}

TEST_F(FlowsTest, TheRouterEndsFlowsToAddressesThatAreGone) {
  const Flow balanced = flow(kTcpProtocol, balanced_, gone_);
  const Flow direct = flow(kTcpProtocol, gone_, gone_);
  const Flow dns = flow(kUdpProtocol, ip("10.84.0.2"), ip("10.84.0.2"));
  const Flow dnsmasq = flow(kUdpProtocol, ip("10.84.0.2"), kUplinkHost);
  EXPECT_THAT(stale_router_flows(plan_, {balanced, direct, dns, dnsmasq}),
              ElementsAre(balanced, direct, dnsmasq));
}

TEST_F(FlowsTest, OnlyUdpLeavesAnUnhealthyBackendAndOnlyForAnotherOne) {
  const Flow udp = flow(kUdpProtocol, balanced_, unhealthy_);
  EXPECT_THAT(stale_router_flows(plan_, {udp, flow(kTcpProtocol, balanced_, unhealthy_),
                                         flow(kUdpProtocol, balanced_, healthy_),
                                         flow(kUdpProtocol, unhealthy_, unhealthy_)}),
              ElementsAre(udp));
  plan_.virtual_ips[0].backends.clear();
  EXPECT_THAT(stale_router_flows(plan_, {udp}), IsEmpty());
}

TEST_F(FlowsTest, TheHostKeepsSessionsWhoseBackendStillGetsTraffic) {
  EXPECT_THAT(on_host(flow(kUdpProtocol, host_, healthy_, true)), IsEmpty());
  EXPECT_THAT(on_host(flow(kTcpProtocol, host_, unhealthy_, true), false), IsEmpty());
  EXPECT_EQ(on_host(flow(kUdpProtocol, host_, unhealthy_, true)).size(), 1U);
  EXPECT_EQ(on_host(flow(kUdpProtocol, host_, healthy_, true), false).size(), 1U);
  EXPECT_EQ(on_host(flow(kTcpProtocol, host_, gone_, true)).size(), 1U);
}

TEST_F(FlowsTest, OfAnEarlierReleasesFlowsOnlyOpenConnectionsStay) {
  EXPECT_EQ(on_host(flow(kUdpProtocol, host_, kUplinkRouter)).size(), 1U);
  Flow connection = flow(kTcpProtocol, host_, kUplinkRouter);
  EXPECT_EQ(on_host(connection).size(), 1U);
  connection.is_established = true;
  EXPECT_THAT(on_host(connection), IsEmpty());
}

TEST_F(FlowsTest, ANewUdpPortTakesOverEarlierFlowsToItButNotThoseToOtherMachines) {
  EXPECT_EQ(on_host(flow(kUdpProtocol, host_, host_)).size(), 1U);
  EXPECT_THAT(on_host(flow(kUdpProtocol, host_, host_), false), IsEmpty());
  EXPECT_THAT(on_host(flow(kUdpProtocol, ip("192.0.2.53"), ip("192.0.2.53"))), IsEmpty());
  EXPECT_THAT(on_host(flow(kTcpProtocol, host_, host_)), IsEmpty());
}

}  // namespace flows_test
}  // namespace
}  // namespace container
