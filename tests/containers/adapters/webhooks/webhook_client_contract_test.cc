#include <gmock/gmock.h>

#include "containers/adapters/webhooks/curl_webhook_client.h"
#include "sim/containers/modules/webhook_receivers.h"
#include "tests/base/adapters/http_fixture.h"

namespace adapters::webhook_client_contract_test {
namespace {

using std::chrono::seconds;
using Sent = core::Result<ports::WebhookResponse>;

class Receiver final : public ports::HttpHandler {
 public:
  ports::Task<void> handle(ports::HttpExchange& exchange) override {
    const std::string target = exchange.request().target;
    core::HttpResponse response;
    if (target == "/hung") co_await exchange.wait(seconds(60));
    if (target == "/large") response.body.emplace_back(std::string(1 << 20, 'x'));
    if (target == "/busy") response.status = 429;
    if (target == "/busy") response.headers.add("Retry-After", "7");
    if (target == "/moved") response.status = 307;
    if (target == "/moved") response.headers.add("Location", "/large");
    exchange.respond(std::move(response));
  }
};

class WebhookClientContractTest : public testing::TestWithParam<bool> {
 protected:
  WebhookClientContractTest() {
    fake_.at[url("/large")] = {};
    fake_.at[url("/hung")].responds_after = seconds(60);
    fake_.at[url("/busy")].response = {429, seconds(7)};
    fake_.at[url("/moved")].response = {307};
  }

  std::string url(const std::string& path) const {
    return "http://127.0.0.1:" + std::to_string(port_) + path;
  }

  ports::Task<Sent> post(std::string to, core::Time timeout = seconds(30)) {
    ports::WebhookClient& client = GetParam() ? static_cast<ports::WebhookClient&>(real_) : fake_;
    return client.send({.url = std::move(to), .body = "text", .timeout = timeout});
  }

  template <class T>
  T run(ports::Task<T> task) {
    if (!GetParam()) return world_.run(core::NodeId{1}, std::move(task));
    std::optional<T> result;
    io_.restart();
    ports::spawn(io_.get_executor(), ports::store_result(std::move(task), result));
    while (!result) io_.run_one();
    return std::move(*result);
  }

  Receiver receiver_;
  HttpServer server_{1};
  std::uint16_t port_ = server_.listen("127.0.0.1", 0, receiver_).value();
  sim::SimWorld world_{1};
  sim::SimWebhookReceivers fake_{world_};
  boost::asio::io_context io_;
  CurlWebhookClient real_;
};

TEST_P(WebhookClientContractTest, EveryStatusIsAValueAndNoRedirectIsFollowed) {
  EXPECT_EQ(run(post(url("/large"))).value().status, 200);
  EXPECT_EQ(run(post(url("/moved"))).value().status, 307);
  const ports::WebhookResponse busy = run(post(url("/busy"))).value();
  EXPECT_EQ(busy.status, 429);
  EXPECT_EQ(busy.retry_after, seconds(7));
}

TEST_P(WebhookClientContractTest, AnErrorShowsWhetherTheRequestWasSentButNotTheUrl) {
  const core::Error late = run(post(url("/hung"), seconds(1))).error();
  const core::Error unsent = run(post("ftp" + url("/hung").substr(4))).error();
  EXPECT_EQ(late.code, core::Errc::unknown);
  EXPECT_EQ(unsent.code, core::Errc::unavailable);
  EXPECT_THAT(late.context + unsent.context, testing::Not(testing::ContainsRegex("127|hung")));
}

TEST_P(WebhookClientContractTest, AHungRequestDelaysNoOtherAndCanBeCancelled) {
  EXPECT_EQ(run(ports::first_of(post(url("/hung")), post(url("/busy")))).index(), 1U);
}

INSTANTIATE_TEST_SUITE_P(RealAndFake, WebhookClientContractTest, testing::Bool());

}  // namespace
}  // namespace adapters::webhook_client_contract_test
