#include "containers/cli/releases/deploy_ports.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace app {
namespace {
namespace deploy_ports_test {

ApiJson port(const std::string& name, ApiJson open, const std::vector<std::string>& closed) {
  ApiJson json{{"port", name}, {"service", "web"}, {"open_on", std::move(open)}};
  json["closed_on"] = ApiJson::array();
  for (const std::string& node : closed) {
    json["closed_on"].push_back({{"node", node}, {"reason", "nginx (process 7) has the port"}});
  }
  return json;
}

TEST(DeployPortsTest, OnlyAPortThatIsOpenNowhereFails) {
  const PortVerdict verdict =
      judge_ports({{"ports", ApiJson::array({port("80/tcp", ApiJson::array(), {"a"}),
                                             port("81/tcp", ApiJson::array({"b"}), {"a"}),
                                             port("82/tcp", ApiJson::array({"a", "b"}), {})})}});
  EXPECT_EQ(verdict.failure,
            "port 80/tcp of service web is open on no node: on node a, nginx (process 7) has the "
            "port; free the port, or publish another one");
  EXPECT_EQ(verdict.warnings,
            "warning: port 81/tcp of service web is not open on all nodes: on node a, nginx "
            "(process 7) has the port\n");
}

TEST(DeployPortsTest, ARangeOfPortsGivesAShortMessage) {
  ApiJson ports = ApiJson::array();
  for (int i = 0; i < 1000; ++i) ports.push_back(port(std::to_string(i), ApiJson::array(), {"a"}));
  const std::string failure = judge_ports({{"ports", ports}}).failure;
  EXPECT_THAT(failure, testing::HasSubstr("(and 990 more ports)"));
  EXPECT_THAT(failure, testing::HasSubstr("has the port; port 1 of"));
  EXPECT_LT(failure.size(), 2000U);
}

}  // namespace deploy_ports_test
}  // namespace
}  // namespace app
