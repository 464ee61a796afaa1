#include "containers/cli/port_cells.h"

#include <gtest/gtest.h>

namespace app {
namespace {
namespace port_cells_test {

TEST(PortCellsTest, ConsecutivePortsFormARange) {
  EXPECT_EQ(compact_ports({"80:90/tcp", "81:91/tcp", "82:92/tcp", "83:93/udp", "84:95/udp",
                           "::1:85:96/udp", "127.0.0.1::80/tcp", ":53/udp"}),
            ApiJson({"80-82:90-92/tcp", "83:93/udp", "84:95/udp", "[::1]:85:96/udp",
                     "127.0.0.1::80/tcp", ":53/udp"}));
}

TEST(PortCellsTest, AnInstanceGetsOnlyItsOwnAssignedPorts) {
  ApiJson instances = ApiJson::parse(R"([
      {"id": "a.web.1", "node": "a", "ports": [":80/tcp", "8080:80/tcp"]},
      {"id": "a.web.2", "node": "a", "ports": [":80/tcp"]}])");
  EXPECT_TRUE(lacks_host_ports(instances));
  add_assigned_ports(ApiJson::parse(R"([
      {"instance": "a.web.1", "node": "a", "target": "80/tcp", "published": 32768}])"),
                     instances);
  EXPECT_EQ(instances[0]["ports"], ApiJson::array({"32768:80/tcp", "8080:80/tcp"}));
  EXPECT_EQ(instances[1]["ports"], ApiJson::array({":80/tcp"}));
  instances.erase(1);
  EXPECT_FALSE(lacks_host_ports(instances));
}

}  // namespace port_cells_test
}  // namespace
}  // namespace app
