#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/core/encoding/codec.h"
#include "base/log/entry.h"
#include "containers/model/backup/backup.h"
#include "containers/model/compose/compose.h"
#include "containers/model/https/domains.h"
#include "containers/model/https/https_problems.h"
#include "containers/model/https/order_plan.h"
#include "containers/model/https/proxy_stack.h"
#include "containers/model/state/names.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/state/stored_files.h"
#include "tests/containers/support/container_world.h"

namespace container::https_test {
namespace {

using cmdlog::Verdict;
using core::Index;
using core::WallMs;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr WallMs kMinuteLength = 60'000;
constexpr WallMs kHourLength = 60 * kMinuteLength;
constexpr WallMs kDayLength = 24 * kHourLength;
const DomainCheck kGood{DomainCheck::Result::ok, "", true};
const std::string kShop = "shop.example.com";

StackSpec site(const Words& domains) {
  ServiceSpec web = tests::service("web");
  web.networks = {{"default", {}}};
  for (const std::string& domain : domains) web.domains.push_back({.domain = domain});
  StackSpec spec = tests::stack({web});
  spec.networks["default"].is_cluster = true;
  return spec;
}

compose::ParsedStack parse_text(const std::string& text) {
  return compose::parse_compose(text, {},
                                [](const std::string& path) -> core::Result<compose::NearbyFile> {
                                  return core::fail(core::Errc::not_found, path);
                                });
}

class HttpsTest : public testing::Test {
 protected:
  HttpsTest() {
    world_.upgrade();
    world_.apply(SetNetworkSettings{.settings = {.is_enabled = true}});
    set(settings_);
    world_.apply(DeployStack{.name = kProxyStack,
                             .spec = tests::stack({tests::service("proxy")}),
                             .source = proxy_compose(settings_),
                             .variables = {}});
  }

  const State& state() const { return world_.state(); }
  Verdict set(const HttpsSettings& settings) {
    return world_.run(SetHttps{settings, state().https.version, now_}).verdict;
  }

  void deploy(const Words& domains) {
    world_.deploy("shop", site(domains));
    for (const std::string& domain : domains) report(domain, kGood);
  }

  void report(const std::string& domain, const DomainCheck& check) {
    world_.run(ReportDomain{world_.lead(), domain, check, now_});
  }

  void add(const std::string& secret, const std::string& name, WallMs lifetime_ms,
           const std::string& directory = "") {
    certificates_[secret] =
        Certificate{{name}, now_, now_ + lifetime_ms, "chain", "key", directory};
  }

  enum class End { issued, failed, lost };

  /// Carries out each order as soon as it is allowed, and returns their times.
  std::vector<WallMs> run_for(WallMs duration_ms, End end) {
    std::vector<WallMs> times;
    for (const WallMs until = now_ + duration_ms; now_ < until;) {
      const auto begin = plan_order(state(), certificates_, now_);
      if (!begin) {
        now_ += kMinuteLength;
        continue;
      }
      times.push_back(now_);
      const Index order{world_.apply(*begin)};
      if (end == End::failed) world_.apply(EndOrder{begin->domain, order, "refused", false});
      if (end != End::issued) continue;
      add(ordered_certificate_secret(begin->domain), begin->domain, 90 * kDayLength,
          state().https.settings.acme_directory);
      world_.apply(EndOrder{begin->domain, order});
    }
    return times;
  }

  Words problems() const {
    Words kinds;
    for (const auto& one : https_problems(state(), certificates_, now_)) kinds.push_back(one.kind);
    return kinds;
  }

