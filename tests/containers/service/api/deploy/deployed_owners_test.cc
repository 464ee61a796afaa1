#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/core/encoding/codec.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/service/api/deploy_request.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers::deployed_owners_test {

using container::UploadEntry;
using testing::HasSubstr;

class DeployedOwnersTest : public ContainerApiTest {
 protected:
  /// A checkout by `uid`, whose directory `conf` contains `file`, and has a private key.
  static ApiJson checkout(std::uint32_t uid, UploadEntry file) {
    container::Upload conf;
    conf.entries[""] = {UploadEntry::Kind::directory, 0755, uid, uid};
    conf.entries["file"] = std::move(file);
    const ApiJson files{{container::compose::tree_upload_name("conf"),
                         core::json_of(deploy_file({.content = core::encoded(conf)}))},
                        {"key", core::json_of(deploy_file({.content = "secret"}))},
                        {container::compose::mode_upload_name("key"),
                         core::json_of(deploy_file({.content = fmt::format("600 {0} {0}", uid)}))}};
    return {{"compose", "services: {db: {image: good, volumes: ['./conf:/c:ro', './key:/k:ro']}}"},
            {"files", files},
            {"project_owner", fmt::format("{0}:{0}", uid)}};
  }
  static UploadEntry file_of(std::uint32_t uid, std::uint32_t mode = 0644, std::string text = "a") {
    return {UploadEntry::Kind::file, mode, uid, uid, std::move(text)};
  }
  ApiJson put(const ApiJson& body) {
    return json_of(call(core::HttpMethod::put, "/v1/stacks/shop", body.dump()));
  }
  std::string change_of(ApiJson body) {
    body["dry_run"] = true;
    return put(body).value("change", "refused");
  }
};

TEST_F(DeployedOwnersTest, OnlyAChangeToTheProjectsOwnerIsIgnored) {
  upgrade();
  ASSERT_TRUE(put(checkout(1000, file_of(1000))).contains("version"));
  EXPECT_EQ(change_of(checkout(1001, file_of(1001))), "none");
  EXPECT_EQ(change_of(checkout(0, file_of(0, 0664))), "none");
  EXPECT_THAT(put(checkout(1001, file_of(1001)))["warnings"].dump(),
              HasSubstr("keeps the deployed owners of ./conf, ./key"));

  EXPECT_EQ(change_of(checkout(1000, file_of(70))), "changed");
  EXPECT_EQ(change_of(checkout(1000, file_of(1000, 0664))), "changed");
  EXPECT_EQ(change_of(checkout(1001, file_of(1001, 0755))), "changed");
  EXPECT_EQ(change_of(checkout(1001, file_of(1001, 0644, "b"))), "changed");
  ApiJson updating = checkout(1001, file_of(1001));
  updating.erase("project_owner");
  EXPECT_EQ(change_of(updating), "changed");
  updating["project_owner"] = "1001";
  EXPECT_THAT(put(updating).dump(), HasSubstr("must be UID:GID"));
}

class LargeUploadTest : public DeployedOwnersTest {};

TEST_F(LargeUploadTest, ALargeDirectoryNeedsItsFormatLevel) {
  const ApiJson large = checkout(0, file_of(0, 0644, std::string(8 << 20, 'x')));
  upgrade_nodes();
  service.world.apply(container::SetFormatLevel{.level = 10});
  EXPECT_THAT(put(large).dump(), HasSubstr("finalize-upgrade"));
  service.world.apply(container::SetFormatLevel{.level = container::kNewestFormat});
  EXPECT_TRUE(put(large).contains("version"));
}

}  // namespace drivers::deployed_owners_test
