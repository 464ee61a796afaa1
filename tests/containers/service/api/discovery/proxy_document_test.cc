#include "containers/service/api/discovery/proxy_document.h"

#include <fmt/format.h>

#include "tests/containers/service/api/discovery/discovery_fixture.h"

namespace drivers::proxy_document_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

const std::string kRouter = "traefik.http.routers.";
const std::string kAuth = "traefik.http.middlewares.auth.forwardauth.address";
const std::string kUrl = "traefik.http.services.s.loadbalancer.server.url";

class ProxyDocumentTest : public DiscoveryTest {
 protected:
  ProxyDocumentTest() { state.https.settings.is_enabled = true; }

  container::ServiceSpec& site(const std::string& stack, container::Texts labels = {},
                               std::uint32_t replicas = 1) {
    container::ServiceSpec& service = add(stack, "web", std::move(labels), replicas);
    service.domains = {{.domain = stack + ".test"}};
    return service;
  }

  ApiJson http(std::set<core::NodeId> silent = {}) const {
    return ApiJson::parse(proxy_document(state, {}, {}, std::move(silent))).at("http");
  }

  /// The deploy's refusal of a service with this one label; empty: it is accepted.
  std::string refusal(const std::string& label, const std::string& value) {
    state.stacks.erase("try");
    site("try", {{label, value}}, 0);
    const auto checked = check_proxy_labels(state, "try", state.stacks.at("try").spec);
    return checked ? "" : checked.error().context;
  }
};

TEST_F(ProxyDocumentTest, OnlyAServiceWithADomainIsRouted) {
  site("shop");
  add("other", "web", {{"traefik.enable", "true"}, {kRouter + "other.rule", "Host(`other.test`)"}});
  EXPECT_THAT(http().dump(), Not(HasSubstr("other")));
  EXPECT_EQ(http()["routers"]["shop:web"].dump(),
            R"j({"rule":"PathPrefix(`/`)","priority":2,"parentRefs":["domain.shop.test"],)j"
            R"("service":"shop:web:8080:http","middlewares":["clouduler.retry.connect"]})");
  EXPECT_THAT(warnings(), IsEmpty());
}

