#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "streams/adapters/relay/relay.h"
#include "tests/base/adapters/http_fixture.h"
#include "tests/base/support/raw_client.h"

namespace adapters {
namespace {

using support::RawClient;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

/// What another node does with a request.
class Owner final : public TestHandler {
 public:
  ports::Task<void> handle(ports::HttpExchange& exchange) override {
    const core::HttpFields& fields = exchange.request().fields;
    if (exchange.request().target == "/break") co_return exchange.abort();
    if (exchange.request().target == "/called") {
      core::HttpResponse response;
      response.headers.add("Called", std::string(*fields.find("X-Forwarded-Proto")) + "://" +
                                         std::string(*fields.find("X-Forwarded-Host")));
      co_return exchange.respond(std::move(response));
    }
    if (exchange.request().target == "/news") {
      polling.set_value();
      const auto wake = co_await exchange.wait(std::chrono::seconds(60));
      co_return ended.set_value(wake);
    }
    co_await TestHandler::handle(exchange);
  }

  std::promise<void> polling;
  std::promise<ports::HttpWake> ended;
};

class HttpRelayTest : public testing::Test {
 protected:
  /// Sends everything on to `port`.
  class Front final : public ports::HttpHandler {
   public:
    ports::Task<void> handle(ports::HttpExchange& exchange) override {
      const std::string target = exchange.request().target;
      const bool is_live = exchange.request().fields.has("Live");
      std::string url = "http://127.0.0.1:" + std::to_string(port) + target;
      co_await relay->relay(exchange, std::move(url), is_live);
    }
    std::unique_ptr<HttpRelay> relay;
    std::uint16_t port = 0;
  };

  HttpRelayTest() {
    front.relay = std::make_unique<HttpRelay>(server->executors(), HttpRelayOptions{});
    front.port = owners->listen("127.0.0.1", 0, owner).value();
    port = server->listen("127.0.0.1", 0, front).value();
  }
  ~HttpRelayTest() override {
    front.relay->end_live_reads();
    server.reset();
  }

  std::string call(const std::string& method, const std::string& target,
                   const std::string& headers = {}) const {
    RawClient client(port);
    client.say(method + " " + target + " HTTP/1.1\r\nHost: public:1\r\nConnection: close\r\n" +
               headers + "\r\n");
    return client.hear_all();
  }

  Owner owner;
  Front front;
  std::unique_ptr<HttpServer> owners = std::make_unique<HttpServer>(1);
  std::unique_ptr<HttpServer> server = std::make_unique<HttpServer>(1);
  std::uint16_t port = 0;
};

TEST_F(HttpRelayTest, WhoseConnectionBreaksAfterAChangeWasSentHearsThatItMayHaveHappened) {  // P20
  for (const char* method : {"POST", "PUT", "DELETE"}) {
    EXPECT_THAT(call(method, "/break"),
                AllOf(StartsWith("HTTP/1.1 503 "), HasSubstr("Stream-Outcome: unknown\r\n"),
                      HasSubstr("Retry-After: 1\r\n"), HasSubstr("\r\noutcome unknown: ")))
        << method;
  }
  EXPECT_THAT(call("GET", "/break"), AllOf(StartsWith("HTTP/1.1 503 "), Not(HasSubstr("Outcome"))));
}

TEST_F(HttpRelayTest, WhereNobodyAnswersNothingHappened) {
  owners.reset();
  EXPECT_THAT(call("POST", "/echo"), AllOf(StartsWith("HTTP/1.1 503 "), Not(HasSubstr("Outcome"))));
}

TEST_F(HttpRelayTest, AStopEndsLiveReadsAndLetsTheRestFinish) {  // S32
  RawClient append(port);
  append.say("POST /wait HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  ports::HttpExchange* const waiting = owner.waiting.get_future().get();
  RawClient poll(port);
  poll.say("GET /news HTTP/1.1\r\nHost: x\r\nLive: 1\r\nConnection: close\r\n\r\n");
  owner.polling.get_future().wait();
  front.relay->end_live_reads();
  EXPECT_THAT(poll.hear_all(), StartsWith("HTTP/1.1 503 "));
  EXPECT_EQ(owner.ended.get_future().get(), ports::HttpWake::peer_gone);
  boost::asio::post(owners->executors()[0], [waiting] { waiting->wake(); });
  EXPECT_THAT(append.hear_all(), AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("woken")));
  EXPECT_THAT(call("GET", "/echo"), StartsWith("HTTP/1.1 200 ")) << "until there are none left";
  EXPECT_THAT(call("GET", "/echo", "Live: 1\r\n"), StartsWith("HTTP/1.1 503 "));
}

TEST_F(HttpRelayTest, TheOtherNodeHearsWhatTheClientCalled) {
  EXPECT_THAT(call("GET", "/called"), HasSubstr("Called: http://public:1\r\n"));
  EXPECT_THAT(
      call("GET", "/called", "X-Forwarded-Proto: https\r\nX-Forwarded-Host: before.example\r\n"),
      HasSubstr("Called: https://before.example\r\n"));
}

}  // namespace
}  // namespace adapters
