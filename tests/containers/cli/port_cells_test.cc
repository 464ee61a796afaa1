#include "containers/cli/port_cells.h"

#include <gtest/gtest.h>

#include "tests/containers/model/health/instances.h"

namespace app {
namespace {
namespace port_cells_test {

TEST(PortCellsTest, ConsecutivePortsFormARange) {
  EXPECT_EQ(compact_ports({"80:90/tcp", "81:91/tcp", "82:92/tcp", "83:93/udp", "84:95/udp",
                           "::1:85:96/udp", "127.0.0.1::80/tcp", ":53/udp"}),
            api::Strings({"80-82:90-92/tcp", "83:93/udp", "84:95/udp", "[::1]:85:96/udp",
                          "127.0.0.1::80/tcp", ":53/udp"}));
}

TEST(PortCellsTest, AnInstanceGetsOnlyItsOwnAssignedPorts) {
  std::vector instances{
      tests::instance_in("a.web.1", "running", R"({"ports": [":80/tcp", "8080:80/tcp"]})"),
      tests::instance_in("a.web.2", "running", R"({"ports": [":80/tcp"]})")};
  EXPECT_TRUE(lacks_host_ports(instances));
  add_assigned_ports({{"a.web.1", "a", "80/tcp", 32768}}, instances);
  EXPECT_EQ(instances[0].ports, api::Strings({"32768:80/tcp", "8080:80/tcp"}));
  EXPECT_EQ(instances[1].ports, api::Strings{":80/tcp"});
  instances.pop_back();
  EXPECT_FALSE(lacks_host_ports(instances));
}

}  // namespace port_cells_test
}  // namespace
}  // namespace app
