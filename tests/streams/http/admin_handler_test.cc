#include "streams/http/admin_handler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>

#include "base/drivers/http/headers_handler.h"
#include "streams/http/admin_service.h"
#include "streams/http/metrics.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/offset_text.h"
#include "tests/base/support/lone_exchange.h"

namespace drivers {
namespace {

using testing::HasSubstr;

class FakeAdmin : public AdminService {
 public:
  admin::Status status() override { return {}; }
  admin::NodeReadiness readiness() override { return ready; }
  ports::Task<admin::ClusterStatus> cluster() override {
    admin::ClusterStatus status{};
    status.cluster_id = "c";
    status.lease_holder = 1;
    status.streams = 7;
    status.damage = {"object x: missing"};
    status.warnings = problems;
    co_return status;
  }
  ports::Task<admin::StreamNodeList> nodes() override {
    admin::StreamNodeList list{.warnings = problems};
    admin::StreamNode& node = list.nodes.emplace_back();
    node.id = 1;
    node.address = "http://h";
    node.local = true;
    co_return list;
  }
  std::optional<admin::StreamStatus> stream(const std::string& name) override {
    if (name != "a b/c") return std::nullopt;
    admin::StreamStatus status{};
    status.name = name;
    status.state = "open";
    status.end_offset = durable::offset_text(3);
    return status;
  }
  admin::StreamFailoverList failovers() override {
    return {{{.node = 3,
              .epoch = 4,
              .why = "silent",
              .at_ms = 0,
              .replayed_after_ms = 12,
              .placed_streams = 0,
              .failure = ""}}};
  }
  ports::Task<admin::TopicPage> topics(durable::ListQuery wanted) override {
    admin::TopicPage page;
    page.topics.push_back({.name = wanted.prefix, .partitions = 3});
    if (wanted.limit == 1) page.next_start_after = "orders/0";
    co_return page;
  }
  ports::Task<core::Result<void>> transfer(std::string name, core::NodeId to, bool pins) override {
    if (name != "a/b") co_return core::fail(core::Errc::not_found, "there is no stream");
    if (to == core::NodeId{9}) co_return core::fail(core::Errc::conflict, "draining");
    moved_to = to;
    is_pinned = pins;
    co_return core::Result<void>{};
  }
  ports::Task<core::Result<void>> set_slots(core::NodeId node, std::uint32_t slots) override {
    if (node != core::NodeId{1}) co_return core::fail(core::Errc::unavailable, "away");
    given = slots;
    co_return core::Result<void>{};
  }
  ports::Task<core::Result<std::uint32_t>> finalize_upgrade() override {
    if (!ready.ready) co_return core::fail(core::Errc::unavailable, "older builds");
    co_return 2;
  }
  core::WallMs believe_clock() override { return std::exchange(doubted, 0); }
  void begin_fsck() override { looked.running = true; }
  admin::StorageCheck fsck() override { return looked; }
  std::vector<Sample> samples() override {
    Histogram histogram;
    histogram.add(std::chrono::microseconds(100));
    return {sample_of("wal_flush_seconds", "How long a flush took.", histogram)};
  }
  admin::NodeReadiness ready{true, false, ""};
  std::optional<core::NodeId> moved_to;
  bool is_pinned = false;
  std::vector<std::string> problems;
  std::optional<std::uint32_t> given;
  core::WallMs doubted = 5'000;
  admin::StorageCheck looked;
};

class AdminHandlerTest : public testing::Test {
 protected:
  core::HttpResponse call(std::string target, core::HttpMethod method = core::HttpMethod::get,
                          std::string body = {}) {
    boost::asio::io_context io;
    AdminHandler admin({io.get_executor(), &service, &metrics});
    HeadersHandler handler(admin, durable::common_headers());
    tests::LoneExchange exchange;
    exchange.request_.method = method;
    exchange.request_.target = std::move(target);
    exchange.request_.body = std::move(body);
    boost::asio::co_spawn(io, handler.handle(exchange), boost::asio::detached);
    io.run();
    return std::move(exchange.answer);
  }
  std::string body(std::string target) {
    return std::string(call(std::move(target)).body.at(0).view());
  }

