#include "tests/containers/service/api/discovery/discovery_fixture.h"

namespace drivers {
namespace {

using PrometheusTest = DiscoveryTest;

TEST_F(PrometheusTest, OnlyServicesThatOptInAreListed) {
  add("shop", "web", {{"prometheus.io/port", "80"}});
  add("shop", "off", {{"prometheus.io/scrape", "false"}});
  EXPECT_EQ(core::json_of(prometheus_targets(state, "").value()).dump(), "[]");
  EXPECT_THAT(warnings(), testing::IsEmpty());
  EXPECT_EQ(prometheus_targets(state, "none").error().code, core::Errc::not_found);
}

TEST_F(PrometheusTest, EachPlacedInstanceIsAGroupWhetherOrNotItIsHealthy) {
  add("shop", "web", {{"prometheus.io/scrape", "true"}, {"traefik.secret", "hash"}}, 3);
  state.instances.at({"shop", "web", 2}).seen.state = container::RunState::unhealthy;
  state.instances.at({"shop", "web", 3}) = {};
  const ApiJson groups = core::json_of(prometheus_targets(state, "").value());
  ASSERT_EQ(groups.size(), 2U);
  EXPECT_EQ(groups[1].dump(),
            R"({"targets":["10.84.1.22:8080"],"labels":{"__meta_clouduler_stack":"shop",)"
            R"("__meta_clouduler_service":"web","__meta_clouduler_network":"edge",)"
            R"("__meta_clouduler_label_prometheus_io_scrape":"true",)"
            R"("__meta_clouduler_instance":"shop.web.2","__meta_clouduler_node":"b",)"
            R"("__meta_clouduler_state":"unhealthy"}})");
}

TEST_F(PrometheusTest, LabelsInEitherFormChooseThePortPathSchemeAndNetwork) {
  container::ServiceSpec& web = add(
      "shop", "web",
      {{"prometheus.io.scrape", "true"}, {"prometheus.io/port", "1"}, {"prometheus.io/path", "/m"}},
      1, {"edge", "back"});
  web.service_labels = {{"prometheus.io.port", "9100"}, {"prometheus.io/scheme", "https"}};
  const ApiJson group = core::json_of(prometheus_targets(state, "edge").value()).at(0);
  EXPECT_EQ(group["targets"].dump(), R"(["10.84.1.21:9100"])");
  EXPECT_EQ(group["labels"].value("__metrics_path__", ""), "/m");
  EXPECT_EQ(group["labels"].value("__scheme__", ""), "https");
  web.labels["prometheus.io/network"] = "back";
  EXPECT_EQ(core::json_of(prometheus_targets(state, "edge").value()).at(0)["targets"].dump(),
            R"(["10.84.2.21:9100"])");
}

TEST_F(PrometheusTest, AnInvalidOptionRemovesOnlyItsService) {
  add("blog", "web", {{"prometheus.io/scrape", "true"}});
  container::ServiceSpec& bad = add("shop", "web", {});
  const container::Texts cases{
      {"scrape", "yes"}, {"port", "0"}, {"path", "/\xff"}, {"scheme", "ftp"}};
  for (const auto& [name, value] : cases) {
    bad.labels = {{"prometheus.io/scrape", "true"}};
    bad.labels["prometheus.io/" + name] = value;
    EXPECT_EQ(prometheus_targets(state, "")->size(), 1U) << name;
    EXPECT_THAT(warnings(),
                testing::ElementsAre(testing::HasSubstr("prometheus.io/" + name + " must be")));
  }
  bad.labels = {{"prometheus.io/scrape", "true"}};
  bad.engine.exposed = {"53/udp"};
  EXPECT_THAT(warnings(), testing::ElementsAre(testing::HasSubstr("its port is unknown")));
}

TEST_F(PrometheusTest, UserLabelsAreSanitizedAndBounded) {
  add("shop", "web",
      {{"prometheus.io/scrape", "true"},
       {"a-\xff", "first"},
       {"a..", "second"},
       {"binary", "\xff"},
       {"long", std::string(5000, 'x')}});
  const std::string text = core::json_of(prometheus_targets(state, "").value()).dump();
  EXPECT_THAT(text, testing::HasSubstr(R"("__meta_clouduler_label_a__":"first",)"
                                       R"("__meta_clouduler_label_prometheus_io_scrape")"));
  EXPECT_THAT(warnings(), testing::ElementsAre(testing::HasSubstr("the label 'binary'")));
}

}  // namespace
}  // namespace drivers
