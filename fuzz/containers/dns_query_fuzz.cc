// A container can send any bytes to the DNS server. Each response fits the query and the transport.

#include <cstdint>
#include <string>

#include "base/core/check.h"
#include "containers/model/network/dns/dns_message.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string message(data, data + size);
  const container::Subnet subnet{container::make_ipv4(10, 84, 0, 0), 22};
  const container::NamePlan plan{
      .zones = {{.network = "edge",
                 .subnet = subnet,
                 .records = {{"web", std::vector<container::Ipv4>(100, subnet.first)}, {"db", {}}},
                 .reverse = {{subnet.first + 16, "web"}}}},
      .views = {{.addresses = {}, .zones = {0}, .has_network_suffixes = true}}};
  const auto query = container::parse_dns_query(message);
  if (!query) return 0;
  for (const bool is_udp : {false, true}) {
    const auto response = answer_dns_query(plan, plan.views.front(), *query, is_udp);
    CHECK(response && container::parse_dns_response(*response, message));
    CHECK(!is_udp || response->size() <= std::max<std::size_t>(512, query->udp_limit));
  }
  return 0;
}
