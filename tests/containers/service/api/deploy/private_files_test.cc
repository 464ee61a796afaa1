#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "containers/model/state/features.h"
#include "containers/service/api/deploy_request.h"

namespace drivers {
namespace {

using testing::Contains;
using testing::HasSubstr;

class PrivateFilesTest : public testing::Test {
 protected:
  PrivateFilesTest() { state_.cluster.format_level = container::feature::kUploadStore.level; }

  core::Result<DeployRequest> read(ApiJson body) {
    body["compose"] = "services: {web: {image: good, volumes: ['./tls.key:/tls.key:ro']}}";
    TRY(const auto asked, core::read_request<api::Deploy>(body));
    return read_deploy_request(state_, "shop", asked, container::SecretBox("key"));
  }
  /// An empty `mode` sends none.
  core::Result<DeployRequest> read_with_mode(const std::string& mode) {
    ApiJson files{{"tls.key", core::json_of(deploy_file({.content = "secret"}))}};
    if (!mode.empty())
      files[".clouduler/modes/tls.key.mode"] = core::json_of(deploy_file({.content = mode}));
    return read(ApiJson{{"files", files}});
  }
  void store(const DeployRequest& request) {
    state_.stacks["shop"].spec = request.command.spec;
    state_.stacks["shop"].inputs = request.command.inputs;
  }
  static const container::Mount& key_mount(const DeployRequest& request) {
    return request.command.spec.services.at("web").mounts.at(0);
  }

  container::State state_;
};

TEST_F(PrivateFilesTest, ANewFileKeepsItsModeAndOwnerAndIsEncrypted) {
  const DeployRequest request = read_with_mode("640 70 71").value();
  EXPECT_EQ(key_mount(request).upload->entries.at(""),
            (container::UploadEntry{.mode = 0640, .uid = 70, .gid = 71, .content = "secret"}));
  EXPECT_TRUE(request.command.inputs->files.at("tls.key").is_sealed);
  store(request);
  EXPECT_EQ(read(ApiJson{{"keep_inputs", true}})->command.spec, request.command.spec);
}

TEST_F(PrivateFilesTest, AFileThatIsAlreadyMountedKeepsItsMountAndIsEncrypted) {
  const DeployRequest before = read_with_mode("").value();
  EXPECT_FALSE(before.command.inputs->files.at("tls.key").is_sealed);
  store(before);
  const DeployRequest after = read_with_mode("600 0 0").value();
  EXPECT_EQ(after.command.spec, before.command.spec);
  EXPECT_TRUE(after.command.inputs->files.at("tls.key").is_sealed);
  EXPECT_THAT(after.warnings, Contains(HasSubstr("to keep its mode and owner, rename it")));
  store(after);
  const DeployRequest kept = read(ApiJson{{"keep_inputs", true}}).value();
  EXPECT_EQ(kept.command.spec, before.command.spec);
  EXPECT_EQ(kept.command.inputs, after.command.inputs);
}

TEST_F(PrivateFilesTest, AModeChangesNothingBeforeTheUpgradeIsFinal) {
  state_.cluster.format_level -= 1;
  const DeployRequest request = read_with_mode("600 0 0").value();
  EXPECT_EQ(request.command, read_with_mode("")->command);
  EXPECT_THAT(request.warnings, Contains(HasSubstr("tls.key is a private file")));
}

TEST_F(PrivateFilesTest, AMalformedModeIsRefused) {
  for (const char* mode :
       {"600", "4755 0 0", "690 0 0", "600 -1 0", "600 0 0 ", "600 0 4294967296"}) {
    const auto refused = read_with_mode(mode);
    ASSERT_FALSE(refused) << mode;
    EXPECT_THAT(refused.error().context, HasSubstr("must be like `600 1000 1000`"));
  }
}

}  // namespace
}  // namespace drivers
