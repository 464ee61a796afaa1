#include "containers/adapters/network/floating_address.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>

#include "base/adapters/files/file.h"
#include "containers/adapters/network/host_tools.h"
#include "tests/containers/adapters/network/private_namespace.h"

namespace adapters::network {
namespace {
namespace floating_address_test {

using testing::HasSubstr;
using testing::Not;
using namespace std::chrono_literals;

constexpr container::Ipv4 kAddress = container::make_ipv4(192, 0, 2, 100);
constexpr int kTimeoutMs = 60'000;

/// A clock that advances by `step` each time that it is read.
struct SteppingTimers final : ports::Timers {
  core::Time now() const override { return std::exchange(time, time + step); }
  core::WallMs wall_now() const override { return 0; }
  ports::Task<void> sleep_until(core::Time) override { co_return; }

  mutable core::Time time = 100s;
  core::Time step{};
};

bool becomes_readable(const File& socket) {
  pollfd waiting{.fd = socket.fd(), .events = POLLIN, .revents = 0};
  return ::poll(&waiting, 1, kTimeoutMs) == 1;
}

class FloatingAddressTest : public testing::Test {
 protected:
  /// Runs `body` on a host whose interface `lan` has 192.0.2.1/24 and leads to `neighbor`.
  static void on_host(const std::function<void()>& body) {
    tests::in_private_namespace([&] {
      const auto made = run_ip(
          "link add lan type veth peer name neighbor\naddress add 192.0.2.1/24 dev lan\n"
          "link set neighbor up\nlink set lan up\n");
      ASSERT_TRUE(made) << made.error().context;
      body();
    });
  }

  static std::string addresses() { return run_tool({"ip", "-4", "address", "show"}).value(); }

  /// The remaining lifetime in seconds, from the kernel. -1: the address is absent or permanent.
  static int lifetime() {
    const Words words = split_words(addresses(), " \n");
    const auto at = std::find(std::ranges::find(words, "192.0.2.100/32"), words.end(), "valid_lft");
    return at == words.end() || at[1] == "forever" ? -1 : std::stoi(at[1]);
  }

