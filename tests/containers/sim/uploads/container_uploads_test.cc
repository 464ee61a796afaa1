#include <gmock/gmock.h>

#include "containers/model/backup/backup.h"
#include "containers/model/release/scale.h"
#include "containers/model/release/versions.h"
#include "containers/model/uploads/upload_file.h"
#include "containers/model/uploads/upload_refs.h"
#include "tests/containers/sim/container_node_world.h"
#include "tests/containers/support/uploading_stack.h"

// How simulated nodes store, fetch and remove uploads.

namespace sim {
namespace {

using testing::HasSubstr;

class ContainerUploadsTest : public ContainerNodeWorld {
 protected:
  /// It takes several chunks.
  static std::string content_of(char fill) {
    std::string content(200'000, fill);
    return content;
  }
  static container::UploadRef ref_of(char fill) {
    return container::upload_ref_of(core::encoded(tests::site_upload(content_of(fill))));
  }
  container::DeployStack site(char fill) const {
    return tests::site_deploy(content_of(fill), secrets_);
  }
  container::DeployStack site_on(std::uint32_t number, char fill) const {
    container::DeployStack deploy = site(fill);
    deploy.spec.services.at("web").constraints = {
        {.key = "node.id", .value = std::to_string(number)}};
    return deploy;
  }
  core::Result<cmdlog::Outcome> try_propose(container::Command command) {
    return world_.run(core::NodeId{1}, host(1).daemon()->propose(std::move(command)));
  }
  bool has(std::uint32_t number, char fill) {
    const auto& files = host(number).uploads().files;
    const auto file = files.find(ref_of(fill).digest);
    return file != files.end() && decode_upload_file(ref_of(fill), file->second, secrets_);
  }
  int copies(char fill) { return int{has(1, fill)} + int{has(2, fill)} + int{has(3, fill)}; }
  std::string why_waiting() { return view()->instances.at({"site", "web", 1}).seen.why; }
  void lose_all_copies() {
    for (std::uint32_t i = 1; i <= 3; ++i) host(i).uploads().files.clear();
    world_.run_for(2 * container::kUploadSweepInterval);
  }

  const container::SecretBox secrets_{kSealingKey};
  const core::Time removal_time_ =
      (container::kUnusedUploadSweeps + 3) * container::kUploadSweepInterval;
};

TEST_F(ContainerUploadsTest, AMajorityHasTheUploadAtTheCommitAndANodeThatWasDownFetchesIt) {
  start_all();
  host(3).cut_power();
  propose(site_on(3, 'a'));
  EXPECT_EQ(copies('a'), 2);
  EXPECT_LT(core::encoded(view()->stacks.at("site")).size(), 1'000u);
  EXPECT_EQ(host(1).uploads().files.size(), 1u);
  host(3).restore_power();
  EXPECT_TRUE(wait([&] { return runs(3); }));
  EXPECT_EQ(copies('a'), 3);
}

TEST_F(ContainerUploadsTest, LearnersFetchUploadsThatTheyDoNotMount) {
  start_all(container::NodeRole::learner);
  propose(site_on(1, 'a'), 2);
  EXPECT_TRUE(has(1, 'a')) << "the only voter";
  EXPECT_TRUE(wait([&] { return has(3, 'a'); }));
}

TEST_F(ContainerUploadsTest, ADeployThatOnlyAMinorityStoresChangesNothing) {
  start_all();
  host(2).uploads().is_full = host(3).uploads().is_full = true;
  const auto refused = try_propose(site('a'));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, core::Errc::unavailable);
  EXPECT_THAT(refused.error().context, HasSubstr("on 2 of the 3 voters"));
  EXPECT_THAT(refused.error().context, HasSubstr("n3: no space left"));
  EXPECT_TRUE(view()->stacks.empty());
  world_.run_for(removal_time_);
  EXPECT_EQ(copies('a'), 0);
}

TEST_F(ContainerUploadsTest, ANodeThatLacksAnUploadWaitsUntilADeployBringsItBack) {
  start_all();
  host(3).cut_power();
  propose(site_on(3, 'a'));
  lose_all_copies();
  host(3).restore_power();
  ASSERT_TRUE(wait([&] { return why_waiting().find("no reachable node") != std::string::npos; }));
  EXPECT_THAT(why_waiting(), HasSubstr("the uploaded files for /html"));
  EXPECT_FALSE(runs(3));
  EXPECT_TRUE(propose(plan_scale(*view(), "site", "web", 2)->command).holds());
  propose(site_on(3, 'a'));
  EXPECT_TRUE(wait([&] { return runs(3) && copies('a') == 3; }));
}

TEST_F(ContainerUploadsTest, ACorruptCopyIsSkippedAndReplaced) {
  start_all();
  propose(site_on(1, 'a'));
  ASSERT_TRUE(wait([&] { return copies('a') == 3; }));
  for (const std::uint32_t number : {2u, 3u}) {
    host(number).uploads().files.at(ref_of('a').digest)[100'000] ^= 1;
  }
  propose(container::SetAvailability{.node = core::NodeId{1},
                                     .availability = container::Availability::paused});
  host(2).kill_daemon();
  host(2).start_daemon();
  EXPECT_TRUE(wait([&] { return has(2, 'a'); })) << "verified at the start";
  EXPECT_EQ(world_.run(core::NodeId{3}, host(3).daemon()->read_upload(ref_of('a'))),
            core::encoded(tests::site_upload(content_of('a'))));
  EXPECT_TRUE(has(3, 'a'));
}

TEST_F(ContainerUploadsTest, UploadsStayForARollbackAndGoWithTheirStack) {
  start_all();
  propose(site('a'));
  propose(site('b'));
  world_.run_for(removal_time_);
  EXPECT_EQ(copies('a'), 3);
  EXPECT_TRUE(propose(*plan_rollback(*view(), "site", std::nullopt)).holds());
  propose(container::RemoveStack{.name = "site"});
  world_.run_for(removal_time_);
  EXPECT_EQ(copies('a') + copies('b'), 0);
}

TEST_F(ContainerUploadsTest, ARollbackToALostUploadIsRefused) {
  start_all();
  propose(site('a'));
  const std::uint64_t version = propose(site('b')).value;
  world_.run_for(container::kUploadSweepInterval);
  lose_all_copies();
  const auto refused = try_propose(*plan_rollback(*view(), "site", std::nullopt));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("stack site is unchanged"));
  EXPECT_EQ(view()->stacks.at("site").version, core::Index{version});
}

TEST_F(ContainerUploadsTest, ANodeWithoutAQuorumRemovesNothing) {
  start_all();
  propose(site('a'));
  propose(container::RemoveStack{.name = "site"});
  ASSERT_TRUE(wait([&] { return copies('a') == 3 && view(3)->leaving.empty(); }));
  net_.set_isolated(core::NodeId{3}, true);
  world_.run_for(2 * removal_time_);
  EXPECT_FALSE(has(1, 'a'));
  EXPECT_TRUE(has(3, 'a'));
}

TEST_F(ContainerUploadsTest, AnUpgradedStackKeepsItsContainerAndItsBackup) {
  founding_level_ = container::feature::kUploadStore.level - 1;
  make_host(1);
  start_all();
  propose(container::SetRecoveryKey{
      .key = {.public_key = "p", .sealing_key = "sealed", .authority_key = "a"}});
  container::BackupPlace place;
  place.url = "/backup";
  place.branch = "main";
  propose(container::SetBackup{.place = place});
  propose(site_on(2, 'a'));
  ASSERT_TRUE(wait([&] { return runs(2); }));
  EXPECT_EQ(copies('a'), 0);

  propose(container::SetFormatLevel{.level = container::kNewestFormat});
  propose(site_on(2, 'a'));
  ASSERT_TRUE(wait([&] { return view()->backup.saved == view()->backup.changed; }));
  EXPECT_EQ(copies('a'), 3);
  EXPECT_EQ(host(2).machine().spans().size(), 1u);
  EXPECT_TRUE(runs(2));
  const auto backup =
      container::read_backup(remote_.branches[{"/backup", "main"}].back().made.files);
  ASSERT_TRUE(backup) << backup.error().context;
  EXPECT_TRUE(backup->stacks.at("site").inputs == site('a').inputs);
}

}  // namespace
}  // namespace sim
