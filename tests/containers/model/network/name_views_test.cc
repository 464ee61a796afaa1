#include "containers/model/network/name_views.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace name_views_test {

using testing::ElementsAre;
using testing::IsEmpty;
using tests::cluster_stack;
using tests::networked;

class NameViewsTest : public testing::Test {
 protected:
  NamePlan names() const {
    return plan_names(world_.state(), NetworkHealth(world_.state()), core::NodeId{1});
  }

  /// The view of an instance on node 1.
  NameView view_of(const std::string& instance) const {
    const NamePlan plan = names();
    const NameView* view = find_view(plan, world_.address(instance));
    EXPECT_NE(view, nullptr) << instance;
    return view == nullptr ? NameView() : *view;
  }

  std::vector<Ipv4> resolve(Ipv4 client, const std::string& name) const {
    const NamePlan plan = names();
    const NameView* view = find_view(plan, client);
    EXPECT_NE(view, nullptr);
    const auto* found = view == nullptr ? nullptr : look_up_name(plan, *view, name);
    return found == nullptr ? std::vector<Ipv4>() : *found;
  }

  std::vector<Ipv4> resolve(const std::string& client, const std::string& name) const {
    return resolve(world_.address(client), name);
  }

  static StackSpec new_stack(std::vector<ServiceSpec> services) {
    StackSpec spec = cluster_stack(std::move(services));
    spec.has_compose_defaults = true;
    return spec;
  }

  Ipv4 virtual_ip(const std::string& network, const ServiceKey& service) const {
    return world_.network(network).virtual_ips.at(service);
  }

  /// Deploys shop.app on its own network with `db`, and on a shared network that has other.db.
  void deploy_two_databases(const ServiceSpec& db) {
    StackSpec other = cluster_stack({networked("db")});
    other.networks["default"].name = "a_shared";  // Sorts before the stack's own network.
    world_.deploy("other", other);
    world_.start("other.db.1", 2);
    StackSpec shop = cluster_stack({networked("app", 1, {"default", "shared"}), db});
    shop.networks["shared"].name = "a_shared";
    shop.networks["shared"].is_external = true;
    world_.deploy("shop", shop);
    world_.start("shop.app.1", 1);
  }

  tests::NetworkWorld world_;
};

TEST_F(NameViewsTest, AServiceResolvesToItsVirtualIpAndItsTasksToHealthyInstances) {
  ServiceSpec web = networked("Web", 3);
  web.networks.front().aliases = {"WWW.example."};
  world_.deploy("shop", cluster_stack({web}));
  world_.start("shop.Web.1", 1);
  world_.start("shop.Web.2", 2);
  world_.place("shop.Web.3", 3);
  for (const std::string name : {"web", "shop_web", "www.example"}) {
    EXPECT_THAT(resolve("shop.Web.1", name),
                ElementsAre(virtual_ip("shop_default", {"shop", "Web"})));
    EXPECT_THAT(resolve("shop.Web.1", "tasks." + name),
                ElementsAre(world_.address("shop.Web.1"), world_.address("shop.Web.2")));
  }
  EXPECT_THAT(resolve("shop.Web.1", "shop-web-3"), ElementsAre(world_.address("shop.Web.3")));
}

TEST_F(NameViewsTest, ADnsRoundRobinServiceResolvesToItsHealthyInstances) {
  ServiceSpec web = networked("web", 3);
  web.is_dns_round_robin = true;
  world_.deploy("shop", cluster_stack({web}));
  for (const std::uint32_t node : {1u, 2u, 3u})
    world_.start("shop.web." + std::to_string(node), node);
  world_.report("shop.web.2", RunState::unhealthy);
  EXPECT_THAT(resolve("shop.web.1", "web"),
              ElementsAre(world_.address("shop.web.1"), world_.address("shop.web.3")));
}

TEST_F(NameViewsTest, AContainerSeesOnlyTheNamesOfItsNetworks) {
  ServiceSpec api = networked("api", 1, {"back", "front"});
  api.networks.front().aliases = {"private"};
  world_.deploy("shop",
                cluster_stack({api, networked("web", 2, {"front"}), networked("db", 1, {"back"})}));
  for (const char* instance : {"shop.api.1", "shop.web.1", "shop.web.2", "shop.db.1"}) {
    world_.start(instance, 1);
  }
  EXPECT_EQ(names().zones.size(), 2U);
  EXPECT_THAT(resolve("shop.web.1", "db"), IsEmpty());
  EXPECT_THAT(resolve("shop.web.1", "private"), IsEmpty());
  EXPECT_THAT(resolve("shop.web.1", "api"), ElementsAre(virtual_ip("shop_front", {"shop", "api"})));
  EXPECT_THAT(resolve("shop.db.1", "api"), ElementsAre(virtual_ip("shop_back", {"shop", "api"})));
  EXPECT_EQ(resolve("shop.api.1", "api").size(), 1U);
}

