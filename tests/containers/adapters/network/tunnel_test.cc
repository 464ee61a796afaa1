#include "containers/adapters/network/tunnel.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace adapters::network {
namespace {
namespace tunnel_test {

using container::make_ipv4;
using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(TunnelKeyTest, AKeyDependsOnlyOnItsSecret) {
  const TunnelKey key = derive_tunnel_key("secret");
  // From BLAKE2b and `wg pubkey`. Another derivation would change every node's key on an upgrade.
  EXPECT_EQ(key.private_key, "eAP1jItODxP/iSZmjIiaqYAQw6IE0g+sBpxVSZRYbXA=");
  EXPECT_EQ(key.public_key, "cVLqDWKxxVA6L5h8C37krkJyAVDB4oTRULDNBsYqwlM=");
  EXPECT_NE(derive_tunnel_key(std::string("secret\0", 7)).public_key, key.public_key);
}

/// The interface is configured exactly as `plan_` asks, with node 2 as its only peer.
class TunnelChangeTest : public testing::Test {
 protected:
  TunnelChangeTest() {
    plan_.tunnel_port = 8422;
    plan_.peers = {{NodeId{2}, peer_key_, "b", false, {make_ipv4(10, 84, 0, 17)}}};
  }

  TunnelChange change(const std::vector<NodeId>& unreached = {}) const {
    return plan_tunnel_change(dump_, plan_, key_, endpoints_, unreached);
  }

  std::string peer_section(const std::string& rest) const {
    return "[Peer]\nPublicKey = " + peer_key_ + "\nAllowedIPs = " + rest;
  }

  TunnelKey key_ = derive_tunnel_key("a");
  const std::string peer_key_ = derive_tunnel_key("b").public_key;
  std::string dump_ = key_.private_key + "\t" + key_.public_key + "\t8422\toff\n" + peer_key_ +
                      "\t(none)\t192.0.2.2:8422\t240.0.0.2/32,10.84.0.17/32\t0\t0\t0\toff\n";
  std::map<std::string, std::string> endpoints_{{"b", "192.0.2.2"}};
  container::NetworkPlan plan_;
};

TEST_F(TunnelChangeTest, AMatchingInterfaceIsLeftAlone) {
  EXPECT_EQ(change().config, "");
  EXPECT_THAT(change().removed, IsEmpty());
}

TEST_F(TunnelChangeTest, ANewInterfaceGetsTheWholeConfiguration) {
  for (const char* dump : {"(none)\t(none)\t0\toff\n", ""}) {
    dump_ = dump;
    EXPECT_EQ(change().config,
              "[Interface]\nPrivateKey = " + key_.private_key + "\nListenPort = 8422\n" +
                  peer_section("10.84.0.17/32,240.0.0.2/32\nEndpoint = 192.0.2.2:8422\n"));
  }
}

TEST_F(TunnelChangeTest, AFencedPeerKeepsOnlyItsRoutersAddress) {
  plan_.peers.front().is_fenced = true;
  plan_.peers.front().addresses.clear();
  EXPECT_EQ(change().config, peer_section("240.0.0.2/32\n"));
}

TEST_F(TunnelChangeTest, RotatedKeysReplaceTheOldOnes) {
  key_ = derive_tunnel_key("a2");
  plan_.peers.front().public_key = derive_tunnel_key("b2").public_key;
  EXPECT_THAT(change().removed, ElementsAre(peer_key_));
  EXPECT_THAT(change().config, HasSubstr("PrivateKey = " + key_.private_key));
  EXPECT_THAT(change().config, HasSubstr("PublicKey = " + plan_.peers.front().public_key));
}

TEST_F(TunnelChangeTest, ALearnedEndpointIsReplacedOnlyIfThePeerIsUnreached) {
  endpoints_["b"] = "2001:db8::2";
  EXPECT_EQ(change().config, "");
  EXPECT_THAT(change({NodeId{2}}).config, HasSubstr("Endpoint = [2001:db8::2]:8422\n"));
  endpoints_.clear();
  EXPECT_EQ(change({NodeId{2}}).config, "");
}

TEST_F(TunnelChangeTest, ANewPortAppliesToBothEnds) {
  plan_.tunnel_port = 9000;
  EXPECT_THAT(change().config, HasSubstr("ListenPort = 9000\n"));
  EXPECT_THAT(change().config, HasSubstr("Endpoint = 192.0.2.2:9000\n"));
}

TEST_F(TunnelChangeTest, AMalformedKeyNeverReachesTheConfiguration) {
  for (const std::string& key : Words{"", "AAAA", peer_key_ + "\nAllowedIPs = 0.0.0.0/0"}) {
    plan_.peers.front().public_key = key;
    EXPECT_EQ(change().config, "");
    EXPECT_THAT(change().removed, ElementsAre(peer_key_));
  }
}

}  // namespace tunnel_test
}  // namespace
}  // namespace adapters::network