  SteppingTimers timers_;
  FloatingAddress floating_{timers_};
};

TEST_F(FloatingAddressTest, TheLifetimeFollowsTheDeadlineInBothDirections) {
  on_host([this] {
    const auto between = [](int low, int high) {
      return testing::AllOf(testing::Gt(low), testing::Le(high));
    };
    ASSERT_TRUE(floating_.hold(kAddress, timers_.time + 800s));
    EXPECT_THAT(lifetime(), between(350, 700));
    ASSERT_TRUE(floating_.hold(kAddress, timers_.time + 1600s));
    EXPECT_THAT(lifetime(), between(700, 1400));
    ASSERT_TRUE(floating_.hold(kAddress, timers_.time + 400s));
    EXPECT_THAT(lifetime(), between(0, 350));
  });
}

TEST_F(FloatingAddressTest, TheKernelRemovesAnAddressThatIsNotRenewed) {
  on_host([this] {
    const File changes(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
    sockaddr_nl groups{};
    groups.nl_family = AF_NETLINK;
    groups.nl_groups = RTMGRP_IPV4_IFADDR;
    ASSERT_EQ(::bind(changes.fd(), reinterpret_cast<sockaddr*>(&groups), sizeof groups), 0);
    ASSERT_TRUE(floating_.hold(kAddress, timers_.time + 1200ms));
    for (nlmsghdr change{}; change.nlmsg_type != RTM_DELADDR;) {
      ASSERT_TRUE(becomes_readable(changes));
      ASSERT_GT(::recv(changes.fd(), &change, sizeof change, 0), 0);
    }
    EXPECT_THAT(addresses(), Not(HasSubstr("192.0.2.100")));
    EXPECT_THAT(addresses(), HasSubstr("192.0.2.1/24"));
  });
}

TEST_F(FloatingAddressTest, NoAddressRemainsIfTheDeadlineIsTooCloseOrTheThreadWasPaused) {
  on_host([this] {
    const auto too_close = floating_.hold(kAddress, timers_.time + 1s);
    EXPECT_TRUE(!too_close && too_close.error().code == core::Errc::fenced);
    EXPECT_THAT(addresses(), Not(HasSubstr("192.0.2.100")));
    timers_.step = 101s;
    const auto paused = floating_.hold(kAddress, timers_.time + 800s);
    EXPECT_TRUE(!paused && paused.error().code == core::Errc::fenced);
    EXPECT_THAT(addresses(), Not(HasSubstr("192.0.2.100")));
  });
}

TEST_F(FloatingAddressTest, ALaterProcessDropsTheAddressButNeverTheHostsOwn) {
  on_host([this] {
    ASSERT_TRUE(floating_.hold(kAddress, timers_.time + 800s));
    FloatingAddress later(timers_);
    EXPECT_TRUE(later.drop(kAddress));
    EXPECT_TRUE(later.drop(kAddress));
    EXPECT_TRUE(later.drop(container::make_ipv4(192, 0, 2, 1)));
    EXPECT_THAT(addresses(), Not(HasSubstr("192.0.2.100")));
    EXPECT_THAT(addresses(), HasSubstr("192.0.2.1/24"));
  });
}

TEST_F(FloatingAddressTest, AnAddressOutsideTheHostsSubnetsIsRefused) {
  on_host([this] {
    const auto held = floating_.hold(container::make_ipv4(198, 51, 100, 1), timers_.time + 800s);
    ASSERT_FALSE(held);
    EXPECT_THAT(held.error().context, HasSubstr("subnet of 198.51.100.1"));
  });
}

TEST_F(FloatingAddressTest, AProbeFindsTheMachineThatUsesTheAddress) {
  on_host([this] {
    EXPECT_EQ(probe_address(kAddress).value(), "");
    ASSERT_TRUE(floating_.hold(kAddress, timers_.time + 800s));
    EXPECT_EQ(probe_address(kAddress).value(), "");
    ASSERT_TRUE(run_ip("link set lan address 02:00:00:00:00:01\n"));
    EXPECT_EQ(probe_address(container::make_ipv4(192, 0, 2, 1)).value(), "02:00:00:00:00:01");

    const pid_t host = ::gettid();
    tests::in_private_namespace([host] {
      ASSERT_TRUE(run_tool({"nsenter", "--net=/proc/" + std::to_string(host) + "/ns/net", "ip",
                            "link", "set", "neighbor", "netns", std::to_string(::gettid())}));
      ASSERT_TRUE(run_ip("address add 192.0.2.2/24 dev neighbor\nlink set neighbor up\n"));
      EXPECT_EQ(probe_address(kAddress).value(), "02:00:00:00:00:01");
    });
  });
}

TEST_F(FloatingAddressTest, TheNeighborsReceiveAGratuitousArpRequest) {
  on_host([this] {
    const File wire(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_ll link{};
    link.sll_family = AF_PACKET;
    link.sll_protocol = htons(ETH_P_ARP);
    link.sll_ifindex = static_cast<int>(::if_nametoindex("neighbor"));
    ASSERT_EQ(::bind(wire.fd(), reinterpret_cast<sockaddr*>(&link), sizeof link), 0);
    ASSERT_TRUE(floating_.hold(kAddress, timers_.time + 800s));
    ASSERT_TRUE(becomes_readable(wire));
    ether_arp packet{};
    ASSERT_GT(::recv(wire.fd(), &packet, sizeof packet, 0), 0);
    EXPECT_EQ(ntohs(packet.ea_hdr.ar_op), ARPOP_REQUEST);
    EXPECT_THAT(packet.arp_spa, testing::ElementsAre(192, 0, 2, 100));
    EXPECT_THAT(packet.arp_tpa, testing::ElementsAre(192, 0, 2, 100));
  });
}

}  // namespace floating_address_test
}  // namespace
}  // namespace adapters::network
