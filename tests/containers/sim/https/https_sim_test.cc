#include <gmock/gmock.h>

#include "containers/service/modules/https/https_module.h"
#include "tests/containers/sim/container_network_world.h"

namespace sim::https_sim_test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* kShop = "shop.example.com";

class HttpsSimTest : public container_network_test::ContainerNetworkTest {
 protected:
  void SetUp() override {
    for (std::uint32_t i = 1; i <= 3; ++i) host(i).internet = &internet_;
    internet_.domains = {kShop, "www.example.com"};
    ContainerNetworkTest::SetUp();
    const container::HttpsSettings settings{.is_enabled = true, .email = "ann@example.com"};
    container::StackSpec proxy;
    container::ServiceSpec& service = proxy.services["proxy"];
    service.name = "proxy";
    service.image = "good";
    service.network_mode = "host";
    service.is_global = true;
    propose(container::DeployStack{.name = container::kProxyStack,
                                   .spec = proxy,
                                   .source = proxy_compose(settings),
                                   .variables = {}});
    ASSERT_TRUE(propose(container::SetHttps{settings}).holds());
  }

  void deploy_site(const container::Words& domains = {kShop}) {
    container::ServiceSpec& web = add("web");
    web.replicas = 2;
    for (const std::string& domain : domains) web.domains.push_back({.domain = domain});
    start_stack(2);
  }

  /// The certificate that the node's proxy has for the shop; empty: none.
  std::string certificate(std::uint32_t node) {
    const std::string& document = host(node).proxy.document;
    const std::size_t at = document.find(std::string("\"certFile\":\"") + kShop);
    return at == std::string::npos ? "" : document.substr(at, document.find(',', at) - at);
  }

  bool all_have_certificate() {
    return !certificate(1).empty() && certificate(1) == certificate(2) &&
           certificate(2) == certificate(3);
  }

  container::Words problems(std::uint32_t node = 1) {
    container::Words ids;
    for (const auto& one : host(node).https()->find_problems()) ids.push_back(one.id());
    return ids;
  }

  void crash_leader() {
    const std::uint32_t number = leader();
    host(number).kill_daemon();
    world_.run_for(1s);
    host(number).start_daemon();
    world_.run_for(5s);
  }

  std::uint32_t holder() { return static_cast<std::uint32_t>(internet_.address.at(1) - '0'); }

  SimInternet internet_{world_};
};

TEST_F(HttpsSimTest, OneOrderServesAllNodesThroughTheLossOfEach) {
  deploy_site();
  ASSERT_TRUE(wait([&] { return all_have_certificate(); }));
  for (std::uint32_t node = 1; node <= 3; ++node) {
    host(node).cut_power();
    world_.run_for(20s);
    host(node).restore_power();
    ASSERT_TRUE(wait([&] { return all_have_certificate(); }));
    world_.run_for(10s);
  }
  EXPECT_EQ(internet_.orders.size(), 1U);
  EXPECT_THAT(problems(), IsEmpty());
}

