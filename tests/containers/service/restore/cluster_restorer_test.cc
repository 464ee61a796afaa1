#include "containers/service/restore/cluster_restorer.h"

#include <gmock/gmock.h>

#include "containers/model/backup/volume_backup.h"
#include "tests/base/support/fake_admin_channel.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

/// Restores through the real API and state machine.
class ClusterRestorerTest : public ContainerApiTest {
 protected:
  ClusterRestorerTest() {
    upgrade();
    backup.failover = {{"node_timeout", "50s"}};
    backup.configs = {{"motd", "hello"}};
    backup.secrets = {{"db", "hunter2"}};
    backup.stacks["web"] = {.source =
                                "services: {a: {image: busybox, configs: [motd], secrets: [db]}}\n"
                                "configs: {motd: {external: true}}\n"
                                "secrets: {db: {external: true}}\n",
                            .inputs = container::StackInputs()};
    channel->respond =
        [this](const ports::AdminRequest& request) -> core::Result<ports::AdminResponse> {
      const auto response = call(request.method, request.target, request.body);
      if (loses_responses) return core::fail(core::Errc::unknown, "the connection was lost");
      return ports::AdminResponse{response.status, std::string(response.body.at(0).view())};
    };
  }

  static std::string diff(const std::string& /*path*/, const std::string& before,
                          const std::string& after) {
    return before + " -> " + after + "\n";
  }

  std::vector<RestoreStep> compared() {
    std::vector<RestoreStep> steps = restore_steps(backup, {}).value();
    const auto done = channel->run(restorer.compare(steps));
    EXPECT_TRUE(done) << done.error().context;
    return steps;
  }

  container::Backup backup;
  bool loses_responses = false;
  std::string printed;
  std::shared_ptr<tests::FakeAdminChannel> channel = std::make_shared<tests::FakeAdminChannel>();
  AdminClient client{channel, kContainerApiName};
  ClusterRestorer restorer{client, diff,
                           [this](const std::string& line) { printed += line + "\n"; }};
};

TEST_F(ClusterRestorerTest, AComparisonChangesNothing) {
  const core::Index before = service.view()->applied;
  EXPECT_THAT(describe(compared()),
              testing::EndsWith("new: config motd\nnew: secret db\nnew: stack web\n"));
  EXPECT_EQ(service.view()->applied, before);
}

TEST_F(ClusterRestorerTest, ARestoreContinuesAfterEachLostResponse) {
  for (const std::string item : {"settings", "config motd", "secret db", "stack web"}) {
    const std::vector<RestoreStep> steps = compared();
    loses_responses = true;
    const auto done = channel->run(restorer.apply(steps));
    loses_responses = false;
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().context, item + ": the connection was lost");
  }
  EXPECT_EQ(describe(compared()), "items that already match the backup: 4\n");
}

TEST_F(ClusterRestorerTest, TheDefaultGraceDiffersOnlyFromOneThatWasSet) {
  backup.failover = {{"stop_grace", "30s"}};
  EXPECT_THAT(describe(compared()), testing::Not(testing::HasSubstr("settings")));
  backup.failover[container::kExplicitGraceKey] = "true";
  EXPECT_THAT(describe(compared()), testing::HasSubstr("stop_grace: default -> 30s"));
  ASSERT_TRUE(channel->run(restorer.apply(compared())));
  EXPECT_FALSE(changes_anything(compared()));
  backup.failover.erase(container::kExplicitGraceKey);
  EXPECT_THAT(describe(compared()), testing::HasSubstr("stop_grace: 30s -> default"));
}

TEST_F(ClusterRestorerTest, TheDifferenceOfASecretIsNotShown) {
  ASSERT_TRUE(channel->run(restorer.apply(compared())));
  backup.configs["motd"] = "bye";
  backup.secrets["db"] = "other";
  EXPECT_EQ(describe(compared()),
            "changed: config motd\nhello -> bye\nchanged: secret db\n"
            "items that already match the backup: 2\n");
  ASSERT_TRUE(channel->run(restorer.apply(compared())));
  EXPECT_FALSE(changes_anything(compared()));
}

TEST_F(ClusterRestorerTest, ANewStackGetsItsStoppedServicesAndADeployedOneKeepsItsOwn) {
  backup.stacks["web"].state.stopped_services = {"a"};
  const std::vector<RestoreStep> steps = compared();
  EXPECT_THAT(describe(steps), testing::HasSubstr("service a will be stopped"));
  ASSERT_TRUE(channel->run(restorer.apply(steps)));
  EXPECT_THAT(service.view()->stacks.at("web").stopped, testing::ElementsAre("a"));
  EXPECT_FALSE(service.view()->stacks.at("web").follows_sources);

  service.world.apply(container::SetStopped{.stack = "web", .is_stopped = false});
  backup.stacks["web"].state.is_stopped = true;
  backup.stacks["web"].source += "# changed\n";
  ASSERT_TRUE(channel->run(restorer.apply(compared())));
  EXPECT_FALSE(service.view()->stacks.at("web").is_stopped);
  EXPECT_TRUE(service.view()->stacks.at("web").stopped.empty());
}

