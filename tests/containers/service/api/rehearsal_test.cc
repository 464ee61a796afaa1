#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

TEST_F(ContainerApiTest, TheDeathOfANodeIsRehearsedAndChangesNothing) {
  container::ServiceSpec tied = tests::service("tied");
  tied.mounts.emplace_back();
  service.world.deploy("shop", tests::stack({tests::service("web"), tied}));
  run("shop.web.1", 2);
  run("shop.tied.1", 2);
  const core::Index before = service.view()->applied;
  EXPECT_EQ(get("/v1/nodes/b/rehearsal").dump(),
            R"({"node":"b","quorum":true,"noticed_in":"30s","instances":[)"
            R"({"id":"shop.tied.1","to":null,"in":null,)"
            R"x("why":"no node fits: the instance's volumes are on another node (2 nodes); )x"
            R"x(unreachable (1 node)"},)x"
            R"({"id":"shop.web.1","to":"c","in":"30s","why":null}]})");
  EXPECT_EQ(service.view()->applied, before);
  EXPECT_EQ(get("/v1/nodes/c/rehearsal")["instances"].size(), 0u);
  EXPECT_EQ(refusal(core::HttpMethod::get, "/v1/nodes/x/rehearsal"),
            "404 node 'x' does not exist; see `clouduler node ls`");
}

}  // namespace
}  // namespace drivers