TEST_F(ProxyDocumentTest, ASilentNodeLosesItsBackendsUnlessTheyAreTheLast) {
  site("shop", {}, 2);
  const auto servers = [this](std::set<core::NodeId> silent) {
    return http(std::move(silent))["services"]["shop:web:8080:http"]["loadBalancer"]["servers"];
  };
  EXPECT_EQ(servers({core::NodeId{1}}).dump(), R"([{"url":"http://10.84.1.22:8080"}])");
  EXPECT_EQ(servers({core::NodeId{1}, core::NodeId{2}}).size(), 2U);
}

TEST_F(ProxyDocumentTest, EachPortOfTheDomainsGetsTheLabelsRouters) {
  site("shop", {{kRouter + "r.middlewares", "m"}, {"traefik.http.middlewares.m.compress", "true"}})
      .domains.push_back({"admin.test", 9000, "https"});
  ApiJson all = http();
  EXPECT_EQ(all["routers"]["r:9000:https"]["parentRefs"].dump(), R"(["domain.admin.test"])");
  EXPECT_EQ(all["routers"]["r:9000:https"]["middlewares"][0], "m");
  EXPECT_EQ(all["services"]["shop:web:9000:https"]["loadBalancer"]["serversTransport"],
            "clouduler.unverified.tls");
}

TEST_F(ProxyDocumentTest, ARouterForPlainHttpDoesNotCompeteWithTheSecureOne) {
  site("shop", {{kRouter + "plain.entrypoints", "web"},
                {kRouter + "secure.entrypoints", "websecure"},
                {kRouter + "secure.tls.certresolver", "acme"}});
  site("blog", {{kRouter + "only.entrypoints", "web"}});
  EXPECT_FALSE(http()["routers"].contains("plain"));
  EXPECT_THAT(http()["routers"]["secure"].dump(), Not(HasSubstr("acme")));
  EXPECT_TRUE(http()["routers"].contains("only"));
}

TEST_F(ProxyDocumentTest, ARouterUsesAnotherStacksMiddlewareButNotItsService) {
  site("shop", {{"traefik.http.services.shop.loadbalancer.server.port", "1"},
                {"traefik.http.middlewares.zip.compress", "true"}});
  for (const char* name :
       {"shop", "shop.shop", "shop@file", "api@internal", "clouduler.acme.challenge"}) {
    state.stacks.erase("thief");
    site("thief", {{kRouter + "t.service", name}, {kRouter + "t.middlewares", "zip,none@file"}}, 0);
    ApiJson router = http()["routers"]["t"];
    EXPECT_EQ(router["service"], "clouduler.no.servers") << name;
    EXPECT_EQ(router["middlewares"].dump(),
              R"(["zip","clouduler.deny.all","clouduler.retry.connect"])");
  }
}

TEST_F(ProxyDocumentTest, AUrlNeverLeadsToAHostsLoopbackOrToAnotherNetwork) {
  for (const char* host :
       {"127.0.0.1", "127.8.8.8:8420", "0.0.0.0", "localhost", "a.LOCALHOST", "[::1]",
        "169.254.7.7", "10.84.2.21", "a@127.0.0.1", "a.test#@127.0.0.1", "a.test?b"}) {
    for (const std::string& label : {kAuth, kUrl}) {
      EXPECT_THAT(refusal(label, fmt::format("https://{}/", host)), HasSubstr(label)) << host;
    }
  }
  add("shop", "db", {}, 1, {"back"});
  for (const char* name : {"db", "127.1", "2130706433", "points-anywhere.test"}) {
    EXPECT_EQ(refusal(kAuth, fmt::format("http://{}:80/a", name)), "");
    EXPECT_EQ(http()["middlewares"]["auth"]["forwardAuth"]["address"], "http://127.0.0.1:0/a");
  }
  add("login", "Server", {});
  const container::Texts addresses{{"http://server:9091/a?b", "http://10.84.1.22:9091/a?b"},
                                   {"http://192.168.1.5/a", "http://192.168.1.5/a"},
                                   {"https://login.test/a", "https://login.test/a"}};
  for (const auto& [given, used] : addresses) {
    EXPECT_EQ(refusal(kAuth, given), "");
    EXPECT_EQ(http()["middlewares"]["auth"]["forwardAuth"]["address"], used);
  }
}

TEST_F(ProxyDocumentTest, OptionsThatReadFilesOrOpenOtherConnectionsAreRefused) {
  for (const char* label :
       {"middlewares.m.basicauth.usersfile", "middlewares.m.digestauth.usersfile",
        "middlewares.m.forwardauth.tls.key", "middlewares.m.ratelimit.redis.endpoints",
        "middlewares.m.plugin.p.a", "routers.r.tls.options",
        "services.s.loadbalancer.healthcheck.path"}) {
    EXPECT_THAT(refusal(std::string("traefik.http.") + label, "//127.0.0.1"), HasSubstr("label '"))
        << label;
    EXPECT_EQ(http()["routers"]["domain.try.test"]["service"], "clouduler.no.servers");
  }
}

TEST_F(ProxyDocumentTest, AHealthCheckKeepsToTheVerifiedServer) {
  const std::string check = "traefik.http.services.s.loadbalancer.healthcheck.";
  site("shop",
       {{kUrl, "https://other.test"}, {check + "scheme", "http"}, {check + "mode", "grpc"}});
  EXPECT_EQ(http()["services"]["s"]["loadBalancer"]["healthCheck"].dump(),
            R"({"followRedirects":false})");
}

TEST_F(ProxyDocumentTest, NoLabelBecomesAnActionOfTraefiksTemplate) {
  site("shop", {{"traefik.http.middlewares.m.addprefix.prefix", R"(\{{{ env "A" }})"}});
  EXPECT_THAT(proxy_document(state, {}, {}, {}), Not(HasSubstr("{{")));
  EXPECT_EQ(http()["middlewares"]["m"]["addPrefix"]["prefix"], R"(\{{{ env "A" }})");
}

TEST_F(ProxyDocumentTest, TwoServicesOnOneDomainNeedDifferentRules) {
  site("shop");
  add("shop", "api", {}).domains = {{.domain = "shop.test"}};
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("matches the same requests"), testing::_));
  state.stacks["shop"].spec.services["api"].labels = {{kRouter + "api.rule", "PathPrefix(`/api`)"}};
  EXPECT_THAT(warnings(), IsEmpty());
}

