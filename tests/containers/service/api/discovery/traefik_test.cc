#include <fmt/format.h>

#include "tests/containers/service/api/discovery/discovery_fixture.h"

namespace drivers {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class TraefikTest : public DiscoveryTest {
 protected:
  /// Adds `traefik.enable`, and the prefix `traefik.` to each name.
  static container::Texts enabled(const container::Texts& options) {
    container::Texts labels{{"traefik.enable", "true"}};
    for (const auto& [name, value] : options) labels["traefik." + name] = value;
    return labels;
  }

  /// The same, with a router for the host `name` that has the same name.
  static container::Texts routed(const std::string& name, container::Texts options = {}) {
    options.emplace("http.routers." + name + ".rule", "Host(`" + name + "`)");
    return enabled(options);
  }

  /// The JSON text at a path of the document.
  std::string at(const std::string& path, std::string_view network = "") const {
    const ApiJson config = traefik_config(state, network).value();
    const ApiJson::json_pointer pointer(path);
    return config.contains(pointer) ? config[pointer].dump() : "missing";
  }

  std::string servers(const std::string& service, std::string_view network = "") const {
    return at("/http/services/" + service + "/loadBalancer/servers", network);
  }
};

TEST_F(TraefikTest, OnlyEnabledServicesAppearAndNoSectionIsEmpty) {
  add("shop", "web", {{"traefik.http.routers.web.rule", "Host(`a`)"}});
  add("shop", "off", {{"traefik.enable", "false"}, {"traefik.http.typo", "x"}});
  EXPECT_EQ(at(""), "{}");
  EXPECT_THAT(warnings(), IsEmpty());
  EXPECT_EQ(traefik_config(state, "none").error().code, core::Errc::not_found);
}

TEST_F(TraefikTest, ARouterGetsTheDefaultServiceWithTheLowestTcpPort) {
  add("shop", "my_web", routed("shop"), 2).ports = {{"", 0, 53, "udp"}, {"", 1, 3000, "tcp"}};
  EXPECT_EQ(at(""),
            R"x({"http":{"routers":{"shop":{"rule":"Host(`shop`)","service":"my-web-shop"}},)x"
            R"("services":{"my-web-shop":{"loadBalancer":{"servers":[)"
            R"({"url":"http://10.84.1.21:3000"},{"url":"http://10.84.1.22:3000"}]}}}}})");
  EXPECT_THAT(warnings(), IsEmpty());
}

TEST_F(TraefikTest, DeployLabelsOverrideLabelsAndUseSwarmsDefaultName) {
  add("shop", "web", {{"traefik.enable", "false"}, {"traefik.http.routers.r.rule", "old"}})
      .service_labels = enabled({{"http.Routers.r.RULE", "new"}});
  EXPECT_EQ(at("/http/routers"), R"({"r":{"rule":"new","service":"shop-web"}})");
}

TEST_F(TraefikTest, OptionsGetTraefiksSpellingAndTypesAndNamesKeepTheirCase) {
  add("shop", "web",
      enabled({{"HTTP.routers.Shop.rule", "Path(`/a,b`)"},
               {"http.routers.shop.entrypoints", "web, websecure"},
               {"http.routers.shop.priority", "+10"},
               {"http.routers.shop.tls", "true"},
               {"http.routers.shop.tls.domains[10].main", "b"},
               {"http.routers.shop.tls.domains[2].sans", "x,y"},
               {"http.middlewares.h.headers.customrequestheaders.X-Id.v1", ""},
               {"http.middlewares.h.headers.framedeny", "1"},
               {"http.middlewares.off.ipallowlist.ipstrategy", "false"},
               {"http.middlewares.p.plugin.Geo.Allow[0]", "true"},
               {"http.middlewares.r.ratelimit.period", "1m.5s"},
               {"http.middlewares.z.compress", "true"}}));
  EXPECT_EQ(at("/http/routers"),
            R"x({"Shop":{"entryPoints":["web","websecure"],"priority":10,"rule":"Path(`/a,b`)",)x"
            R"("tls":{"domains":[{"sans":["x","y"]},{"main":"b"}]},"service":"web-shop"}})");
  EXPECT_EQ(at("/http/middlewares"),
            R"({"h":{"headers":{"customRequestHeaders":{"X-Id.v1":""},"frameDeny":true}},)"
            R"("off":{"ipAllowList":{"ipStrategy":false}},)"
            R"("p":{"plugin":{"Geo":{"Allow":["true"]}}},"r":{"rateLimit":{"period":"1m.5s"}},)"
            R"("z":{"compress":{}}})");
}

TEST_F(TraefikTest, ServerOptionsApplyToEachInstance) {
  add("shop", "web",
      enabled({{"http.services.s.loadbalancer.server.port", "8443"},
               {"http.services.s.loadbalancer.server.scheme", "https"},
               {"http.services.s.loadbalancer.server.weight", "2"},
               {"http.services.far.loadbalancer.server.url", "http://far"},
               {"tcp.routers.db.rule", "HostSNI(`*`)"},
               {"udp.routers.dns.entrypoints", "dns"},
               {"udp.services.dns.loadbalancer.server.port", "53"}}));
  EXPECT_EQ(servers("s"), R"([{"weight":2,"url":"https://10.84.1.21:8443"}])");
  EXPECT_EQ(servers("far"), R"([{"url":"http://far"}])");
  EXPECT_EQ(at("/tcp/services/web-shop/loadBalancer/servers/0/address"), R"("10.84.1.21:8080")");
  EXPECT_EQ(at("/udp"), R"({"routers":{"dns":{"entryPoints":["dns"],"service":"dns"}},"services":)"
                        R"({"dns":{"loadBalancer":{"servers":[{"address":"10.84.1.21:53"}]}}}})");
}

TEST_F(TraefikTest, OnlyServingInstancesAreServersAndTheRouterOutlivesThem) {
  add("shop", "web", routed("shop"), 3);
  state.instances.at({"shop", "web", 1}).seen.state = container::RunState::starting;
  state.nodes.at(core::NodeId{2}).is_reachable = false;
  EXPECT_EQ(servers("web-shop"), R"([{"url":"http://10.84.1.23:8080"}])");
  state.instances.erase({"shop", "web", 3});
  EXPECT_EQ(servers("web-shop"), "[]");
  EXPECT_NE(at("/http/routers/shop"), "missing");
}

TEST_F(TraefikTest, TheNetworkIsTheLabelsThenTheCallersThenASharedOneThenTheFirst) {
  const std::string edge = R"([{"url":"http://10.84.1.21:8080"}])";
  const std::string back = R"([{"url":"http://10.84.2.21:8080"}])";
  container::ServiceSpec& web = add("shop", "web", routed("shop"), 1, {"edge", "back"});
  EXPECT_EQ(servers("web-shop"), back);
  add("proxy", "traefik", {});
  EXPECT_EQ(servers("web-shop"), edge);
  EXPECT_EQ(servers("web-shop", "back"), back);
  for (const char* name : {"edge", "key-edge"}) {
    web.labels["traefik.swarm.network"] = name;
    EXPECT_EQ(servers("web-shop", "back"), edge);
  }
  EXPECT_THAT(warnings(), IsEmpty());
  web.labels["traefik.swarm.network"] = "typo";
  EXPECT_EQ(servers("web-shop", "back"), back);
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("selects the network 'typo'")));
}

TEST_F(TraefikTest, LbswarmUsesTheVirtualIpIfThereIsOne) {
  add("shop", "web", routed("shop", {{"docker.lbswarm", "true"}}));
  EXPECT_EQ(servers("web-shop"), R"([{"url":"http://10.84.1.21:8080"}])");
  state.network.networks["edge"].virtual_ips[{"shop", "web"}] = container::make_ipv4(10, 84, 1, 99);
  EXPECT_EQ(servers("web-shop"), R"([{"url":"http://10.84.1.99:8080"}])");
}

TEST_F(TraefikTest, AnUnknownPortOrAMissingNetworkIsReported) {
  add("a", "web", routed("a")).engine.exposed.clear();
  add("b", "db", enabled({{"tcp.routers.b.rule", "HostSNI(`*`)"}})).engine.exposed.clear();
  add("c", "web", routed("c"), 1, {});
  EXPECT_EQ(servers("web-a"), R"([{"url":"http://10.84.1.21:80"}])");
  EXPECT_EQ(at("/tcp"), "missing");
  EXPECT_EQ(servers("web-c"), "[]");
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("a.web: its port is unknown, so Traefik uses"),
                                      HasSubstr("b.db: none of its Traefik labels apply"),
                                      HasSubstr("c.web: it is not on a cluster network")));
  state.network = {};
  EXPECT_THAT(warnings(), IsEmpty());
}

TEST_F(TraefikTest, ARouterNeedsARuleAndAnUnambiguousService) {
  add("shop", "web",
      routed("both", {{"http.routers.bare.service", "one"},
                      {"http.services.one.loadbalancer.server.port", "1"},
                      {"http.services.two.loadbalancer.server.port", "2"}}));
  EXPECT_EQ(at("/http/routers"), "missing");
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("'bare' is left out, because it has no rule"),
                                      HasSubstr("label 'traefik.http.routers.both.service'")));
}

TEST_F(TraefikTest, LabelsThatTraefikIgnoresOnlyCauseAWarning) {
  add("shop", "web",
      routed("shop", {{"http.serverstransports.t.servername", "x"},
                      {"tls.stores.default.defaultcertificate.certfile", "x"},
                      {"port", "1"}}));
  EXPECT_NE(at("/http/routers/shop"), "missing");
  EXPECT_EQ(at("/http/serversTransports"), "missing");
  EXPECT_EQ(at("/tls"), "missing");
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("not read the label 'traefik.port' and 2 more")));
}

