#include "streams/http/relay_handler.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>

#include "tests/base/support/lone_exchange.h"

namespace drivers {
namespace {
namespace relay_handler_test {

class FixedHandler : public ports::HttpHandler {
 public:
  ports::Task<void> handle(ports::HttpExchange& exchange) override {
    ports::HttpResponse response;
    response.status = status;
    if (status == 307) response.headers.add("Location", "http://owner/v1/stream/a");
    exchange.respond(std::move(response));
    co_return;
  }
  unsigned status = 307;
};

class FakeRelay : public ports::HttpRelay {
 public:
  ports::Task<void> relay(ports::HttpExchange& exchange, std::string url, bool is_live) override {
    relayed.push_back(std::move(url));
    was_live = is_live;
    ports::HttpResponse response;
    response.status = 204;
    exchange.respond(std::move(response));
    co_return;
  }
  void end_live_reads() override {}
  std::vector<std::string> relayed;
  bool was_live = false;
};

class RelayHandlerTest : public testing::Test {
 protected:
  void handle() {
    boost::asio::io_context io;
    RelayHandler handler(own, relay);
    boost::asio::co_spawn(io, handler.handle(exchange), boost::asio::detached);
    io.run();
  }
  FixedHandler own;
  FakeRelay relay;
  tests::LoneExchange exchange;
};

TEST_F(RelayHandlerTest, ARedirectIsFetchedInsteadOfAnswered) {
  handle();
  EXPECT_EQ(relay.relayed, std::vector<std::string>{"http://owner/v1/stream/a"});
  EXPECT_EQ(exchange.answer.status, 204u);
  EXPECT_EQ(exchange.answers, 1u);
}

TEST_F(RelayHandlerTest, WhatWaitsForNewsIsToldFromTheRest) {
  exchange.request_.target = "/v1/stream/a?offset=-1&live=sse";
  handle();
  EXPECT_TRUE(relay.was_live);
  exchange.request_.method = core::HttpMethod::post;
  handle();
  EXPECT_FALSE(relay.was_live);
}

TEST_F(RelayHandlerTest, WhatThisNodeAnswersIsAnswered) {
  own.status = 200;
  handle();
  EXPECT_TRUE(relay.relayed.empty());
  EXPECT_EQ(exchange.answer.status, 200u);
  EXPECT_EQ(exchange.answers, 1u);
}

TEST_F(RelayHandlerTest, WhatWasRelayedIsNotRelayedAgain) {
  exchange.request_.fields.add("clouduler-relayed", "1");
  handle();
  EXPECT_TRUE(relay.relayed.empty());
  EXPECT_EQ(exchange.answer.status, 307u);
  EXPECT_EQ(exchange.answers, 1u);
}

}  // namespace relay_handler_test
}  // namespace
}  // namespace drivers
