#include <gmock/gmock.h>

#include "base/drivers/http/json_answer.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers::routes_test {
namespace {

using core::HttpMethod;
using testing::HasSubstr;

TEST(ContainerRoutesTest, NoRouteIsHiddenByAnEarlierRowAndNoChangeIsOpenToViewers) {
  for (const http::RouteSpec& route : container_routes().routes) {
    for (const auto method :
         {HttpMethod::get, HttpMethod::put, HttpMethod::post, HttpMethod::remove}) {
      if (route.summary.empty() || (route.methods & http::method_bit(method)) == 0) continue;
      EXPECT_EQ(container_routes().match(method, route.pattern).route, &route) << route.pattern;
      const permit::Right right = route.grant.right().value_or(permit::Right::view);
      EXPECT_TRUE(method == HttpMethod::get || right != permit::Right::view) << route.pattern;
    }
  }
}

TEST(ContainerRoutesTest, TheSchemaCheckFindsMissingUndeclaredAndMistypedFields) {
  core::HttpRequest request;
  request.target = "/health";
  const auto violation = [&](const char* body) {
    return tests::schema_violation(request, json_answer(200, ApiJson::parse(body)));
  };
  EXPECT_EQ(violation(R"({"status": "up"})"), "");
  EXPECT_THAT(violation("{}"), HasSubstr("lacks"));
  EXPECT_THAT(violation(R"({"status": "up", "x": 1})"), HasSubstr("undeclared field x"));
  EXPECT_THAT(violation(R"({"status": null})"), HasSubstr("type null"));
}

TEST_F(ContainerApiTest, TheOpenApiDocumentStatesTheGrantOfEachMethod) {
  ApiJson node = get("/v1/openapi.json")["paths"]["/v1/nodes/{name}"];
  EXPECT_EQ(node["get"]["x-grant"], "viewer");
  EXPECT_EQ(node["put"]["x-grant"], "operator");
  EXPECT_EQ(node["delete"]["x-grant"], "admin");
}

TEST_F(ContainerApiTest, ARequestWithoutARouteIsRefusedBeforeItsBodyIsParsed) {
  EXPECT_EQ(call(HttpMethod::put, "/v1/rebalance", "[").status, 404U);
  EXPECT_EQ(call(HttpMethod::post, "/metrics", "[").status, 405U);
  EXPECT_EQ(call(HttpMethod::other, "/v1/nothing", "[").status, 405U);
}

TEST_F(ContainerApiTest, ADryRunOfAnOperationWithoutOneChangesNothing) {
  service.world.deploy("shop", tests::stack({tests::service("web")}));
  EXPECT_EQ(call(HttpMethod::remove, "/v1/stacks/shop", R"({"dry_run": true})").status, 400U);
  EXPECT_EQ(call(HttpMethod::remove, "/v1/stacks/shop", R"({"dry_run": false})").status, 200U);
}

TEST_F(ContainerApiTest, ARejectedComposeFileHasDiagnostics) {
  const auto response = call(HttpMethod::put, "/v1/stacks/s", R"({"compose": "\nservices: 1"})");
  EXPECT_EQ(response.status, 400U);
  EXPECT_EQ(json_of(response)["error"], "invalid");
  EXPECT_EQ(json_of(response)["diagnostics"][0]["line"], 2);
}

}  // namespace
}  // namespace drivers::routes_test
