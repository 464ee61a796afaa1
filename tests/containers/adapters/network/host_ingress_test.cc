#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/adapters/network/firewall.h"
#include "containers/adapters/network/ingress/port_claims.h"
#include "containers/adapters/network/ingress/uplink_routing.h"

namespace adapters::network {
namespace {
namespace host_ingress_test {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

const std::string kOwn =
    "-A FORWARD -m connmark --mark 0x1000000/0x1000000 -m comment --comment clouduler -j ACCEPT\n";
const std::string kUser = "-P FORWARD DROP\n-A FORWARD -j DOCKER-USER\n";
const std::string kDocker = "-A FORWARD -j DOCKER-FORWARD\n";
const std::string kOperator = "-A FORWARD -s 192.0.2.9/32 -j DROP\n";

TEST(IngressRuleTest, TheRuleFollowsAllRulesThatPrecedeDockersOwn) {
  EXPECT_EQ(plan_ingress_rule(kUser + kOperator + kDocker + kOperator), (IngressRuleChange{3, 0}));
  EXPECT_EQ(plan_ingress_rule(kUser + kOperator + kOwn + kDocker), IngressRuleChange());
  EXPECT_EQ(plan_ingress_rule(kUser + kDocker + kOwn + kOwn), (IngressRuleChange{2, 2}));
  EXPECT_EQ(plan_ingress_rule("-P FORWARD DROP\n" + kOperator), (IngressRuleChange{2, 0}));
}

TEST(IngressRuleTest, TheRuleNeverPrecedesDockerUserWhileDockerReordersItsRules) {
  EXPECT_EQ(plan_ingress_rule(kOwn + kDocker + kUser + kDocker), (IngressRuleChange{3, 1}));
}

TEST(RoutingRulesTest, TheRuleForRequestsStaysAheadOfAVpnsRules) {
  const std::string usual = "0:\tfrom all lookup local\n32766:\tfrom all lookup main\n";
  const std::string own =
      "32765:\tfrom all fwmark 0x4000000/0x4000000 lookup 8422\n"
      "40000:\tfrom all fwmark 0x8000000/0x8000000 lookup 8422\n";
  EXPECT_EQ(plan_routing_rules(usual + own, true), "");
  EXPECT_EQ(plan_routing_rules(usual, false), "");
  const std::string proxy = "40001:\tfrom all iif lo lookup 8422\n";
  EXPECT_EQ(plan_routing_rules(usual + own + proxy, true, true), "");
  EXPECT_EQ(plan_routing_rules(usual + own + proxy, true),
            "rule delete priority 40001 iif lo lookup 8422\n");
  EXPECT_EQ(
      plan_routing_rules(usual + own + "32764:\tnot from all fwmark 0xca6c lookup 51820\n", true),
      "rule add priority 32763 fwmark 0x4000000/0x4000000 lookup 8422 protocol kernel\n"
      "rule delete priority 32765 fwmark 0x4000000/0x4000000 lookup 8422\n");
}

TEST(ListenersTest, ConnectionsAndTheAgentAreNoListeners) {
  const std::string table =
      "sl local_address rem_address st tx_queue rx_queue tr tm->when retrnsmt uid timeout inode\n"
      "0: 3500007F:0035 00000000:0000 0A 0:0 00:0 0 101 0 11 1\n"
      "1: 00000000:0050 00000000:0000 0A 0:0 00:0 0 65084 0 12 1\n"
      "2: 0100007F:C350 0100007F:0016 01 0:0 00:0 0 0 0 13 1\n"
      "3: 00000000:0045 00000000:0000 07 0:0 00:0 0 0 0 14 1\n";
  EXPECT_THAT(parse_listeners("tcp6", table), ElementsAre(Pair("53/tcp", 11)));
  EXPECT_THAT(parse_listeners("udp", table), ElementsAre(Pair("69/udp", 14)));
}

class PortClaimsTest : public testing::Test {
 protected:
  std::set<std::string> pass(const std::vector<HeldPort>& in_use, const Listeners& listeners,
                             int second) {
    return claims_.find_blocked(
        ports_, in_use, [&] { return listeners; }, seconds(second));
  }

  const std::vector<container::IngressPort> ports_{{false, 22, 22, {}}};
  const HeldPort held_{22, false, false};
  PortClaims claims_;
};

TEST_F(PortClaimsTest, APortThatAnOutgoingConnectionUsesIsOpenAndIsTriedAgain) {
  EXPECT_THAT(pass({held_}, {}, 0), IsEmpty());
  EXPECT_THAT(claims_.to_hold(ports_), ElementsAre(held_));
}

TEST_F(PortClaimsTest, AProgramThatRestartsKeepsItsPort) {
  EXPECT_THAT(pass({held_}, {{"22/tcp", 1}}, 0), ElementsAre("22/tcp"));
  EXPECT_THAT(pass({}, {}, 14), IsEmpty());
  EXPECT_THAT(claims_.to_hold(ports_), IsEmpty());
  EXPECT_THAT(pass({}, {{"22/tcp", 2}}, 15), ElementsAre("22/tcp"));
  EXPECT_THAT(pass({}, {}, 30), IsEmpty());
  EXPECT_THAT(claims_.to_hold(ports_), ElementsAre(held_));
}

}  // namespace host_ingress_test
}  // namespace
}  // namespace adapters::network