TEST_F(NameViewsTest, AStacksOwnNetworkTakesPrecedenceOverAnExternalOne) {
  deploy_two_databases(networked("db"));
  EXPECT_THAT(resolve("shop.app.1", "db"), ElementsAre(virtual_ip("shop_default", {"shop", "db"})));
  EXPECT_THAT(resolve("shop.app.1", "other_db"),
              ElementsAre(virtual_ip("a_shared", {"other", "db"})));
}

TEST_F(NameViewsTest, AServiceWithoutHealthyInstancesDoesNotResolveToAnotherStack) {
  ServiceSpec db = networked("db");
  db.is_dns_round_robin = true;
  deploy_two_databases(db);
  EXPECT_THAT(resolve("shop.app.1", "db"), IsEmpty());
  EXPECT_THAT(resolve("shop.app.1", "tasks.db"), IsEmpty());
}

TEST_F(NameViewsTest, TheNamesOfASharedNetworkAreStoredOnce) {
  deploy_two_databases(networked("db"));
  StackSpec blog = world_.state().stacks.at("shop").spec;
  world_.deploy("blog", blog);
  world_.start("blog.app.1", 1);
  EXPECT_EQ(names().zones.size(), 3U);
  EXPECT_EQ(view_of("shop.app.1").zones.back(), view_of("blog.app.1").zones.back());
}

TEST_F(NameViewsTest, WithTheComposeDefaultsAServicesOwnNameIsTheContainerItself) {
  ServiceSpec web = networked("web", 2);
  web.networks.front().aliases = {"site"};
  StackSpec spec = new_stack({web, networked("db")});
  world_.deploy("shop", spec);
  world_.place("shop.web.1", 1);
  world_.start("shop.web.2", 1);
  world_.start("shop.db.1", 1);
  const Ipv4 balanced = virtual_ip("shop_default", {"shop", "web"});
  for (const std::string name : {"web", "site", "shop_web", "web.shop_default"}) {
    EXPECT_THAT(resolve("shop.web.1", name), ElementsAre(world_.address("shop.web.1")));
    EXPECT_THAT(resolve("shop.db.1", name), ElementsAre(balanced));
  }
  spec.is_swarm = true;
  world_.deploy("shop", spec);
  EXPECT_THAT(resolve("shop.web.1", "web"), ElementsAre(balanced));
}

TEST_F(NameViewsTest, ADnsRoundRobinInstanceFindsItselfFirstAndThenItsPeers) {
  ServiceSpec web = networked("web", 2);
  web.is_dns_round_robin = true;
  world_.deploy("shop", new_stack({web}));
  world_.start("shop.web.1", 2);
  world_.place("shop.web.2", 1);
  EXPECT_THAT(resolve("shop.web.2", "web"),
              ElementsAre(world_.address("shop.web.2"), world_.address("shop.web.1")));
}

TEST_F(NameViewsTest, AnEarlierStackDoesNotGetNetworkSuffixes) {
  world_.deploy("shop", cluster_stack({networked("web")}));
  world_.start("shop.web.1", 1);
  EXPECT_THAT(resolve("shop.web.1", "web.shop_default"), IsEmpty());
}

TEST_F(NameViewsTest, TheContainersOfARemovedStackFindEachOtherUntilTheyHaveStopped) {
  ServiceSpec db = networked("db");
  db.networks.front().aliases = {"postgres"};
  world_.deploy("shop", cluster_stack({networked("app"), db}));
  world_.start("shop.app.1", 1);
  const container::Run run = world_.start("shop.db.1", 2);
  const Ipv4 app = world_.address("shop.app.1");
  const Ipv4 database = world_.address("shop.db.1");
  world_.apply(RemoveStack{.name = "shop"});
  for (const std::string name : {"db", "postgres", "shop-db-1"}) {
    EXPECT_THAT(resolve(app, name), ElementsAre(database));
  }
  world_.confirm(run);
  EXPECT_THAT(resolve(app, "db"), IsEmpty());
}

