#include <gmock/gmock.h>

#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using core::HttpMethod;
using testing::HasSubstr;

constexpr const char* kCompose =
    "services: {db: {image: pg, volumes: ['data:/data']}}\nvolumes: {data: }\n";

/// Rule Q13: `volumes.default_drive`.
class DefaultDriveTest : public ContainerApiTest {
 protected:
  DefaultDriveTest() { upgrade(); }

  std::string set(const std::string& drive) {
    return refusal(HttpMethod::put, "/v1/settings/volumes",
                   ApiJson{{"default_drive", drive}}.dump());
  }

  /// Where its volume lies afterwards.
  std::string deploy(const std::string& stack, const ApiJson& variables = ApiJson::object()) {
    const ApiJson body{{"compose", kCompose}, {"variables", variables}};
    EXPECT_EQ(refusal(HttpMethod::put, "/v1/stacks/" + stack, body.dump()), "200 ");
    const container::Mount mount = find_spec(*service.view(), {stack, "db", 1})->mounts.at(0);
    return mount.kind == container::MountKind::drive ? mount.source + "/" + mount.path : "a node";
  }
};

TEST_F(DefaultDriveTest, NewStacksHaveTheirVolumesThereAndNoStacksVolumesEverMove) {
  EXPECT_EQ(deploy("old"), "a node");
  EXPECT_EQ(set("shared"), "200 ");
  EXPECT_EQ(get("/v1/settings")["volumes"]["default_drive"], "shared");
  EXPECT_EQ(deploy("old"), "a node");
  EXPECT_EQ(deploy("new"), "shared/new/data");
  EXPECT_EQ(set(""), "200 ");
  EXPECT_EQ(deploy("new"), "shared/new/data");
  EXPECT_EQ(deploy("newer"), "a node");
}

TEST_F(DefaultDriveTest, ADriveThatNoNodeHasGetsAWarning) {
  const auto warns = [&](const std::string& drive) {
    const ApiJson body{{"default_drive", drive}};
    return json_of(call(HttpMethod::put, "/v1/settings/volumes", body.dump())).contains("warnings");
  };
  EXPECT_TRUE(warns("sahred"));
  EXPECT_FALSE(warns("shared"));
  EXPECT_FALSE(warns(""));
}

TEST_F(DefaultDriveTest, AStackThatHasLeftDataOnANodeFindsItDespiteTheDefault) {
  deploy("old");
  service.world.place("old.db.1", 2);
  service.stored[core::NodeId{2}][{"", "old_data"}] = {.exists = true,
                                                       .labels = {{"io.clouduler.stack", "old"}}};
  EXPECT_EQ(refusal(HttpMethod::remove, "/v1/stacks/old"), "200 ");
  set("shared");
  EXPECT_EQ(deploy("old"), "a node");
}

TEST_F(DefaultDriveTest, AStackThatHasLeftDataOnANodeHasToSayWhereItsVolumesAre) {
  service.world = tests::ContainerWorld();
  service.world.upgrade(container::feature::kVolumeRows.level - 1);
  deploy("old");
  service.world.place("old.db.1", 2);
  EXPECT_EQ(refusal(HttpMethod::remove, "/v1/stacks/old"), "200 ");
  set("shared");
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/stacks/old", ApiJson{{"compose", kCompose}}.dump()),
              AllOf(HasSubstr("400 "), HasSubstr("CLOUDULER_VOLUMES=shared/old")));
  EXPECT_EQ(deploy("old", {{"CLOUDULER_VOLUMES", ""}}), "a node");
}

TEST_F(DefaultDriveTest, ANodeThatHasNotHeardOfAStackDoesNotChooseAnewForIt) {
  set("shared");
  service.overtaken_by = container::DeployStack{
      .name = "old", .spec = tests::stack({tests::service("db")}), .source = "", .variables = {}};
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/stacks/old", ApiJson{{"compose", kCompose}}.dump()),
              HasSubstr("409 "));
}

TEST_F(DefaultDriveTest, ADeployPlansAgainIfItsVolumesChangeMeanwhile) {
  set("shared");
  container::ChangeVolumes other{.changes = {.seen = service.view()->applied}};
  other.changes.put[{"db_data"}] = {.storage = {"shared", "db/data"}, .stack = "db"};
  service.overtaken_by = other;
  EXPECT_EQ(deploy("db"), "shared/db/data");
}

TEST_F(DefaultDriveTest, AnEmptyValueDoesNotMoveVolumesOffTheDrive) {
  set("shared");
  EXPECT_EQ(deploy("db"), "shared/db/data");
  EXPECT_EQ(deploy("db", {{"CLOUDULER_VOLUMES", ""}}), "shared/db/data");
  EXPECT_EQ(deploy("db"), "shared/db/data");
}

TEST_F(DefaultDriveTest, AStackMaySayItself) {
  set("shared");
  EXPECT_EQ(deploy("one", {{"CLOUDULER_VOLUMES", ""}}), "a node");
  EXPECT_EQ(deploy("two", {{"CLOUDULER_VOLUMES", "shared/x/y"}}), "shared/x/y/data");
  EXPECT_THAT(set("no/drive"), HasSubstr("400 volumes.default_drive 'no/drive' must be"));
}

}  // namespace
}  // namespace drivers
