#include "containers/model/uploads/upload_refs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "containers/model/release/spec_changes.h"
#include "containers/model/release/versions.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/format.h"
#include "containers/model/uploads/upload_ages.h"
#include "containers/model/uploads/upload_file.h"
#include "tests/base/support/golden.h"
#include "tests/containers/support/container_world.h"
#include "tests/containers/support/uploading_stack.h"

namespace container {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class UploadRefsTest : public testing::Test {
 protected:
  UploadRefsTest() { world_.upgrade(); }

  DeployStack inline_site(const std::string& content) const {
    return tests::site_deploy(content, secrets_);
  }
  DeployStack stored_site(const std::string& content) const {
    return with_upload_refs("site", inline_site(content), secrets_);
  }
  static Mount& mount_in(DeployStack& deploy) { return deploy.spec.services.at("web").mounts[0]; }
  static UploadRef site_ref(const std::string& content) {
    return upload_ref_of(core::encoded(tests::site_upload(content)));
  }
  const StackRow& site() const { return world_.state().stacks.at("site"); }

  const SecretBox secrets_{"key"};
  tests::ContainerWorld world_;
};

TEST_F(UploadRefsTest, TheDigestIsSha256AndTheSameForBothForms) {
  EXPECT_EQ(upload_ref_of("abc").digest,
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  DeployStack whole = inline_site("one");
  DeployStack referring = stored_site("one");
  EXPECT_EQ(upload_digest(mount_in(whole)), site_ref("one").digest);
  EXPECT_EQ(upload_digest(mount_in(referring)), site_ref("one").digest);
  EXPECT_EQ(upload_digest(Mount()), "");
}

TEST_F(UploadRefsTest, AMountAndItsInputShareOneUploadAndConvertBack) {
  const DeployStack whole = inline_site(std::string(100'000, 'x'));
  DeployStack deploy = whole;
  const UploadContents contents = extract_uploads("site", deploy.spec, deploy.inputs, secrets_);
  ASSERT_EQ(contents.size(), 1u);
  EXPECT_LT(core::encoded(deploy).size(), 1'000u);
  EXPECT_EQ(format_of(deploy), feature::kUploadStore.level);
  EXPECT_LT(format_of(whole), feature::kUploadStore.level);
  EXPECT_EQ(with_upload_refs("site", deploy, secrets_), deploy);

  ASSERT_TRUE(inline_upload(mount_in(deploy), contents.begin()->second));
  auto& [name, file] = *deploy.inputs->files.begin();
  inline_upload("site", name, file, contents.begin()->second, secrets_);
  EXPECT_EQ(deploy, whole);
}

TEST_F(UploadRefsTest, OnlyLargeSingleFilesAreStoredAndEncryptedOnesStayEncrypted) {
  const std::string large(kMinStoredFileBytes, 'x');
  const auto sealed = [this](const std::string& name, const std::string& text) {
    return StackFile{.content = secrets_.seal(place_of_file("site", name), text),
                     .is_sealed = true};
  };
  StackSpec spec;
  std::optional<StackInputs> inputs = StackInputs();
  inputs->files = {{"small", {.content = "x"}},
                   {"large", {.content = large}},
                   {"env", sealed("env", large)},
                   {"named", sealed("named", large + "${COMPOSE_PROJECT_NAME}")}};
  EXPECT_EQ(extract_uploads("site", spec, inputs, secrets_).size(), 2u);
  EXPECT_EQ(inputs->files.at("small").content, "x");
  EXPECT_EQ(inputs->files.at("large").stored, upload_ref_of(large));
  EXPECT_EQ(inputs->files.at("env").stored, upload_ref_of(sealed("env", large).content));
  EXPECT_TRUE(inputs->files.at("named").stored.empty());
}

TEST_F(UploadRefsTest, OnlyAChangedReadOnlySourceReplacesContainers) {
  for (const MountKind kind : {MountKind::directory, MountKind::file, MountKind::volume}) {
    const auto service = [&](char fill, bool is_stored) {
      DeployStack deploy = inline_site(std::string(kMinStoredFileBytes, fill));
      Mount& mount = mount_in(deploy);
      mount.kind = kind;
      if (kind == MountKind::file)
        mount.content = std::exchange(mount.upload, {})->entries.at("index").content;
      if (is_stored) deploy = with_upload_refs("site", deploy, secrets_);
      return deploy.spec.services.at("web");
    };
    EXPECT_TRUE(makes_same_containers(service('a', false), service('a', true)));
    const bool is_seed = kind == MountKind::volume;
    EXPECT_EQ(makes_same_containers(service('a', false), service('b', true)), is_seed);
    EXPECT_EQ(makes_same_containers(service('a', true), service('b', true)), is_seed);
  }
}

TEST_F(UploadRefsTest, MovingToReferencesIsNoChangeForRunsHistoryOrRollback) {
  const std::uint64_t first = world_.apply(inline_site("one"));
  world_.apply(inline_site("two"));
  const container::Run run = world_.place("site.web.1", 1);
  world_.apply(stored_site("two"));
  EXPECT_EQ(world_.run_of("site.web.1"), run);
  EXPECT_EQ(world_.row("site.web.1").node, core::NodeId{1});
  EXPECT_FALSE(world_.row("site.web.1").is_outdated);
  EXPECT_THAT(version_changes(secrets_, "site", *site().history.back(), current_version(site())),
              IsEmpty());
  EXPECT_EQ(plan_rollback(world_.state(), "site", std::nullopt)->cause.restores,
            core::Index{first});
  EXPECT_THAT(inline_mount_digests(world_.state()),
              testing::UnorderedElementsAre(site_ref("one").digest, site_ref("two").digest));
}

TEST_F(UploadRefsTest, AnUploadIsInUseUntilItLeavesTheHistory) {
  world_.apply(stored_site("old"));
  world_.apply(stored_site("new"));
  EXPECT_THAT(uploads_in_use(world_.state(), core::NodeId{1}),
              ElementsAre(site_ref("new"), site_ref("old")));
  for (std::size_t i = 0; i < kKeptVersions; ++i) world_.apply(stored_site(std::to_string(i)));
  const auto in_use = uploads_in_use(world_.state(), core::NodeId{1});
  EXPECT_THAT(in_use, testing::Contains(site_ref("new")));
  EXPECT_THAT(in_use, testing::Not(testing::Contains(site_ref("old"))));
}

TEST_F(UploadRefsTest, AStoppingContainerKeepsTheUploadsOfItsNode) {
  world_.apply(stored_site("one"));
  world_.place("site.web.1", 1);
  EXPECT_FALSE(may_run_forgotten_version(world_.state(), core::NodeId{1}));
  world_.apply(RemoveStack{.name = "site"});
  EXPECT_TRUE(may_run_forgotten_version(world_.state(), core::NodeId{1}));
  EXPECT_FALSE(may_run_forgotten_version(world_.state(), core::NodeId{2}));
}

TEST(UploadAgesTest, ADeployOrALossOfQuorumRestartsTheWait) {
  UploadAges ages;
  const auto sweep = [&ages](bool has_quorum) {
    return ages.sweep({"unused", "used"}, {{.digest = "used"}}, has_quorum);
  };
  const auto wait = [&sweep] {
    for (int i = 0; i < kUnusedUploadSweeps; ++i) EXPECT_THAT(sweep(true), IsEmpty());
  };
  wait();
  ages.renew("unused");
  wait();
  EXPECT_THAT(sweep(false), IsEmpty());
  wait();
  EXPECT_THAT(sweep(true), ElementsAre("unused"));
  ages.renew("unused");
  EXPECT_FALSE(ages.is_expired("unused"));
}

TEST(UploadFileTest, AFileDecryptsOnlyWholeUnderItsDigestAndWithItsKey) {
  const std::string content = "the content of an upload";
  const UploadRef ref = upload_ref_of(content);
  const std::string file = encode_upload_file(ref, content, SecretBox("old"));
  EXPECT_EQ(file, tests::golden("containers/upload_file_1.bin", file));
  EXPECT_EQ(file.find("content"), std::string::npos);
  EXPECT_EQ(decode_upload_file(ref, file, SecretBox("new\nold")), content);
  EXPECT_FALSE(decode_upload_file(ref, file, SecretBox("new")));
  EXPECT_FALSE(decode_upload_file(upload_ref_of("other"), file, SecretBox("old")));
  for (std::size_t size = 0; size < file.size(); ++size) {
    EXPECT_FALSE(decode_upload_file(ref, file.substr(0, size), SecretBox("old")));
    const std::string filled(size, 'x');
    EXPECT_LT(encode_upload_file(ref, filled, SecretBox("old")).size(), size + kUploadFileOverhead);
  }
}

TEST_F(UploadRefsTest, ADeployWithReferencesKeepsItsStoredBytes) {
  const std::string bytes = core::encoded(stored_site("one"));
  EXPECT_EQ(core::decoded<DeployStack>(tests::golden("containers/upload_deploy_9.bin", bytes)),
            stored_site("one"));
}

}  // namespace
}  // namespace container
