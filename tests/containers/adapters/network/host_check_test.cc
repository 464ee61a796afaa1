#include "containers/adapters/network/host_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "base/adapters/process/process.h"
#include "containers/adapters/network/docker_dns.h"

namespace adapters::network {
namespace {
namespace host_check_test {

using container::make_ipv4;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(HostCheckTest, DefaultRoutesAndTheClustersOwnAreLeftOut) {
  const std::string table =
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
      "eth0\t00000000\t010200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0\n"
      "tun0\t00000080\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0\n"
      "eth0\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"
      "tun0\t0000000A\t0100080A\t0003\t0\t0\t0\t000000FF\t0\t0\t0\n"
      "*\t006433C6\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"
      "cldb-0a540000\t0000540A\t00000000\t0001\t0\t0\t0\t00FCFFFF\t0\t0\t0\n"
      "cld-router\t1454FEA9\t00000000\t0001\t0\t0\t0\tFCFFFFFF\t0\t0\t0\n"
      "eth0\t010200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"
      "eth0\t000200C0\n";
  Words routes;
  for (const KernelRoute& one : parse_routes(table)) {
    routes.push_back(one.interface + " " + text_of(one.route.destination) +
                     (one.route.is_on_link ? " link" : ""));
  }
  EXPECT_THAT(routes,
              ElementsAre("eth0 192.0.2.0/24 link", "tun0 10.0.0.0/8", "* 198.51.100.0/24"));
}

TEST(HostCheckTest, TheLastSearchListAndAllOptionsOfResolvConfCount) {
  const container::ResolverSettings settings = parse_resolv_conf(
      "# search no.example\ndomain old.example\r\nnameserver 192.0.2.1\n\noptions edns0\n"
      "search\ta.example b.example ; comment\noptions ndots:2 # comment");
  EXPECT_THAT(settings.search, ElementsAre("a.example", "b.example"));
  EXPECT_THAT(settings.options, ElementsAre("edns0", "ndots:2"));
  EXPECT_THAT(settings.servers, ElementsAre("192.0.2.1"));
}

TEST(HostCheckTest, DockersDnsSettingsComeFromItsFlagsAndItsConfigurationFile) {
  const container::ResolverSettings settings =
      parse_docker_dns({"dockerd", "--dns", "192.0.2.1", "--dns=192.0.2.2", "--dns-opt"},
                       R"({"dns-search": ["a.example", 7], "dns-opts": null})");
  EXPECT_THAT(settings.servers, ElementsAre("192.0.2.1", "192.0.2.2"));
  EXPECT_THAT(settings.search, ElementsAre("a.example"));
  EXPECT_THAT(settings.options, IsEmpty());
  EXPECT_THAT(parse_docker_dns({}, R"({"dns": ["192.0.2.3"]})").servers, ElementsAre("192.0.2.3"));
  EXPECT_THAT(parse_docker_dns({}, "{broken").servers, IsEmpty());
}

TEST(ProgramOutputTest, InputAndOutputMayExceedAPipesBuffer) {
  const std::string input(1 << 20, 'x');
  EXPECT_TRUE(run_tool({"sh", "-c", "echo warning >&2; cat"}, input).value() == input);
}

TEST(ProgramOutputTest, AFailureNamesTheProgramAndItsFirstErrorLine) {
  const auto failed = run_tool({"sh", "-c", "echo out; printf '\\nfirst\\nsecond\\n' >&2; exit 1"});
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().context, "sh failed: first");
  const auto missing = run_tool({"clouduler-no-such-program"});
  ASSERT_FALSE(missing);
  EXPECT_THAT(missing.error().context, HasSubstr("cannot run clouduler-no-such-program"));
}

TEST(ProgramOutputTest, AProgramThatHangsIsKilledAndItsOutcomeIsUnknown) {
  const auto late =
      program_output({"tail", "-f", "/dev/null"}, tool_options(std::chrono::milliseconds(1)));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, core::Errc::unknown);
}

}  // namespace host_check_test
}  // namespace
}  // namespace adapters::network