TEST_F(ClusterRestorerTest, VolumeRecordsAreAddedAsMissingUnlessTheClusterHasTheVolume) {
  using container::VolumePhase;
  for (const char* name : {"old_db", "old_files"}) {
    backup.volumes.rows[{name, "a"}] = {.phase = VolumePhase::missing, .storage = {"", name}};
  }
  container::VolumeChanges own;
  own.put[{"old_db", "b"}] = {.phase = VolumePhase::present, .storage = {"", "old_db"}};
  service.world.apply(container::ChangeVolumes{own});

  const std::vector<RestoreStep> steps = compared();
  EXPECT_THAT(describe(steps),
              testing::EndsWith("new: the record of volumes\n  old_files: node a\nnew: stack web\n"
                                "note: volume old_db keeps its current location, node b, instead "
                                "of the backup's, node a\n"));
  EXPECT_EQ(service.view()->volumes.rows.size(), 1u);
  ASSERT_TRUE(channel->run(restorer.apply(steps)));
  EXPECT_EQ(service.view()->volumes.rows.size(), 2u);
  EXPECT_EQ(service.view()->volumes.rows.at({"old_files", "a"}).phase, VolumePhase::missing);
  EXPECT_FALSE(changes_anything(compared()));
  const auto metrics = call(core::HttpMethod::get, "/metrics");
  EXPECT_THAT(std::string(metrics.body.at(0).view()),
              testing::HasSubstr("clouduler_container_volumes{phase=\"missing\"} 1\n"));
}

class VolumeRestoreTest : public ClusterRestorerTest {
 protected:
  VolumeRestoreTest() {
    backup.stacks["web"].source =
        "services: {a: {image: busybox, volumes: ['db:/data']}}\nvolumes: {db: }\n";
  }

  /// The backup has the volume on a drive, to which it was moved.
  void save_moved_row() {
    backup.volumes.rows[{"web_db", ""}] = {
        .phase = container::VolumePhase::missing, .storage = moved, .stack = "web"};
    backup.volumes.aliases["drive:shared/moved"] = "web_db";
  }

  /// Returns the comparison.
  std::string restore() {
    const std::vector<RestoreStep> steps = compared();
    const auto done = channel->run(restorer.apply(steps));
    EXPECT_TRUE(done) << done.error().context;
    EXPECT_FALSE(changes_anything(compared()));
    return describe(steps);
  }

  bool is_stopped() { return service.view()->stacks.at("web").is_stopped; }
  std::string start(const std::string& body) {
    return refusal(core::HttpMethod::post, "/v1/stacks/web/start", body);
  }

  const container::Storage moved{"shared", "moved"};
};

TEST_F(VolumeRestoreTest, AStackRunsWithItsVolumeAtTheSavedLocationAsTheDryRunShows) {
  save_moved_row();
  service.stored[core::NodeId{1}][moved] = {.exists = true};
  EXPECT_THAT(restore(), testing::Not(testing::HasSubstr("stopped")));
  EXPECT_FALSE(is_stopped());
  EXPECT_EQ(find_spec(*service.view(), {"web", "a", 1})->mounts.at(0).path, "moved");
  EXPECT_EQ(service.view()->volumes.rows.at({"web_db", ""}).phase, container::VolumePhase::present);
}

TEST_F(VolumeRestoreTest, AStackWhoseVolumeIsMissingIsRestoredStoppedWithTheRemedies) {
  save_moved_row();
  EXPECT_THAT(restore(), testing::HasSubstr("will be stopped, because volumes are missing:\n"
                                            "    web_db: missing; its data was on drive:shared/"));
  EXPECT_TRUE(is_stopped());
  EXPECT_THAT(printed, testing::HasSubstr("stack web is restored but stopped"));
  EXPECT_THAT(printed, testing::HasSubstr("`clouduler stack start web --new-volume web_db`"));
  EXPECT_THAT(start("{}"), testing::StartsWith("409"));
  EXPECT_EQ(start(R"({"new_volumes": ["web_db"]})"), "200 ");
}

TEST_F(VolumeRestoreTest, WithoutSavedRowsAVolumeThatNoNodeHasIsMissing) {
  EXPECT_THAT(restore(), testing::HasSubstr("web_db: missing"));
  EXPECT_TRUE(is_stopped());
  const container::VolumeTable saved = backup_of(*service.view()).volumes;
  EXPECT_EQ(saved.rows.size(), 1u);
  EXPECT_EQ(
      container::read_saved_volumes(
          core::read_request<api::SavedVolumes>(core::json_of(volumes_message(saved))).value(), "")
          .value(),
      saved);
}

TEST_F(VolumeRestoreTest, AVolumeOfUnknownOriginStopsTheStackInsteadOfTheRestore) {
  service.stored[core::NodeId{2}][{"", "web_db"}] = {.exists = true};
  EXPECT_THAT(restore(), testing::HasSubstr("--adopt-volume web_db"));
  EXPECT_TRUE(is_stopped());
  EXPECT_THAT(printed, testing::HasSubstr("start it with `clouduler stack start web`"));
  EXPECT_THAT(start("{}"), testing::StartsWith("409"));
  EXPECT_EQ(start(R"({"adopt_volumes": ["web_db"]})"), "200 ");
  EXPECT_TRUE(service.view()->volumes.rows.contains({"web_db", "b"}));
}

}  // namespace
}  // namespace drivers
