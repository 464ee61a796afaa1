#include <gtest/gtest.h>

#include <string>

#include "containers/service/api/api_routes.h"

namespace drivers {
namespace {

using core::HttpMethod;
using permit::Right;

std::string need_of(HttpMethod method, std::string target) {
  core::HttpRequest request;
  request.method = method;
  request.target = std::move(target);
  const auto needs = api_needs(request);
  EXPECT_LE(needs.size(), 1u);
  return needs.empty() ? "nothing" : text_of(needs.front());
}

TEST(ApiNeedsTest, SupervisorsNeedNoToken) {
  EXPECT_EQ(need_of(HttpMethod::get, "/health"), "nothing");
  EXPECT_EQ(need_of(HttpMethod::get, "/ready?x"), "nothing");
  EXPECT_EQ(need_of(HttpMethod::get, "/metrics"), "viewer");
}

TEST(ApiNeedsTest, WhoLooksIsAViewerAndWhoChangesAnOperator) {
  for (const char* target : {"/v1/nodes", "/v1/configs/a", "/v1/instances/a.b.1/logs?lines=1",
                             "/v1/tokens", "/v1/discovery/traefik", "/nothing", "/v1/%zz"}) {
    EXPECT_EQ(need_of(HttpMethod::get, target), "viewer") << target;
  }
  EXPECT_EQ(need_of(HttpMethod::put, "/v1/stacks/shop"), "operator");
  EXPECT_EQ(need_of(HttpMethod::remove, "/v1/secrets/db"), "operator");
  EXPECT_EQ(need_of(HttpMethod::put, "/v1/nodes/a"), "operator");
  EXPECT_EQ(need_of(HttpMethod::remove, "/v1/networks/edge"), "operator");
  EXPECT_EQ(need_of(HttpMethod::post, "/v1/instances/a.b.1/move"), "operator");
}

TEST(ApiNeedsTest, WhoBelongsToTheClusterIsForAdminsHoweverThePathIsWritten) {
  for (const char* target : {"/v1/tokens", "/v1//tokens", "//v1/%74okens/", "/v1/tokens?a=b",
                             "/v1/nodes/a/confirm-down", "/v1/nodes/a//confirm%2Ddown"}) {
    EXPECT_EQ(need_of(HttpMethod::post, target), "admin") << target;
  }
  EXPECT_EQ(need_of(HttpMethod::remove, "/v1/nodes/a"), "admin");
  EXPECT_EQ(need_of(HttpMethod::put, "/v1/recovery-key"), "admin");
  EXPECT_EQ(need_of(HttpMethod::post, "/v1/cluster/finalize-upgrade"), "admin");
  EXPECT_EQ(need_of(HttpMethod::remove, "/v1/backup"), "admin");
  EXPECT_EQ(need_of(HttpMethod::post, "/v1/backup/now"), "operator");
  for (const char* target : {"/v1/access", "/v1//access", "/v1/%61ccess/ops"}) {
    EXPECT_EQ(need_of(HttpMethod::get, target), "admin") << target;
  }
}

}  // namespace
}  // namespace drivers