  FakeAdmin service;
  HttpMetrics metrics;
};

TEST_F(AdminHandlerTest, AnyPageMayReadIt) {
  EXPECT_EQ(call("/health").headers.value_of("Access-Control-Allow-Origin"), "*");
}

TEST_F(AdminHandlerTest, APreflightListsTheAllowedHeaders) {
  const auto preflight = call("/admin/nodes", core::HttpMethod::options);
  EXPECT_EQ(preflight.status, 204u);
  EXPECT_NE(preflight.headers.value_of("Access-Control-Allow-Headers"), "");
}

TEST_F(AdminHandlerTest, TheOpenApiDocumentHasTheRoutesOfBothListeners) {
  EXPECT_THAT(body("/admin/openapi.json"), AllOf(HasSubstr(R"("/admin/nodes/{id}")"),
                                                 HasSubstr(R"("x-grant":"append:PREFIX")")));
}

TEST_F(AdminHandlerTest, HealthAndReadinessAreTold) {
  EXPECT_EQ(body("/health"), "{\"status\":\"up\"}\n");
  EXPECT_EQ(body("/ready"), "{\"ready\":true,\"fenced\":false}\n");
  service.ready = admin::NodeReadiness{false, true, "this node was fenced"};
  const auto response = call("/ready");
  EXPECT_EQ(response.status, 503u);
  EXPECT_EQ(response.body.at(0).view(),
            "{\"ready\":false,\"fenced\":true,\"reason\":\"this node was fenced\"}\n");
}

TEST_F(AdminHandlerTest, TheClusterAndItsNodesAreDescribed) {
  EXPECT_THAT(body("/admin/cluster"),
              AllOf(HasSubstr("\"cluster_id\":\"c\""), HasSubstr("\"lease_holder\":1"),
                    HasSubstr("\"streams\":7")));
  EXPECT_THAT(body("/admin/nodes"),
              AllOf(HasSubstr("{\"nodes\":[{\"id\":1,"), HasSubstr("\"local\":true")));
}

TEST_F(AdminHandlerTest, AStreamIsFoundByItsEncodedName) {
  EXPECT_THAT(body("/admin/streams/a%20b/c"),
              AllOf(HasSubstr("\"state\":\"open\""),
                    HasSubstr("\"end_offset\":\"0000000000000003_1000000000000000\""),
                    HasSubstr("\"pending_transfer\":null")));
  EXPECT_EQ(call("/admin/streams/x").status, 404u);
  EXPECT_EQ(body("/admin/streams/x"),
            "{\"error\":\"not_found\",\"message\":\"there is no stream 'x'\"}\n");
  EXPECT_EQ(call("/admin/streams/%zz").status, 400u);
}

TEST_F(AdminHandlerTest, AFullPageOfTopicsSaysWhereTheNextOneBegins) {
  const std::string all = R"({"topics":[{"name":"orders","partitions":3,"records":0}])";
  EXPECT_EQ(body("/admin/topics?prefix=orders"), all + "}\n");
  EXPECT_EQ(body("/admin/topics?prefix=orders&limit=1"),
            all + R"(,"next_start_after":"orders/0"})" + "\n");
  EXPECT_EQ(call("/admin/topics?limit=0").status, 400u);
}

TEST_F(AdminHandlerTest, FailoversSayWhatIsKnownOfEachPhase) {
  EXPECT_THAT(body("/admin/failovers"),
              AllOf(HasSubstr("{\"failovers\":[{\"node\":3,\"epoch\":4,\"why\":\"silent\""),
                    HasSubstr("\"replayed_after_ms\":12,\"stored_after_ms\":null")));
}

TEST_F(AdminHandlerTest, ATransferIsAskedForByNameAndNode) {
  constexpr auto kPost = core::HttpMethod::post;
  EXPECT_EQ(call("/admin/transfer", kPost, R"({"stream":"/a/b","to_node":2})").status, 200u);
  EXPECT_EQ(service.moved_to, core::NodeId{2});
  EXPECT_EQ(call("/admin/transfer", kPost, R"({"stream":"x","to_node":2})").status, 404u);
  for (const char* bad : {"", "[]", "{", R"({"stream":"a/b"})", R"({"stream":1,"to_node":2})",
                          R"({"stream":"a/b","to_node":-1})", R"({"stream":"a/b","to_node":1.5})",
                          R"({"stream":"a/b","to_node":4294967296})"}) {
    EXPECT_EQ(call("/admin/transfer", kPost, bad).status, 400u) << bad;
  }
  EXPECT_EQ(call("/admin/transfer").status, 405u);
}

TEST_F(AdminHandlerTest, ATransferPinsUnlessTheRequestOptsOut) {
  const auto post = [this](const char* text) {
    return call("/admin/transfer", core::HttpMethod::post, text).status;
  };
  EXPECT_EQ(post(R"({"stream":"a/b","to_node":2})"), 200u);
  EXPECT_TRUE(service.is_pinned);
  EXPECT_EQ(post(R"({"stream":"a/b","to_node":2,"pin":false})"), 200u);
  EXPECT_FALSE(service.is_pinned);
  EXPECT_EQ(post(R"({"stream":"a/b","to_node":2,"pin":"no"})"), 400u);
  EXPECT_EQ(post(R"({"stream":"a/b","to_node":2,"pin":null})"), 400u);
  EXPECT_EQ(post(R"({"stream":"a/b","to_node":2,"unknown":null})"), 200u);
  EXPECT_EQ(post(R"({"stream":"a/b","to_node":9})"), 409u);
}

TEST_F(AdminHandlerTest, WarningsAreListedWithTheClusterAndTheNodes) {
  EXPECT_THAT(body("/admin/nodes"), Not(HasSubstr("warnings")));
  service.problems = {"timeouts differ"};
  EXPECT_THAT(body("/admin/nodes"), HasSubstr(R"("warnings":["timeouts differ"])"));
  EXPECT_THAT(body("/admin/cluster"), HasSubstr(R"("warnings":["timeouts differ"])"));
}

TEST_F(AdminHandlerTest, SlotsAreGivenToANodeByItsId) {
  constexpr auto kPost = core::HttpMethod::post;
  EXPECT_EQ(call("/admin/nodes/1", kPost, R"({"slots":5})").status, 200u);
  EXPECT_EQ(service.given, 5u);
  EXPECT_EQ(call("/admin/nodes/2", kPost, R"({"slots":5})").status, 503u);
  EXPECT_EQ(call("/admin/nodes/x", kPost, R"({"slots":5})").status, 404u);
  for (const char* bad : {"{}", R"({"slots":0})", R"({"slots":"5"})", R"({"slots":2000000})"}) {
    EXPECT_EQ(call("/admin/nodes/1", kPost, bad).status, 400u) << bad;
  }
  EXPECT_EQ(call("/admin/nodes/1").status, 405u);
}

TEST_F(AdminHandlerTest, AnUpgradeIsFinalizedAndAClockBelieved) {
  constexpr auto kPost = core::HttpMethod::post;
  const auto finalized = call("/admin/finalize-upgrade", kPost, "{}");
  EXPECT_EQ(finalized.body.at(0).view(), "{\"done\":true,\"format_level\":2}\n");
  service.ready.ready = false;
  EXPECT_EQ(call("/admin/finalize-upgrade", kPost, "{}").status, 503u);
  EXPECT_EQ(call("/admin/finalize-upgrade").status, 405u);
  const auto believed = call("/admin/believe-clock", kPost, "{}");
  EXPECT_EQ(believed.body.at(0).view(), "{\"done\":true,\"was_doubted_by_ms\":5000}\n");
  EXPECT_EQ(call("/admin/believe-clock").status, 405u);
}

TEST_F(AdminHandlerTest, ALookAtAllThatIsStoredIsBegunByAPostAndToldByAGet) {
  EXPECT_THAT(body("/admin/fsck"), HasSubstr("\"running\":false"));
  EXPECT_EQ(call("/admin/fsck", core::HttpMethod::post, "{}").status, 200u);
  service.looked.findings = {"damage: x"};
  EXPECT_THAT(body("/admin/fsck"),
              AllOf(HasSubstr("\"running\":true"), HasSubstr("\"findings\":[\"damage: x\"]")));
}

TEST_F(AdminHandlerTest, OtherPathsAndMethodsAreRefused) {
  EXPECT_EQ(call("/").status, 404u);
  EXPECT_EQ(call("/admin/streams/").status, 404u);
  EXPECT_EQ(call("/ready", core::HttpMethod::post).status, 405u);
}

TEST_F(AdminHandlerTest, MetricsAreInTheTextFormat) {
  metrics.count_request(core::HttpMethod::post, 204);
  metrics.sse_readers.add(2);
  EXPECT_THAT(
      body("/metrics"),
      AllOf(HasSubstr("# TYPE wal_flush_seconds histogram"), HasSubstr("wal_flush_seconds_count 1"),
            HasSubstr("clouduler_http_requests_total{method=\"POST\",status=\"204\"} 1"),
            HasSubstr("clouduler_sse_readers 2")));
}

}  // namespace
}  // namespace drivers
