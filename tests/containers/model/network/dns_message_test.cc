#include "containers/model/network/dns/dns_message.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace dns_message_test {

using namespace std::string_literals;
using testing::EndsWith;
using tests::ip;

constexpr auto kTxt = static_cast<DnsType>(16);

class DnsMessageTest : public testing::Test {
 protected:
  DnsMessageTest() {
    NameZone zone{"edge", tests::subnet("10.84.0.0/22")};
    zone.records = {
        {"web", {ip("10.84.0.16")}}, {"shop.example", {ip("10.84.0.16")}}, {"down", {}}};
    for (Ipv4 i = 0; i < 200; ++i) zone.records["many"].push_back(ip("10.84.1.0") + i);
    zone.reverse = {{ip("10.84.0.16"), "web"}};
    plan_.zones = {zone};
  }

  std::optional<std::string> ask(const std::string& message, bool is_udp = true) const {
    return answer_dns_query(plan_, view_, parse_dns_query(message).value(), is_udp);
  }

  /// Such as "0/1": the code and the number of answers.
  std::string outcome(const std::string& name, DnsType type = DnsType::a) const {
    const std::string query = make_dns_query(7, name, type);
    const auto response = ask(query);
    if (!response) return "forwarded";
    const DnsResponse parsed = parse_dns_response(*response, query).value();
    return std::to_string(static_cast<int>(parsed.code)) + "/" + std::to_string(parsed.answers);
  }

  NamePlan plan_;
  NameView view_{.addresses = {ip("10.84.0.17")}, .zones = {0}, .forwards = true};
};

TEST_F(DnsMessageTest, AResponseRepeatsTheQuestionInItsOwnCase) {
  EXPECT_EQ(ask(make_dns_query(0x1234, "WeB", DnsType::a)),
            "\x12\x34\x85\x80\0\1\0\1\0\0\0\0\3WeB\0\0\1\0\1"
            "\xc0\x0c\0\1\0\1\0\0\0\1\0\4\x0a\x54\0\x10"s);
}

TEST_F(DnsMessageTest, ANameWithoutBackendsDoesNotExistAndIsNotForwarded) {
  EXPECT_EQ(outcome("down"), "3/0");
  EXPECT_EQ(outcome("other"), "forwarded");
  view_.forwards = false;
  EXPECT_EQ(outcome("other"), "3/0");
}

TEST_F(DnsMessageTest, AnAliasReplacesOnlyTheAddressesOfADomain) {
  EXPECT_EQ(outcome("shop.example"), "0/1");
  EXPECT_EQ(outcome("shop.example", DnsType::aaaa), "0/0");
  EXPECT_EQ(outcome("shop.example", kTxt), "forwarded");
  EXPECT_EQ(outcome("www.shop.example"), "forwarded");
  EXPECT_EQ(outcome("web", kTxt), "0/0");
}

TEST_F(DnsMessageTest, ReverseLookupsOfTheClientsSubnetsStayLocal) {
  EXPECT_THAT(*ask(make_dns_query(7, "16.0.84.10.in-addr.arpa", DnsType::ptr)),
              EndsWith("\3web\0"s));
  EXPECT_EQ(outcome("99.0.84.10.in-addr.arpa", DnsType::ptr), "3/0");
  EXPECT_EQ(outcome("16.4.84.10.in-addr.arpa", DnsType::ptr), "forwarded");
}

TEST_F(DnsMessageTest, AUdpResponseIsTruncatedToWhatTheClientAccepts) {
  const std::string plain = make_dns_query(7, "many", DnsType::a);
  std::string edns = plain + "\0\0\x29\x10\0\0\0\0\0\0\0"s;
  edns[11] = 1;
  EXPECT_LE(ask(plain)->size(), 512U);
  EXPECT_THAT(ask(edns)->size(), testing::AllOf(testing::Gt(1200U), testing::Le(1232U)));
  EXPECT_TRUE(parse_dns_response(*ask(edns), edns)->is_truncated);
  const DnsResponse whole = *parse_dns_response(*ask(plain, false), plain);
  EXPECT_FALSE(whole.is_truncated);
  EXPECT_EQ(whole.answers, 200);
}

TEST_F(DnsMessageTest, TheFirstAddressVariesUnlessItIsTheClientsOwn) {
  const auto first = [this](std::uint16_t id) {
    const std::string query = make_dns_query(id, "many", DnsType::a);
    return ask(query)->substr(query.size(), 16);
  };
  EXPECT_NE(first(1), first(2));
  view_.own["many"] = plan_.zones[0].records["many"];
  EXPECT_EQ(first(1), first(2));
}

TEST_F(DnsMessageTest, OnlyAWholeQueryIsParsed) {
  const std::string query = make_dns_query(7, "web", DnsType::a);
  for (std::size_t size = 0; size < query.size(); ++size) {
    EXPECT_FALSE(parse_dns_query(query.substr(0, size))) << size;
  }
  EXPECT_FALSE(parse_dns_query(*ask(query)));
  EXPECT_FALSE(parse_dns_query(query.substr(0, 12) + "\xc0\x0c\0\1\0\1"s));
  EXPECT_EQ(ask(query.substr(0, 12) + "\x0cshop.example\0\0\1\0\1"s), std::nullopt);
}

}  // namespace dns_message_test
}  // namespace
}  // namespace container
