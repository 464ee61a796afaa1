#include "containers/model/network/ipv4.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/network/address_layout.h"
#include "containers/model/network/network_plan.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace ipv4_test {

using tests::ip;
using tests::subnet;

TEST(Ipv4Test, AnAddressIsParsedAndPrinted) {
  EXPECT_EQ(parse_ipv4("10.84.0.255"), 0x0a5400ffU);
  for (const char* text : {"0.0.0.0", "255.255.255.255", "192.0.2.10"}) {
    EXPECT_EQ(ipv4_text(ip(text)), text);
  }
}

TEST(Ipv4Test, OnlyFourDecimalNumbersAreAnAddress) {
  for (const char* text : {"", "1.2.3", "1.2.3.4.5", "1.2.3.", ".1.2.3", "1..2.3", "256.0.0.1",
                           "010.0.0.1", "1.2.3.04", "0x1.2.3.4", "+1.2.3.4", "-1.2.3.4", " 1.2.3.4",
                           "1.2.3.4\n", "1.2.3.4/32", "::1"}) {
    EXPECT_EQ(parse_ipv4(text), std::nullopt) << text;
  }
}

TEST(Ipv4Test, ASubnetNeedsAPrefixOfAtMost32) {
  EXPECT_EQ(text_of(subnet("10.84.4.0/22")), "10.84.4.0/22");
  for (const char* text : {"10.0.0.0", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10.0/8", "/8"}) {
    EXPECT_EQ(parse_subnet(text), std::nullopt) << text;
  }
  EXPECT_TRUE(subnet("10.84.4.0/22").is_valid());
  EXPECT_FALSE(subnet("10.84.5.0/22").is_valid());
  EXPECT_FALSE((Subnet{0, 33}).is_valid());
}

TEST(Ipv4Test, ASubnetContainsItsFirstAndLastAddress) {
  const Subnet block = subnet("10.84.4.0/22");
  EXPECT_FALSE(block.contains(ip("10.84.3.255")));
  EXPECT_TRUE(block.contains(ip("10.84.4.0")));
  EXPECT_TRUE(block.contains(ip("10.84.7.255")));
  EXPECT_FALSE(block.contains(ip("10.84.8.0")));
  EXPECT_EQ(subnet("0.0.0.0/0").last(), ip("255.255.255.255"));
  EXPECT_EQ(subnet("255.255.255.255/32").size(), 1U);
}

TEST(Ipv4Test, SubnetsOverlapIfOneIsInsideTheOther) {
  EXPECT_TRUE(subnet("10.0.0.0/8").overlaps(subnet("10.84.4.0/22")));
  EXPECT_TRUE(subnet("10.84.4.0/22").overlaps(subnet("10.0.0.0/8")));
  EXPECT_FALSE(subnet("10.84.0.0/22").overlaps(subnet("10.84.4.0/22")));
}

// Running containers and the nodes of other releases depend on these values.
TEST(AddressLayoutTest, FixedAddressesAndNamesDoNotChange) {
  const Subnet block = subnet("10.84.4.0/22");
  EXPECT_EQ(gateway_address(block), ip("10.84.4.1"));
  EXPECT_EQ(router_address(block), ip("10.84.4.2"));
  EXPECT_EQ(tunnel_address(core::NodeId{258}), ip("240.0.1.2"));
  EXPECT_EQ(interface_name(kBridgePrefix, block), "cldb-0a540400");
  EXPECT_EQ(interface_name(kPortPrefix, block), "cldp-0a540400");
  EXPECT_EQ(qualified_network_name("shop_default", block), "shop_default.0a540400");
}

TEST(AddressLayoutTest, TheHostOfANodeHasNeitherPortNorBrackets) {
  EXPECT_EQ(host_of_address("192.0.2.1:8421"), "192.0.2.1");
  EXPECT_EQ(host_of_address("a.example:8421"), "a.example");
  EXPECT_EQ(host_of_address("[2001:db8::1]:8421"), "2001:db8::1");
}

}  // namespace ipv4_test
}  // namespace
}  // namespace container