TEST_F(HttpsSimTest, ARestartingDaemonNeverGivesItsProxyOlderRoutes) {
  // Large entries cause a snapshot in which HTTPS is on, but has no certificate yet.
  for (int i = 0; i < 12; ++i) {
    propose(container::DeployStack{
        .name = "large", .spec = {}, .source = std::string(500'000, '#'), .variables = {}});
  }
  world_.run_for(5s);
  deploy_site();
  ASSERT_TRUE(wait([&] { return all_have_certificate(); }));
  host(2).kill_daemon();
  net_.set_isolated(core::NodeId{2}, true);
  host(2).start_daemon();
  EXPECT_FALSE(world_.run_until([&] { return certificate(2).empty(); }, 3s));
  EXPECT_TRUE(view(2)->https.settings.is_enabled);
  EXPECT_THAT(view(2)->https.domains, IsEmpty());
  net_.set_isolated(core::NodeId{2}, false);
  EXPECT_FALSE(world_.run_until([&] { return certificate(2).empty(); }, 20s));
}

TEST_F(HttpsSimTest, ABackendStopsOnlyAfterASlowProxyHasDroppedIt) {
  deploy_site();
  world_.run_for(30s);
  const std::string with_both = host(2).proxy.document;
  host(2).proxy.before_write = [this] { return timers_.sleep_until(timers_.now() + 4s); };
  stack_.services.at("web").replicas = 1;
  start_stack(1);
  EXPECT_LT(host(2).proxy.document.size(), with_both.size());
}

TEST_F(HttpsSimTest, ABackendStopsOnlyAfterARestartingDaemonHasUpdatedItsProxy) {
  change_failover([](auto& settings) { settings = {}; });  // A restart fits into the defaults.
  container::ServiceSpec& web = add("web", 1);
  web.domains = {{.domain = kShop}};
  web.replicas = 2;
  start_stack(2);
  world_.run_for(30s);
  const std::string with_both = host(2).proxy.document;
  host(2).kill_daemon();
  world_.at(world_.now() + 6s, [this] { host(2).start_daemon(); });
  web.replicas = 1;
  start_stack(1);
  EXPECT_LT(host(2).proxy.document.size(), with_both.size());
}

TEST_F(HttpsSimTest, ADaemonThatStaysDownDelaysAStopOnlyUntilTheTimeout) {
  change_failover([](auto& settings) { settings = {}; });
  add("web", 1).replicas = 2;
  start_stack(2);
  world_.run_for(30s);
  host(2).kill_daemon();
  stack_.services.at("web").replicas = 1;
  const core::Time began = world_.now();
  start_stack(1);
  EXPECT_GE(world_.now() - began, 10s);
  EXPECT_LT(world_.now() - began, 13s);
}

TEST_F(HttpsSimTest, ANewLeaderWaitsForTheOrderOfTheOldOne) {
  internet_.order_takes = 60s;
  deploy_site({kShop, "www.example.com"});
  ASSERT_TRUE(wait([&] { return !internet_.orders.empty(); }));
  crash_leader();
  ASSERT_TRUE(world_.run_until([&] { return internet_.orders.size() == 3; }, 6min));
  EXPECT_GE(internet_.orders[1] - internet_.orders[0], 119s);
  EXPECT_GE(internet_.orders[2] - internet_.orders[0], 299s);
}

TEST_F(HttpsSimTest, ADeposedLeaderStillStoresItsCertificate) {
  deploy_site();
  ASSERT_TRUE(wait([&] { return !internet_.orders.empty(); }));
  const std::uint32_t old = leader();
  host(old).pause_daemon();
  world_.run_for(15s);
  host(old).resume_daemon();
  ASSERT_TRUE(wait([&] { return all_have_certificate(); }));
  world_.run_for(6min);
  EXPECT_EQ(internet_.orders.size(), 1U);
}

TEST_F(HttpsSimTest, AFailedRenewalKeepsTheCertificateAndBacksOffAcrossLeaders) {
  internet_.lifetime_ms = 6 * 60'000;
  deploy_site();
  ASSERT_TRUE(wait([&] { return all_have_certificate(); }));
  const std::string first = certificate(1);
  internet_.is_ca_down = true;
  ASSERT_TRUE(world_.run_until([&] { return !problems(2).empty(); }, 5min));
  EXPECT_THAT(problems(2), ElementsAre("domain-certificate:shop.example.com"));
  for (int i = 0; i < 4; ++i) {
    crash_leader();
    world_.run_for(1min);
  }
  EXPECT_EQ(internet_.orders.size(), 2U);
  EXPECT_EQ(certificate(1), first);
  EXPECT_THAT(problems(), testing::Contains("certificate-expired:shop.example.com"));
  internet_.is_ca_down = false;
  ASSERT_TRUE(wait([&] { return certificate(1) != first && problems().empty(); }));
}

TEST_F(HttpsSimTest, WrongDnsIsAProblemAndItsRepairLeadsToAnOrder) {
  internet_.domains.clear();
  deploy_site();
  world_.run_for(2min);
  EXPECT_THAT(problems(3), ElementsAre("domain-dns:shop.example.com"));
  EXPECT_THAT(internet_.orders, IsEmpty());
  internet_.domains = {kShop};
  EXPECT_TRUE(world_.run_until([&] { return all_have_certificate() && problems(3).empty(); }, 15s));
}

TEST_F(HttpsSimTest, ARenewalWaitsForADomainThatBrokeAfterItsLastCheck) {
  internet_.lifetime_ms = 6 * 60'000;
  deploy_site();
  ASSERT_TRUE(wait([&] { return all_have_certificate(); }));
  const std::string first = certificate(1);
  world_.run_for(4min - 5s);
  internet_.domains.clear();
  world_.run_for(1min);
  EXPECT_EQ(internet_.orders.size(), 1U);
  internet_.domains = {kShop};
  EXPECT_TRUE(world_.run_until([&] { return certificate(1) != first; }, 15s));
}

TEST_F(HttpsSimTest, TheAddressLeavesAFailedHolderAndALateCallIsCorrected) {
  deploy_site();
  ASSERT_TRUE(wait([&] { return !internet_.address.empty(); }));
  const std::uint32_t old = holder();
  host(old).cut_power();
  ASSERT_TRUE(world_.run_until([&] { return holder() != old; }, 10s));
  const std::uint32_t next = holder();
  host(old).restore_power();
  EXPECT_FALSE(world_.run_until([&] { return holder() != next; }, 3min));
  internet_.address = "n" + std::to_string(old);
  EXPECT_TRUE(world_.run_until([&] { return holder() == next; }, 61s));
}

TEST_F(HttpsSimTest, ANodeWhoseCommandNeverWorksPassesTheAddressOn) {
  internet_.refused = {"n1", "n2", "n3"};
  deploy_site();
  ASSERT_TRUE(wait([&] { return !view()->https.address.failure.empty(); }));
  EXPECT_THAT(view()->https.address.failure, HasSubstr("fails: refused"));
  world_.run_for(1s);
  EXPECT_THAT(problems(), testing::Contains("address-command"));
  internet_.refused.erase("n3");
  ASSERT_TRUE(world_.run_until([&] { return internet_.address == "n3"; }, 5min));
  EXPECT_TRUE(wait([&] { return problems().empty(); }));
}

}  // namespace
}  // namespace sim::https_sim_test
