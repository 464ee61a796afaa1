#include "base/drivers/router/router.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <type_traits>

#include "base/ports/concurrency.h"
#include "tests/base/support/lone_exchange.h"

namespace drivers {

struct PreviewRequest {
  core::Defaulted<bool> dry_run;
};

namespace {
namespace router_test {

using core::HttpMethod;

static_assert(!std::is_default_constructible_v<http::RouteGrant>);
static_assert(!std::is_default_constructible_v<Route<int>>);

JsonResult echo(boost::asio::io_context& logic, JsonRequest& request) {
  EXPECT_TRUE(logic.get_executor().running_in_this_thread());
  request.body["name"] = request.parameters[0];
  return request.body;
}

JsonTask disk_full(boost::asio::io_context& /*logic*/, JsonRequest& /*request*/) {
  co_return core::fail(core::Errc::full, "no space");
}

constexpr std::array kErrors{http::ErrorStatus{core::Errc::full, 409, "conflict"}};

const Router<boost::asio::io_context>& router() {
  static const Router<boost::asio::io_context> kRouter(
      {.title = "Test", .syntax = http::PathSyntax::lenient},
      {{"Test",
        {{http::kPut, "/echo/{name}", http::kAdmin, 7, echo, "Echoes."},
         {http::kPut, "/plain/{name}", http::kAdmin, 99, echo, "Has no preview."},
         {http::kPut,
          "/preview/{name}",
          http::kAdmin,
          99,
          echo,
          "Has one.",
          {.request = core::kTypeOf<PreviewRequest>}},
         {http::kRead, "/full", http::kPublic, http::kNoBody, disk_full, "Fails."},
         {http::kPost,
          "/full",
          http::kOperator,
          http::kNoBody,
          disk_full,
          "Fails.",
          {.errors = kErrors}},
         {http::kDelete, "{rest...}", http::kOperator, http::kNoBody,
          NoRoute{.is_always_404 = true}}}}});
  return kRouter;
}

core::HttpRequest request(HttpMethod method, const char* target, const char* body = "") {
  return {.method = method, .target = target, .fields = {}, .body = body};
}

core::HttpResponse call(HttpMethod method, const char* target, const char* body = "") {
  boost::asio::io_context network;
  boost::asio::io_context logic;
  tests::LoneExchange exchange;
  exchange.request_ = request(method, target, body);
  ports::spawn(network.get_executor(), router().dispatch(logic, logic.get_executor(), exchange));
  while (network.poll() + logic.poll() > 0) {
    network.restart();
    logic.restart();
  }
  EXPECT_EQ(exchange.answers, 1U);
  return exchange.answer;
}

TEST(RouterTest, AJsonHandlerGetsDecodedInputOnTheLogicThread) {
  EXPECT_EQ(call(HttpMethod::put, "/echo/a%2Fb?x", R"({"a":1})").body.at(0).view(),
            "{\"a\":1,\"name\":\"a/b\"}\n");
}

TEST(RouterTest, ALongOrMalformedRequestIsRefused) {
  for (const char* body : {R"({"a":12})", "", "[]", "{"}) {
    EXPECT_EQ(call(HttpMethod::put, "/echo/a", body).status, 400U) << body;
  }
  EXPECT_EQ(call(HttpMethod::remove, "/%zz").status, 400U);
}

TEST(RouterTest, ARowCanOverrideTheStatusOfAnError) {
  EXPECT_EQ(call(HttpMethod::get, "/full").status, 507U);
  EXPECT_EQ(call(HttpMethod::post, "/full", "ignored").status, 409U);
}

TEST(RouterTest, AWrongMethodGetsTheMethodsOfThePath) {
  const auto response = call(HttpMethod::put, "/full");
  EXPECT_EQ(response.status, 405U);
  EXPECT_EQ(response.headers.value_of("Allow"), "GET, HEAD, POST");
  EXPECT_EQ(call(HttpMethod::put, "/other").status, 404U);
  EXPECT_EQ(call(HttpMethod::remove, "/full").status, 404U);
}

TEST(RouterTest, EverySpellingOfAPathNeedsTheGrantOfItsRow) {
  const http::RouteTable& table = router().table();
  EXPECT_EQ(table.needs(request(HttpMethod::put, "//%65cho/a/")).at(0).right, permit::Right::admin);
  EXPECT_EQ(table.needs(request(HttpMethod::get, "/other")).at(0).right, permit::Right::view);
  EXPECT_TRUE(table.needs(request(HttpMethod::head, "/full")).empty());
}

TEST(RouterTest, ADryRunThatTheHandlerWouldIgnoreIsRefused) {
  for (const char* body :
       {R"({"dry_run":true})", R"({"dryRun":1})", R"({"\u0064ry_run":"true"})"}) {
    EXPECT_EQ(call(HttpMethod::put, "/plain/a", body).status, 400U) << body;
    EXPECT_EQ(call(HttpMethod::post, "/full", body).status, 400U) << body;
  }
  EXPECT_EQ(call(HttpMethod::put, "/plain/a", R"({"dry_run":false})").status, 200U);
  EXPECT_EQ(call(HttpMethod::put, "/preview/a", R"({"dry_run":true})").status, 200U);
  EXPECT_EQ(call(HttpMethod::put, "/preview/a?dry_run=true", "{}").status, 400U);
  EXPECT_EQ(call(HttpMethod::post, "/full?dry-run").status, 400U);
}

}  // namespace router_test
}  // namespace
}  // namespace drivers
