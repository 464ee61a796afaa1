#include "base/drivers/access/access_handler.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>

#include "sim/base/timers.h"
#include "sim/base/world.h"
#include "streams/http/admin_handler.h"
#include "tests/base/support/lone_exchange.h"

namespace drivers {
namespace {

using core::HttpMethod;
using permit::Right;

constexpr unsigned kServed = 299;

class FixedHandler : public ports::HttpHandler {
 public:
  ports::Task<void> handle(ports::HttpExchange& exchange) override {
    ports::HttpResponse response;
    response.status = kServed;
    exchange.respond(std::move(response));
    co_return;
  }
};

class AccessHandlerTest : public testing::Test {
 protected:
  /// What the holder of one token, which grants to look at administration, is answered.
  const ports::HttpResponse& ask(HttpMethod method, std::string target, std::string_view shown) {
    const auto needs = [](const core::HttpRequest& asked) { return admin_needs(asked, {}); };
    AccessHandler handler(served, book, needs, timers, options);
    exchange.request_ = {};
    exchange.request_.method = method;
    exchange.request_.target = std::move(target);
    if (!shown.empty()) exchange.request_.fields.add("Authorization", shown);
    boost::asio::io_context io;
    boost::asio::co_spawn(io, handler.handle(exchange), boost::asio::detached);
    io.run();
    return exchange.answer;
  }

  sim::SimWorld world{1};
  sim::SimTimers timers{world};
  FixedHandler served;
  TokenBook book{permit::make_token("a", {{Right::view}}, "secret", "salt")};
  AccessHandler::Options options{.asks = true};
  tests::LoneExchange exchange;
};

TEST_F(AccessHandlerTest, WhatIsGrantedIsServed) {
  EXPECT_EQ(ask(HttpMethod::get, "/admin/nodes", "Bearer a.secret").status, kServed);
  EXPECT_EQ(ask(HttpMethod::get, "/admin/nodes", "bearer  a.secret").status, kServed);
  EXPECT_EQ(ask(HttpMethod::get, "/ready", "").status, kServed);
}

TEST_F(AccessHandlerTest, WhatIsNotIsRefusedWithWhatItLacks) {
  const ports::HttpResponse& refused = ask(HttpMethod::post, "/admin/transfer", "Bearer a.secret");
  EXPECT_EQ(refused.status, 403U);
  EXPECT_EQ(refused.body.front().view(),
            "{\"error\":\"forbidden\",\"message\":\"the access token 'a' grants viewer, but this "
            "request requires "
            "operator\"}\n");
  EXPECT_EQ(book.refusals().lacking, 1U);
}

TEST_F(AccessHandlerTest, WhoHasNoTokenIsAskedForOne) {
  for (const char* shown : {"", "Bearer a.wrong", "Bearer b.secret",
                            "Basic YTpzZWNyZXQ=", "a.secret", "Bearer", "Bearer a."}) {
    const ports::HttpResponse& refused = ask(HttpMethod::get, "/admin/nodes", shown);
    EXPECT_EQ(refused.status, 401U) << shown;
    EXPECT_EQ(refused.headers.value_of("WWW-Authenticate"), "Bearer");
  }
  EXPECT_EQ(book.refusals().wrong, 6U);
}

TEST_F(AccessHandlerTest, WhereNobodyIsAskedEverythingIsServed) {
  options.asks = false;
  EXPECT_EQ(ask(HttpMethod::post, "/admin/transfer", "").status, kServed);
}

}  // namespace
}  // namespace drivers