TEST_F(NameViewsTest, ARunningContainerNeverGetsTheAddressOfAStoppingOne) {
  world_.deploy("shop", cluster_stack({networked("app"), networked("job"), networked("db")}));
  for (const char* instance : {"shop.app.1", "shop.job.1", "shop.db.1"}) world_.start(instance, 1);
  const Ipv4 job = world_.address("shop.job.1");
  const Ipv4 database = world_.address("shop.db.1");
  world_.withdraw("shop.job.1");
  world_.withdraw("shop.db.1");
  EXPECT_THAT(resolve(job, "db"), ElementsAre(database));
  EXPECT_THAT(resolve("shop.app.1", "db"), ElementsAre(virtual_ip("shop_default", {"shop", "db"})));
}

TEST_F(NameViewsTest, AHostNameDoesNotAddToAServiceName) {
  ServiceSpec impostor = networked("app");
  impostor.hostname = "db";
  impostor.container_name = "tasks.db";
  world_.deploy("shop", cluster_stack({impostor, networked("db")}));
  world_.start("shop.app.1", 1);
  EXPECT_THAT(resolve("shop.app.1", "db"), ElementsAre(virtual_ip("shop_default", {"shop", "db"})));
  EXPECT_THAT(resolve("shop.app.1", "tasks.db"), IsEmpty());
}

TEST_F(NameViewsTest, InvalidNamesAreLeftOut) {
  ServiceSpec web = networked("web");
  const std::string label(63, 'a');
  web.networks.front().aliases = {"",
                                  ".",
                                  "a..b",
                                  ".a",
                                  "a b",
                                  "a\n10.0.0.1 b",
                                  "a/8.8.8.8",
                                  "*",
                                  "#",
                                  "\xc3\xa4",
                                  label + "a",
                                  std::string("a\0b", 3),
                                  label + "." + label + "." + label + "." + label};
  web.hostname = "a\nserver=8.8.8.8";
  world_.deploy("s", cluster_stack({web}));
  world_.place("s.web.1", 1);
  const Ipv4 balanced = tests::ip("10.84.0.16");
  EXPECT_EQ(names().zones.at(0).records, (NameRecords{{"s-web-1", {tests::ip("10.84.0.17")}},
                                                      {"web", {balanced}},
                                                      {"s_web", {balanced}},
                                                      {"tasks.web", {}},
                                                      {"tasks.s_web", {}}}));
}

TEST_F(NameViewsTest, OnlyContainersWithAnOpenNetworkHaveQueriesForwarded) {
  std::vector<ServiceSpec> services{networked("db", 1, {"back"}),
                                    networked("api", 1, {"back", "front"})};
  for (ServiceSpec& service : services) {
    service.engine.dns = {"192.0.2.53", "127.0.0.1", "::1", "2001:db8::53", "a/b"};
  }
  services.push_back(networked("plain", 1, {"back", "front"}));
  StackSpec spec = cluster_stack(services);
  spec.networks["back"].is_internal = true;
  world_.deploy("shop", spec);
  for (const char* instance : {"shop.db.1", "shop.api.1", "shop.plain.1"})
    world_.place(instance, 1);
  EXPECT_FALSE(view_of("shop.db.1").forwards);
  EXPECT_THAT(view_of("shop.db.1").upstream, IsEmpty());
  EXPECT_THAT(view_of("shop.api.1").upstream, ElementsAre("192.0.2.53", "2001:db8::53"));
  EXPECT_TRUE(view_of("shop.plain.1").forwards);
  EXPECT_THAT(view_of("shop.plain.1").upstream, IsEmpty());
}

TEST(ResolvConfTest, AContainerInheritsTheHostsSettingsExceptNdots) {
  EXPECT_EQ(resolv_conf(tests::ip("10.84.0.2"), {}, {{"a.example"}, {"ndots:5", "edns0"}}),
            "nameserver 10.84.0.2\nsearch a.example\noptions edns0 ndots:0\n");
}

TEST(ResolvConfTest, TheServicesSettingsReplaceTheHostsAndAddNoLines) {
  EngineOptions service;
  service.dns_search = {".", "a\nnameserver 192.0.2.1"};
  service.dns_options = {"ndots:2"};
  EXPECT_EQ(resolv_conf(tests::ip("10.84.0.2"), service, {{"a.example"}, {"edns0"}}),
            "nameserver 10.84.0.2\noptions ndots:2\n");
}

}  // namespace name_views_test
}  // namespace
}  // namespace container
