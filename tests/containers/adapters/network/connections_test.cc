#include "containers/adapters/network/connections.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "containers/adapters/network/host_tools.h"
#include "tests/containers/adapters/network/private_namespace.h"

namespace adapters::network {
namespace {
namespace connections_test {

/// Adds a translated flow of each protocol, from always the same client ports.
void add_flows(const std::string& backend) {
  const std::string ports =
      " --sport 4000 --dport 80 -q 169.254.84.21 --reply-port-dst 9 --reply-port-src 8080 -r ";
  const std::string ping = "icmp --icmp-type 8 --icmp-code 0 --icmp-id 5 --dst-nat ";
  for (const std::string& flow : {"tcp --state TIME_WAIT" + ports, "udp" + ports, ping}) {
    const auto added = run_tool(split_words(
        fmt::format("conntrack -I -t 600 -s 192.0.2.7 -d 192.0.2.1 -p {}{}", flow, backend)));
    EXPECT_TRUE(added) << added.error().context;
  }
}

TEST(ConnectionsTest, EndingAFlowSparesALaterOneFromTheSameClientPort) {  // Q60
  tests::in_private_namespace([] {
    add_flows("10.84.0.17");
    const auto stale = list_flows().value();
    ASSERT_EQ(stale.size(), 3U);
    ASSERT_TRUE(end_flows(stale));
    ASSERT_EQ(list_flows().value().size(), 0U);

    add_flows("10.84.0.18");
    ASSERT_TRUE(end_flows(stale));
    EXPECT_EQ(list_flows().value().size(), 3U);
  });
}

}  // namespace connections_test
}  // namespace
}  // namespace adapters::network