  tests::ContainerWorld world_;
  HttpsSettings settings_{.is_enabled = true, .email = "ann@example.com"};
  Certificates certificates_;
  WallMs now_ = 1000 * kDayLength;
};

/// The largest number of the times within any period of that length.
std::size_t most_within(const std::vector<WallMs>& times, WallMs period_ms) {
  std::size_t most = 0;
  for (auto at = times.begin(); at != times.end(); ++at) {
    most = std::max(
        most, static_cast<std::size_t>(std::ranges::lower_bound(times, *at + period_ms) - at));
  }
  return most;
}

TEST(DomainRouteTest, OrdinarySpellingsAreReadAndOthersNameTheirRule) {
  EXPECT_EQ(parse_domain_route("Shop.Example.COM.:8080/h2c"), (DomainRoute{kShop, 8080, "h2c"}));
  EXPECT_EQ(parse_domain_route("xn--bcher-kva.example"), DomainRoute{"xn--bcher-kva.example"});
  const Texts rules{{"https://a.test", "not a URL"},
                    {"*.a.test", "wildcards"},
                    {"a.test,b.test", "as a list"},
                    {"bücher.test", "xn--"},
                    {"localhost:80", "full domain"},
                    {"10.0.0.1", "IP address"},
                    {"a..test", "each part"},
                    {"a_b.test", "each part"},
                    {"a.test`) || Host(`b.test", "each part"},
                    {std::string(64, 'a') + ".test", "each part"},
                    {"a.test:0", "1 to 65535"},
                    {"a.test:65536", "1 to 65535"},
                    {"a.test/api", "to route a path"}};
  for (const auto& [text, rule] : rules) {
    const auto route = parse_domain_route(text);
    ASSERT_FALSE(route) << text;
    EXPECT_THAT(route.error().context, HasSubstr(rule)) << text;
  }
}

TEST(DomainRouteTest, TheComposeKeyTakesOneDomainOrAListAndIgnoresAnEmptyText) {
  const auto with = [](const std::string& value) {
    return parse_text("services: {a: {image: x, x-clouduler: {domain: " + value + "}}}");
  };
  EXPECT_THAT(with("'a.test:80'").spec.services.at("a").domains,
              ElementsAre(DomainRoute{"a.test", 80}));
  EXPECT_EQ(with("[a.test, A.test, '', b.test]").spec.services.at("a").domains.size(), 2U);
  EXPECT_TRUE(with("['a.test:1', 'a.test:2']").has_errors());
  EXPECT_TRUE(with("{a.test: 80}").has_errors());
}

TEST_F(HttpsTest, TheProxysComposeFileIsValid) {
  settings_.trusted_proxies = {"10.0.0.0/8", "2001:db8::/32", "10.1.1.1"};
  ASSERT_TRUE(check_https(state(), settings_));
  const auto parsed = parse_text(proxy_compose(settings_));
  EXPECT_FALSE(parsed.has_errors());
  EXPECT_THAT(*parsed.spec.services.at(kProxyService).command,
              testing::Contains(
                  "--entryPoints.web.proxyProtocol.trustedIPs=10.0.0.0/8,2001:db8::/32,10.1.1.1"));
}

TEST_F(HttpsTest, SettingsThatCouldEscapeAFileOrAPathAreRefused) {
  const std::vector<HttpsSettings> invalid{{.email = "../a@b"},
                                           {.email = "-a@b"},
                                           {.acme_directory = "http://ca.test/dir"},
                                           {.acme_directory = "https://../dir"},
                                           {.acme_ca = "text"},
                                           {.image = "a\"\n    privileged: true"},
                                           {.trusted_proxies = {"lb.test"}},
                                           {.trusted_proxies = {"12345::"}},
                                           {.trusted_proxies = {"1:2"}}};
  for (const HttpsSettings& settings : invalid) EXPECT_EQ(set(settings), Verdict::invalid);
}

TEST_F(HttpsTest, ADomainHasOneStackAndTheProxyHasItsPorts) {
  deploy({kShop});
  const auto try_deploy = [this](StackSpec spec) {
    return world_
        .run(DeployStack{.name = "b", .spec = std::move(spec), .source = "", .variables = {}})
        .verdict;
  };
  EXPECT_EQ(try_deploy(site({kShop})), Verdict::invalid);
  EXPECT_EQ(try_deploy(site({"no domain"})), Verdict::invalid);
  StackSpec server = site({});
  server.services["web"].ports = {{.host_ip = "", .host_port = 443, .container_port = 1}};
  EXPECT_EQ(try_deploy(server), Verdict::invalid);
  set({});
  EXPECT_EQ(try_deploy(server), Verdict::applied);
  EXPECT_EQ(set(settings_), Verdict::invalid);
  world_.apply(RemoveStack{"shop"});
  EXPECT_EQ(try_deploy(site({kShop})), Verdict::applied);
}

TEST_F(HttpsTest, ACertificateIsRenewedAfterTwoThirdsOfItsLifetimeOrForAnotherCa) {
  deploy({kShop});
  const WallMs start = now_;
  EXPECT_THAT(run_for(kHourLength, End::issued), ElementsAre(start));
  now_ = start + 60 * kDayLength - kHourLength;
  EXPECT_THAT(run_for(2 * kHourLength, End::issued), ElementsAre(start + 60 * kDayLength));
  settings_.acme_directory = "https://ca.test/directory";
  set(settings_);
  EXPECT_EQ(run_for(kHourLength, End::issued).size(), 1U);
}

TEST_F(HttpsTest, ACorrectedCaFileEndsTheBackoff) {
  deploy({kShop});
  ASSERT_EQ(run_for(kMinuteLength, End::failed).size(), 1U);
  settings_.acme_ca = "-----BEGIN CERTIFICATE-----";
  set(settings_);
  EXPECT_EQ(run_for(kMinuteLength, End::issued).size(), 1U);
}

TEST_F(HttpsTest, FailuresStayBelowFiveAnHourEvenIfAnOperatorKeepsRetrying) {
  deploy({kShop});
  std::vector<WallMs> times;
  for (int i = 0; i < 240; ++i) {
    set(settings_);
    times.append_range(run_for(kMinuteLength, End::failed));
  }
  EXPECT_EQ(most_within(times, kHourLength), 4U);
  EXPECT_EQ(run_for(kDayLength, End::failed).size(), 4U);
  EXPECT_THAT(problems(), ElementsAre("domain-certificate"));
}

TEST_F(HttpsTest, OrdersWithAnUnknownOutcomeCountAsCertificates) {
  deploy({kShop});
  const std::vector<WallMs> times = run_for(8 * kDayLength, End::lost);
  EXPECT_EQ(most_within(times, 7 * kDayLength), 5U);
  EXPECT_GT(times.size(), 5U);
}

TEST_F(HttpsTest, ManyDomainsStayWithinTheLimitsOfTheRegisteredDomainAndTheAccount) {
  Words domains;
  for (int i = 0; i < 60; ++i) domains.push_back(fmt::format("d{}.example.com", i));
  deploy(domains);
  EXPECT_EQ(run_for(kHourLength, End::issued).size(), 50U);
  EXPECT_THAT(problems(), testing::SizeIs(10));
  now_ += 7 * kDayLength;
  EXPECT_EQ(run_for(kHourLength, End::issued).size(), 10U);
  domains.clear();
  for (int i = 0; i < 100; ++i) domains.push_back(fmt::format("d{}.test", i));
  deploy(domains);
  EXPECT_EQ(most_within(run_for(6 * kHourLength, End::failed), 3 * kHourLength), 300U);
}

TEST_F(HttpsTest, AnUnreachableDomainIsOrderedOnlyAfterAWait) {
  deploy({kShop});
  report(kShop, judge_domain(kShop, {}));
  EXPECT_THAT(problems(), ElementsAre("domain-dns"));
  const WallMs start = now_;
  EXPECT_THAT(run_for(kHourLength, End::issued), ElementsAre(start + 10 * kMinuteLength));
}

TEST_F(HttpsTest, ADateFromTheFarFutureDelaysNoOrder) {
  deploy({kShop});
  world_.apply(BeginOrder{world_.lead(), kShop, Index{}, now_ + 400 * kDayLength});
  EXPECT_EQ(run_for(kMinuteLength, End::issued).size(), 1U);
}

TEST_F(HttpsTest, AUsersCertificateTakesPrecedenceAndIsNeverRemoved) {
  deploy({kShop, "a.shop.example.com"});
  add("clouduler-cert.wild", "*.example.com", 20 * kDayLength);
  EXPECT_EQ(run_for(kHourLength, End::issued).size(), 1U);
  EXPECT_THAT(problems(), IsEmpty());
  now_ += 7 * kDayLength;
  EXPECT_THAT(problems(), ElementsAre("certificate-expiring"));
  const auto removal = [this](WallMs after_ms) {
    return plan_certificate_removal(state(), certificates_,
                                    core::PlausibleTime::exact(now_ + after_ms));
  };
  EXPECT_EQ(removal(100 * kDayLength), std::nullopt);
  world_.apply(RemoveStack{"shop"});
  EXPECT_EQ(removal(0), std::nullopt);
  EXPECT_EQ(removal(100 * kDayLength), (FileKey{true, "clouduler-acme.a.shop.example.com"}));
  certificates_.erase("clouduler-acme.a.shop.example.com");
  EXPECT_EQ(removal(100 * kDayLength), std::nullopt);
}

TEST_F(HttpsTest, TheBackupHasTheSettingsInPlaceOfTheProxysStack) {
  Backup backup = backup_of(state());
  backup.sealing_key = "key";
  EXPECT_THAT(backup.stacks, IsEmpty());
  EXPECT_EQ(read_backup(files_of(backup)).value().https, settings_);
}

TEST(DomainCheckTest, TheWorstAddressDecides) {
  using enum AddressProbe::Http;
  const AddressProbe good{"a", this_cluster, true};
  EXPECT_EQ(judge_domain("d", {good}), kGood);
  EXPECT_EQ(judge_domain("d", {good, {"b", closed}, {"c", other_server}}),
            (DomainCheck{DomainCheck::Result::wrong_dns,
                         "d has the address c, which is not this cluster's", false}));
  EXPECT_FALSE(judge_domain("d", {good, {"b", closed}}).is_reachable);
  EXPECT_TRUE(judge_domain("d", {good, {"b", this_cluster, false}}).is_reachable);
  EXPECT_THAT(judge_domain("d", {{"a", this_cluster, false}}).text,
              HasSubstr("port 443 is closed"));
}

TEST(CertificateSecretTest, LongDomainsGetValidAndDistinctNames) {
  const std::string stem(60, 'a');
  EXPECT_TRUE(is_service_name(ordered_certificate_secret(stem + ".test")));
  EXPECT_NE(ordered_certificate_secret(stem + ".test"), ordered_certificate_secret(stem + ".text"));
}

TEST(StoredHttpsTest, TheCommandsAndTheStateOfLevel11KeepTheirEncoding) {
  const HttpsSettings settings{true, "a@b", "https://c", "", "e", {"10.0.0.1"}, false};
  const DomainCheck check{DomainCheck::Result::closed_port, "why", true};
  const std::vector<Command> commands{
      SetHttps{settings, Index{}, 2},
      ReportDomain{Index{3}, kShop, check, 4},
      BeginOrder{Index{5}, kShop, Index{6}, 7},
      EndOrder{kShop, Index{8}, "why", false},
      ClaimAddress{{core::NodeId{1}, core::Epoch{1}}, Index{}, true},
      ReportAddress{Index{}, "why", 10}};
  tests::ContainerWorld older;
  older.upgrade(10);
  Words written;
  for (const Command& command : commands) {
    EXPECT_EQ(format_of(command), 11U);
    EXPECT_FALSE(older.run(command).holds());
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
    EXPECT_EQ(cmdlog::decode_entry<Command>(cmdlog::Service::container, written.back()), command);
  }
  written.push_back(
      core::encoded(HttpsState{settings,
                               Index{11},
                               {{kShop, {check, 12, Index{13}, {14}, true, 15, "why", true, {16}}}},
                               {core::NodeId{2}, Index{17}, AddressRow::Phase::refused, "why"}}));
  written.push_back(core::encoded(DomainRoute{kShop, 18, "h2c"}));
  written.push_back(ordered_certificate_secret(std::string(60, 'a') + ".test"));
  written.push_back(certificate_secret_text({{}, 0, 0, "chain", "key", "https://c"}));
  const std::string file = tests::file_of(written);
  EXPECT_EQ(tests::golden("containers/container_https_11.bin", file), file);
}

}  // namespace
}  // namespace container::https_test