TEST_F(TraefikTest, AnInvalidLabelRemovesItsServiceAndNothingElse) {
  add("blog", "web", routed("blog"));
  const std::string without = at("");
  container::ServiceSpec& bad = add("shop", "web", {});
  const std::string router = "http.routers.shop.";
  const std::string middleware = "http.middlewares.m.";
  const std::string server = "http.services.s.loadbalancer.server.";
  const std::vector<std::array<std::string, 3>> cases{
      {"enable", "yes", "must be true or false, not 'yes'"},
      {"swarm.lbswarm", "on", "must be true or false"},
      {router + "rul", "x", "the option 'rul', which Traefik 3.7 does not have"},
      {router + "priority", "9223372036854775808", "a whole number"},
      {router + "priority", "", "a whole number"},
      {router + "rule.more", "x", "which takes a value"},
      {router + "observability", "true", "names a section"},
      {router + "tls.domains", "a", "needs an index"},
      {router + "tls.domains.main", "a", "needs an index"},
      {router + "tls.domains[0]", "a", "names a section"},
      {router + "tls.domains[-1].main", "a", "malformed index"},
      {router + "tls.domains].main", "a", "malformed index"},
      {router + ".rule", "a", "an empty part"},
      {router + "service", "\xff", "invalid UTF-8"},
      {router + "service", "\xc0\xaf", "invalid UTF-8"},
      {router + "service", "\xed\xa0\x80", "invalid UTF-8"},
      {router + "service", "\x7f", "a control character"},
      {router + "service", "\u2028", "a control character"},
      {router + "service", std::string(200'000, 'x'), "128 KiB"},
      {"http.routers.\xff\n.rule", "x", "'traefik.http.routers.\\xff\\x0a.rule'"},
      {"http.routers." + std::string(500, 'x') + ".rule", "x", "more than 500 bytes"},
      {"http.routers.a@file.rule", "x", "contains '@'"},
      {"http.routers[0].rule", "x", "an index where Traefik expects a name"},
      {"tcp.routers", "x", "names a section"},
      {middleware + "ratelimit.period", "1d", "a duration"},
      {middleware + "ratelimit.period", "1.5", "a duration"},
      {middleware + "ratelimit.period", "9999999h", "a duration"},
      {middleware + "plugin.p.a", "\u2551x", "U+2551"},
      {middleware + "plugin.p.a.b.c.d.e.f.g.h.i.j.k.l.m.n.o", "x", "20 parts"},
      {server + "port", "65536", "a port from 1 to 65535"},
      {server + "scheme", "ftp", "http, https or h2c"},
      {"http.services.s.weighted.services[0].name", "x", "no label starts with"}};
  for (const auto& [name, value, message] : cases) {
    bad.labels = routed("shop", {{name, value}});
    EXPECT_EQ(at(""), without) << name;
    EXPECT_THAT(warnings(), Contains(AllOf(HasSubstr("service shop.web: none of its Traefik"),
                                           HasSubstr(message))));
  }
}

TEST_F(TraefikTest, StacksThatUseTheSameNamesKeepTheirOwnTraffic) {
  for (const std::string stack : {"blog", "shop"}) {
    add(stack, "web",
        enabled({{"http.routers.web.rule", "Host(`" + stack + "`)"},
                 {"http.routers.web.middlewares", "auth@docker,zip@swarm,auth@file"},
                 {"http.middlewares.auth.basicauth.users", stack},
                 {"http.middlewares.zip.compress", "true"},
                 {"http.services.web.loadbalancer.server.port", "80"}}));
  }
  EXPECT_EQ(at("/http/routers/web.shop"), R"({"middlewares":["auth.shop","zip","auth@file"],)"
                                          R"x("rule":"Host(`shop`)","service":"web.shop"})x");
  EXPECT_EQ(servers("web.blog"), R"([{"url":"http://10.84.1.21:80"}])");
  EXPECT_EQ(servers("web.shop"), R"([{"url":"http://10.84.1.22:80"}])");
  EXPECT_EQ(at("/http/middlewares"),
            R"({"auth.blog":{"basicAuth":{"users":["blog"]}},)"
            R"("auth.shop":{"basicAuth":{"users":["shop"]}},"zip":{"compress":{}}})");
  EXPECT_EQ(warnings().size(), 6U);
  EXPECT_THAT(warnings(), Contains(HasSubstr("shop.web: stack blog also defines Traefik http "
                                             "router 'web', so this stack's is named 'web.shop'")));
}

TEST_F(TraefikTest, AReferenceToAnotherStackWorksOnlyIfItIsUnambiguous) {
  add("edge", "proxy", enabled({{"http.middlewares.auth.basicauth.users", "edge"}}));
  add("shop", "web",
      routed("shop", {{"http.middlewares.all.chain.middlewares", "auth@docker,auth.edge"}}));
  EXPECT_EQ(at("/http/middlewares/all/chain/middlewares"), R"(["auth","auth"])");
  EXPECT_THAT(warnings(), IsEmpty());
  add("blog", "web", enabled({{"http.middlewares.auth.basicauth.users", "blog"}}));
  EXPECT_EQ(at("/http/middlewares/all/chain/middlewares"), R"(["auth@docker","auth.edge"])");
  EXPECT_EQ(at("/http/middlewares/auth"), "missing");
  EXPECT_THAT(warnings(), Contains(HasSubstr("does not work, because it uses 'auth@docker'")));
}

TEST_F(TraefikTest, AnInvalidDefinitionIsNotReplacedByThatOfAnotherStack) {
  add("blog", "web", enabled({{"http.middlewares.auth.basicauth.users", "blog"}}));
  add("shop", "login", enabled({{"http.middlewares.auth.basicauth.user", "shop"}}));
  add("shop", "web", routed("shop", {{"http.routers.shop.middlewares", "auth"}}));
  EXPECT_EQ(at("/http/routers/shop/middlewares"), R"(["auth.shop"])");
  EXPECT_EQ(at("/http/middlewares"), R"({"auth":{"basicAuth":{"users":["blog"]}}})");
}

TEST_F(TraefikTest, ServicesOfOneStackShareALoadBalancerOnlyIfTheyAgree) {
  const auto labels = routed("shop", {{"http.services.s.loadbalancer.server.port", "80"}});
  add("shop", "blue", labels);
  container::ServiceSpec& green = add("shop", "green", labels);
  add("shop", "red", labels);
  EXPECT_EQ(servers("s"), R"([{"url":"http://10.84.1.21:80"},{"url":"http://10.84.1.22:80"},)"
                          R"({"url":"http://10.84.1.23:80"}])");
  EXPECT_THAT(warnings(), IsEmpty());
  green.labels["traefik.http.services.s.loadbalancer.passhostheader"] = "false";
  EXPECT_EQ(at("/http/services"), "missing");
  EXPECT_THAT(warnings(), Contains(HasSubstr("because service blue defines it differently")));
}

TEST_F(TraefikTest, OnlyOneDefaultCertificateIsAccepted) {
  add("a", "web", enabled({{"tls.stores.default.defaultgeneratedcert.resolver", "a"}}));
  EXPECT_EQ(at("/tls"), R"({"stores":{"default":{"defaultGeneratedCert":{"resolver":"a"}}}})");
  add("b", "web", enabled({{"tls.stores.Default.defaultgeneratedcert.resolver", "b"}}));
  EXPECT_EQ(at("/tls"), "missing");
  EXPECT_EQ(warnings().size(), 2U);
}

TEST_F(TraefikTest, ADeployIsWarnedIfItsRouterCompetesWithAnotherStacks) {
  add("shop", "web", routed("shop", {{"http.routers.shop.entrypoints", "web"}}));
  add("broken", "web", enabled({{"http.typo", ""}}));
  container::StackSpec copy = state.stacks.at("shop").spec;
  container::Texts& labels = copy.services.at("web").labels;
  labels = enabled({{"http.routers.copy.rule", "Host(`shop`)"}});
  EXPECT_THAT(discovery_warnings(state, "copy", copy),
              ElementsAre(HasSubstr("service copy.web: Traefik http router 'copy' matches "
                                    "the same requests as router 'shop' of stack shop")));
  EXPECT_THAT(discovery_warnings(state, "shop", copy), IsEmpty());
  labels["traefik.http.routers.copy.entrypoints"] = "internal";
  EXPECT_THAT(discovery_warnings(state, "copy", copy), IsEmpty());
}

TEST_F(TraefikTest, TheDocumentAndTheWarningsAreBounded) {
  container::Texts many;
  for (int i = 0; i < 65; ++i) {
    many[fmt::format("http.services.s{}.loadbalancer.server.port", i)] = "80";
  }
  add("many", "web", enabled(many), 0);
  for (int i = 0; i < 36; ++i) {
    const std::string name = fmt::format("r{:02}", i);
    add("big", name, enabled({{"http.routers." + name + ".rule", std::string(120'000, 'x')}}), 0);
  }
  add("shop", "web", routed("shop"));
  const ApiJson routers = traefik_config(state, "")->at("http").at("routers");
  EXPECT_EQ(routers.size(), 35U);
  EXPECT_TRUE(routers.contains("shop"));
  for (int i = 0; i < 50; ++i) add("typos", std::to_string(i), enabled({{"http.typo", ""}}), 0);
  const auto all = warnings();
  ASSERT_EQ(all.size(), 51U);
  EXPECT_THAT(all[0], HasSubstr("big.r34: none of its Traefik labels apply"));
  EXPECT_THAT(all[2], HasSubstr("65 http services, and the limit is 64"));
  EXPECT_THAT(all.back(), HasSubstr("have 3 more problems"));
}

}  // namespace
}  // namespace drivers