TEST_F(ProxyDocumentTest, ARuleThatTraefikWouldDropFailsTheDeploy) {
  const container::Texts invalid{{"PathPrefx(`/admin`)", "a matcher of Traefik 3"},
                                 {"Headers(`A`, `b`)", "a matcher of Traefik 3"},
                                 {"pathPrefix(`/a`)", "a matcher of Traefik 3"},
                                 {"PathPrefix('/a')", "a value in backticks"},
                                 {"PathPrefix(`/a)", "a value in backticks"},
                                 {"PathPrefix(`a`)", "must start with /"},
                                 {"Host(`a.test`, `try.test`)", "takes one value"},
                                 {"Header(`A`)", "a name and a value"},
                                 {"PathRegexp(`(`)", "regular expression"},
                                 {"ClientIP(`office`)", "an IP address"},
                                 {"ClientIP(`10.0.0.1:80`)", "an IP address"},
                                 {"ClientIP(`fd00:::1`)", "an IP address"},
                                 {"ClientIP(`12345::`)", "an IP address"},
                                 {"ClientIP(`fd00::/129`)", "an IP address"},
                                 {"ClientIP(`10.0.0.0/33`)", "an IP address"},
                                 {"(Path(`/a`)", "expected )"},
                                 {"Path(`/a`) & Path(`/b`)", "expected && or ||"},
                                 {"Path(`/a`) &&", "at the end"}};
  for (const auto& [rule, reason] : invalid) {
    EXPECT_THAT(refusal(kRouter + "r.rule", rule), HasSubstr(reason)) << rule;
  }
  for (const char* rule : {" pathprefix(`/a`)\n", R"(HOST("try.test") && !Query(`a`))",
                           "ClientIP(`fd00::/8`)", "ClientIP(`::ffff:10.0.0.1`)",
                           "(Path(`/a`) ||\n  Method(`GET`)) && ClientIP(`10.0.0.0/8`)"}) {
    EXPECT_EQ(refusal(kRouter + "r.rule", rule), "") << rule;
  }
  EXPECT_THAT(refusal(kRouter + "r.rulesyntax", "v2"), HasSubstr("must be v3"));
}

TEST_F(ProxyDocumentTest, AGuardedPathWinsOverItsDomainAndIsRefusedIfTraefikDropsItsRouter) {
  site("shop", {{kRouter + "all.rule", "Host(`shop.test`) || Host(`www.shop.test`)"},
                {kRouter + "admin.rule", "Path(`/a`)"},
                {kRouter + "admin.middlewares", "m"},
                {"traefik.http.middlewares.m.ipallowlist.sourcerange", "office"}});
  ApiJson routers = http()["routers"];
  ApiJson& twin = routers["twin.admin.closed"];
  EXPECT_EQ(twin["rule"], "Path(`/a`)");
  EXPECT_EQ(twin["service"], "clouduler.no.servers");
  EXPECT_GT(routers["admin"]["priority"], twin["priority"]);
  EXPECT_GT(twin["priority"], routers["all"]["priority"]);
}

TEST_F(ProxyDocumentTest, LabelsThatLeaveADomainWithoutRequestsGetAWarning) {
  container::ServiceSpec& web = site("shop", {{kRouter + "r.rule", "Host(`Shop.test`)"}});
  EXPECT_THAT(warnings(), IsEmpty());
  web.domains.push_back({.domain = "op.test"});
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("no requests for op.test")));
  web.labels.clear();
  web.engine.exposed.clear();
  web.domains.pop_back();
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("write shop.test:PORT")));
}

}  // namespace
}  // namespace drivers::proxy_document_test
