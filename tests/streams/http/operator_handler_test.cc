#include "streams/http/operator_handler.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <string>
#include <vector>

#include "tests/base/support/lone_exchange.h"

namespace drivers {
namespace {

using core::HttpMethod;

class FixedHandler : public ports::HttpHandler {
 public:
  explicit FixedHandler(unsigned status) : status_(status) {}
  ports::Task<void> handle(ports::HttpExchange& exchange) override {
    ports::HttpResponse response;
    response.status = status_;
    exchange.respond(std::move(response));
    co_return;
  }

 private:
  unsigned status_;
};

constexpr unsigned kAdmin = 201;
constexpr unsigned kStreams = 202;

struct Asked {
  HttpMethod method = HttpMethod::get;
  std::string target{};
  std::string_view origin{};
  std::string_view host = "localhost:9090";
};

/// What a listener at localhost:9090 answers.
ports::HttpResponse ask(const Asked& asked, std::vector<std::string> readers = {}) {
  boost::asio::io_context io;
  FixedHandler admin(kAdmin);
  FixedHandler streams(kStreams);
  OperatorHandler handler(admin, streams, {.is_loopback = true, .readers = std::move(readers)});
  tests::LoneExchange exchange;
  exchange.request_.method = asked.method;
  exchange.request_.target = asked.target;
  exchange.request_.fields.add("Host", asked.host);
  exchange.request_.fields.add("Content-Type", "application/json");
  if (!asked.origin.empty()) exchange.request_.fields.add("Origin", asked.origin);
  boost::asio::co_spawn(io, handler.handle(exchange), boost::asio::detached);
  io.run();
  return exchange.answer;
}

TEST(OperatorHandlerTest, ItsOwnPageGetsTheAdministrationAndTheStreams) {
  for (const char* origin : {"", "http://localhost:9090"}) {
    EXPECT_EQ(ask({HttpMethod::get, "/admin/nodes", origin}).status, kAdmin);
    EXPECT_EQ(ask({HttpMethod::post, "/admin/nodes/1", origin}).status, kAdmin);
    EXPECT_EQ(ask({HttpMethod::get, "/v1/stream/a", origin}).status, kStreams);
  }
}

TEST(OperatorHandlerTest, APageFromElsewhereLearnsThatTheNodeLivesAndNothingElse) {  // Q20
  for (const Asked& from : {Asked{.origin = "http://localhost:8000"}, Asked{.origin = "null"},
                            Asked{.host = "evil.example:9090"}}) {
    const auto status = [&](HttpMethod method, const char* target) {
      return ask({method, target, from.origin, from.host}).status;
    };
    for (const char* path : {"/admin/nodes", "/admin/tokens", "/metrics", "/v1/stream/a"}) {
      EXPECT_EQ(status(HttpMethod::get, path), 403u) << path;
    }
    EXPECT_EQ(status(HttpMethod::post, "/admin/nodes/1"), 403u);
    EXPECT_EQ(status(HttpMethod::options, "/admin/nodes"), 403u);
    EXPECT_EQ(status(HttpMethod::get, "/health"), kAdmin);
    EXPECT_EQ(status(HttpMethod::get, "/ready"), kAdmin);
  }
}

TEST(OperatorHandlerTest, WhomTheOperatorNamesReadsTheAdministrationAndChangesNothing) {
  const std::vector<std::string> readers{"https://dash.example"};
  const Asked page{HttpMethod::get, "/admin/nodes", "https://dash.example"};
  EXPECT_EQ(ask(page, readers).status, kAdmin);
  EXPECT_EQ(ask(page, {"*"}).status, kAdmin);
  EXPECT_EQ(ask({HttpMethod::get, "/metrics", "", "dash.example"}, readers).status, kAdmin);
  EXPECT_EQ(ask({HttpMethod::options, "/admin/nodes", page.origin}, readers).status, kAdmin);
  EXPECT_EQ(ask({HttpMethod::get, "/admin/nodes", "http://dash.example"}, readers).status, 403u);
  EXPECT_EQ(ask({HttpMethod::post, "/admin/nodes/1", page.origin}, readers).status, 403u);
  EXPECT_EQ(ask({HttpMethod::get, "/v1/stream/a", page.origin}, readers).status, 403u);
}

// It has the origin of the web page, and may be anybody's HTML.
TEST(OperatorHandlerTest, WhatAStreamHoldsMayDoNothingInABrowser) {
  const auto policy_at = [](const char* target) {
    return std::string(ask({HttpMethod::get, target}).headers.value_of("Content-Security-Policy"));
  };
  EXPECT_EQ(policy_at("/v1/stream/a"), "sandbox");
  EXPECT_EQ(policy_at("/admin/nodes"), "");
}

}  // namespace
}  // namespace drivers
