#include "containers/adapters/network/allowed_ips.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/genetlink.h>
#include <sys/mount.h>

#include <bit>
#include <numeric>

#include "containers/adapters/network/tunnel.h"
#include "tests/containers/adapters/network/private_namespace.h"

namespace adapters::network {
namespace {
namespace allowed_ips_test {

using container::make_ipv4;
using core::NodeId;
using testing::ElementsAre;
using namespace std::string_literals;

constexpr const char* kInterface = "tunnel";

/// Runs `body` with a WireGuard interface: the kernel's, or else one of wireguard-go.
void with_interface(const std::function<void()>& body) {
  tests::in_private_namespace([&] {
    ASSERT_EQ(::unshare(CLONE_NEWNS), 0);
    ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
    ASSERT_EQ(::mount("run", "/run", "tmpfs", 0, nullptr), 0);
    ASSERT_TRUE(run_ip("link add tunnel type wireguard\n") ||
                run_tool({"wireguard-go", kInterface}));
    body();
    EXPECT_TRUE(run_ip("link delete tunnel\n"));  // This also ends wireguard-go.
  });
}

class AllowedIpsTest : public testing::Test {
 protected:
  AllowedIpsTest() {
    plan_.tunnel_port = 8422;
    plan_.peers = {{NodeId{2}, derive_tunnel_key("b").public_key, "b", false, {}},
                   {NodeId{3}, derive_tunnel_key("c").public_key, "c", false, {}}};
  }

  /// Configures the interface, and returns each peer's addresses in the order of their insertion.
  std::map<std::string, Words> configure() {
    EXPECT_TRUE(configure_tunnel(kInterface, plan_, derive_tunnel_key("a"), {}, {}));
    std::map<std::string, Words> peers;
    for (const std::string& line :
         split_words(run_tool({"wg", "show", kInterface, "allowed-ips"}).value(), "\n")) {
      const Words words = split_words(line);
      peers[words.front()].assign(words.begin() + 1, words.end());
    }
    EXPECT_EQ(peers.size(), plan_.peers.size());
    return peers;
  }

  container::NetworkPlan plan_;
};

// A replacement would insert all addresses again, in ascending order.
TEST_F(AllowedIpsTest, TheAddressesThatStayAreNotInsertedAgain) {
  with_interface([this] {
    container::TunnelPeer& first = plan_.peers.front();
    container::TunnelPeer& second = plan_.peers.back();
    first.addresses = {make_ipv4(10, 0, 0, 2), make_ipv4(10, 0, 0, 3), make_ipv4(10, 0, 0, 4)};
    configure();
    first.addresses = {make_ipv4(10, 0, 0, 1), make_ipv4(10, 0, 0, 2)};
    second.addresses = {make_ipv4(10, 0, 0, 3)};
    const auto peers = configure();
    EXPECT_THAT(peers.at(first.public_key),
                ElementsAre("10.0.0.2/32", "240.0.0.2/32", "10.0.0.1/32"));
    EXPECT_THAT(peers.at(second.public_key), ElementsAre("240.0.0.3/32", "10.0.0.3/32"));
  });
}

TEST_F(AllowedIpsTest, ThousandsOfAddressesAreAddedAndRemoved) {
  with_interface([this] {
    container::TunnelPeer& peer = plan_.peers.front();
    configure();
    peer.addresses.resize(3000);
    std::iota(peer.addresses.begin(), peer.addresses.end(), make_ipv4(10, 0, 0, 1));
    const Words all = configure().at(peer.public_key);
    ASSERT_EQ(all.size(), 3001U);
    EXPECT_EQ(all.front(), "240.0.0.2/32");
    peer.addresses.clear();
    EXPECT_THAT(configure().at(peer.public_key), ElementsAre("240.0.0.2/32"));
  });
}

TEST(WireGuardNetlinkTest, AFamilyIsFoundByName) {
  EXPECT_EQ(netlink_family("nlctrl").value(), GENL_ID_CTRL);
  EXPECT_FALSE(netlink_family("no-such-family"));
}

// The layout is documented in linux/wireguard.h. Each attribute starts with its length and type.
TEST(WireGuardNetlinkTest, ARequestHasNoFlagThatReplacesAddresses) {
  if (std::endian::native != std::endian::little) GTEST_SKIP() << "the bytes are little-endian";
  const std::string key(32, 'k');
  const std::vector addresses{make_ipv4(10, 84, 0, 17)};
  EXPECT_EQ(allowed_ips_attributes("wg0", key, addresses),
            "\x08\x00\x02\x00wg0\x00"  // The interface.
            "\x4c\x00\x08\x80"         // The peers.
            "\x48\x00\x00\x80"         // One peer.
            "\x24\x00\x01\x00"s +
                key +
                "\x20\x00\x09\x80"  // Its addresses.
                "\x1c\x00\x00\x80"  // One address, with its family and prefix length.
                "\x06\x00\x01\x00\x02\x00\x00\x00"
                "\x08\x00\x02\x00\x0a\x54\x00\x11"
                "\x05\x00\x03\x00\x20\x00\x00\x00"s);
}

}  // namespace allowed_ips_test
}  // namespace
}  // namespace adapters::network
