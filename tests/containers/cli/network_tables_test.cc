#include "containers/cli/network_tables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace app {
namespace {
namespace network_tables_test {

constexpr const char* kService = R"({
  "id": "shop.web", "stack": "shop", "name": "web", "cluster_network": true,
  "endpoint_mode": "vip", "replicas": 2, "healthy": 1,
  "networks": [{"name": "edge", "virtual_ip": "10.84.0.16", "names": ["web", "shop_web"]}],
  "ports": [{"published": 80, "target": 81, "protocol": "tcp", "mode": "ingress", "host_ip": ""},
            {"published": 0, "target": 53, "protocol": "udp", "mode": "host",
             "host_ip": "1.2.3.4"}],
  "backends": [{"instance": "shop.web.1", "node": "a", "state": "serving",
                "addresses": {"edge": "10.84.0.17"}}]})";

template <class Message>
Reply<Message> reply_of(const ApiJson& json) {
  return {core::read_response<Message>(json).value(), json};
}

TEST(NetworkTablesTest, TheServiceListHasOneLineForEachService) {
  const ApiJson response{{"services", ApiJson::array({ApiJson::parse(kService)})}};
  EXPECT_EQ(services_text(reply_of<api::ServiceList>(response)),
            "id        healthy  cluster_network  virtual_ips  ports\n"
            "shop.web  1/2      yes              10.84.0.16   "
            "80:81/tcp (ingress),1.2.3.4::53/udp (host)\n");
}

TEST(NetworkTablesTest, AServiceHasATableForEachListThatIsNotEmpty) {
  ApiJson service = ApiJson::parse(kService);
  service["networks"].clear();
  service["backends"][0]["gets_traffic"] = true;
  EXPECT_EQ(service_text(reply_of<api::Service>(service)),
            "id               shop.web\n"
            "healthy          1/2\n"
            "cluster_network  yes\n"
            "endpoint_mode    vip\n"
            "\nports:\n"
            "published  target  protocol  mode     host_ip\n"
            "80         81      tcp       ingress  -\n"
            "any        53      udp       host     1.2.3.4\n"
            "\nbackends:\n"
            "instance    node  state    addresses   gets_traffic\n"
            "shop.web.1  a     serving  10.84.0.17  yes\n");
}

TEST(NetworkTablesTest, AFailedCheckIsFollowedByItsRemedy) {
  const std::vector<api::NetworkCheck> checks{{"a", "dns", "ok", "resolved", {}},
                                              {"b", "tunnel", "failed", "lost", "open it"}};
  EXPECT_THAT(network_status_text({}, checks),
              testing::EndsWith("b     tunnel  failed  lost\n"
                                "warning: the tunnel check failed on node b: open it\n"));
}

TEST(NetworkTablesTest, TheStatusDescribesEachPhaseOfTheFloatingIp) {
  const auto text = [](const char* floating) {
    ApiJson status =
        ApiJson::parse(R"({"enabled": true, "mtu": 1420, "nodes": [], "warnings": []})");
    status["floating_ip"] = ApiJson::parse(floating);
    return network_status_text(reply_of<api::NetworkStatus>(status), {});
  };
  using testing::EndsWith;
  EXPECT_THAT(text("null"), EndsWith("floating_ip  -\n"));
  EXPECT_THAT(text(R"({"address": "1.2.3.4", "holder": null, "withdrawn": false})"),
              EndsWith("1.2.3.4, not held by any node\n"));
  EXPECT_THAT(text(R"({"address": "1.2.3.4", "holder": "a", "withdrawn": false})"),
              EndsWith("1.2.3.4, held by node a\n"));
  EXPECT_THAT(text(R"({"address": "1.2.3.4", "holder": "a", "withdrawn": true})"),
              EndsWith("1.2.3.4, being withdrawn from node a\n"));
}

}  // namespace network_tables_test
}  // namespace
}  // namespace app
