#include "containers/service/modules/images/images_module.h"

#include <gmock/gmock.h>

#include "containers/model/spec/parts.h"
#include "sim/base/timers.h"
#include "sim/containers/engine.h"
#include "sim/containers/modules/images.h"
#include "sim/containers/peers.h"
#include "tests/containers/support/fake_container_service.h"

namespace drivers {
namespace {
namespace images_module_test {

using core::NodeId;
using std::chrono::minutes;
using testing::ElementsAre;
using testing::HasSubstr;

const std::string kId = "sha256:" + std::string(64, 'a');
const std::string kName = container::sent_image_name(kId);

struct Node {
  Node(sim::SimWorld& world, sim::SimTimers& timers, sim::PeerNet& net, NodeId id)
      : service(world.executor(id)),
        peers(net, id, world.executor(id)),
        requests(peers, id, [this] { return service.view(); }),
        machine(world),
        engine(world, machine, world.executor(id)),
        images(std::make_shared<sim::SimImages>(machine)),
        context{.logic = world.executor(id),
                .timers = timers,
                .random = world.random(),
                .service = service,
                .requests = requests,
                .engine = engine,
                .secrets = container::SecretBox(std::string(64, '5')),
                .containers = {},
                .log_line = [this](const std::string& line) { log += line; },
                .log_warning = [this](const std::string& line) { warnings += line; },
                .has_log_room = [this] { return log_room(); },
                .set_disk_full = [this](bool is_full) { is_disk_full = is_full; }} {
    service.world.upgrade();
    service.now.self = id;
    service.now.has_quorum = true;
    service.now.is_fenced = false;
    peers.set_members({{NodeId{1}, "a"}, {NodeId{2}, "b"}, {NodeId{3}, "c"}});
    restart();
  }
  ports::Task<core::Result<bool>> log_room() const { co_return has_log_room; }
  void restart() {
    module = std::make_unique<ImagesModule>(context, ImagePorts{images, images, images, images},
                                            container::CleanupPolicy());
  }

  tests::FakeContainerService service;
  sim::SimPeers peers;
  NodeRequests requests;
  sim::SimMachine machine;
  sim::SimEngine engine;
  std::shared_ptr<sim::SimImages> images;
  std::string log;
  std::string warnings;
  bool has_log_room = true;
  bool is_disk_full = false;
  ModuleContext context;
  std::unique_ptr<ImagesModule> module;
};

class ImagesModuleTest : public testing::Test {
 protected:
  ~ImagesModuleTest() override {
    for (const std::uint32_t id : {1U, 2U, 3U}) world.kill(NodeId{id});
  }
  template <class T>
  T on_a(ports::Task<T> task) {
    return world.run(NodeId{1}, std::move(task));
  }
  std::string begin(std::size_t size) {
    return on_a(a.module->uploads().begin(kId, size)).value().upload;
  }
  core::Result<api::DistributedImage> send(const std::string& archive) {
    const std::string upload = begin(archive.size());
    EXPECT_TRUE(on_a(a.module->uploads().write(upload, 0, archive)));
    return on_a(a.module->uploads().distribute(kId, upload));
  }
  void pull(const std::string& image) {
    a.machine.registry.insert(image);
    EXPECT_TRUE(on_a(a.module->pull(image, false)));
    world.run_for(minutes(1));
  }

  sim::SimWorld world{1};
  sim::SimTimers timers{world};
  sim::PeerNet net{timers, world.random()};
  Node a{world, timers, net, NodeId{1}};
  Node b{world, timers, net, NodeId{2}};
  Node c{world, timers, net, NodeId{3}};
};

TEST_F(ImagesModuleTest, AnUploadedImageIsCopiedInChunksFromAnyNodeThatHasIt) {
  const std::string archive = kId + std::string(1'000'000, 'x') + "end";
  EXPECT_TRUE(send(archive).value().ready);
  EXPECT_EQ(a.service.pulled.size(), 1U);
  EXPECT_TRUE(world.run(NodeId{2}, b.module->pull(kName, true)));
  net.set_isolated(NodeId{1}, true);
  EXPECT_TRUE(world.run(NodeId{3}, c.module->pull(kName, false)));
  EXPECT_TRUE(c.images->contents[kName] == archive);
  EXPECT_THAT(c.log, HasSubstr("from node b"));
}

TEST_F(ImagesModuleTest, ASentImageThatHasOnlyLostItsNameNeedsNoCopy) {
  a.machine.images.insert(kId);
  EXPECT_TRUE(on_a(a.module->pull(kName, false)));
  EXPECT_TRUE(a.machine.images.contains(kName));
}

TEST_F(ImagesModuleTest, AMissingSentImageIsNotPulledFromARegistry) {
  a.machine.registry.insert(kName);
  EXPECT_THAT(on_a(a.module->pull(kName, true)).error().context, HasSubstr("no reachable node"));
  EXPECT_TRUE(a.machine.images.empty());
}

TEST_F(ImagesModuleTest, DistributionFailsIfNoSecondNodeGetsTheImage) {
  const PullStatus failed{.state = PullStatus::State::failed, .error = "disk full"};
  a.service.pull_results.emplace(NodeId{2}, failed);
  a.service.pull_results.emplace(NodeId{3}, failed);
  EXPECT_THAT(send(kId).error().context, HasSubstr("node c: disk full"));
}

TEST_F(ImagesModuleTest, AnUploadWithAGapOrAnExcessIsRejectedAndExpires) {
  world.spawn(NodeId{1}, a.module->run());
  ImageUploads& uploads = a.module->uploads();
  const std::string upload = begin(4);
  EXPECT_FALSE(on_a(uploads.write(upload, 1, "a")));
  EXPECT_FALSE(on_a(uploads.write(upload, 0, "abcde")));
  EXPECT_TRUE(on_a(uploads.write(upload, 0, "ab")));
  EXPECT_THAT(on_a(uploads.distribute(kId, upload)).error().context, HasSubstr("2 of 4 bytes"));
  world.run_for(minutes(3));
  EXPECT_THAT(on_a(uploads.write(upload, 2, "cd")).error().context, HasSubstr("expired"));
}

TEST_F(ImagesModuleTest, AfterARestartOldUnusedImagesAreRemovedUntilTheDiskHasSpace) {
  a.machine.images.insert("foreign");
  for (const char* image : {"foreign", "busybox", "running", "oldest", "newer"}) pull(image);
  a.service.world.deploy("shop", tests::stack({tests::service("web")}));
  a.images->container_images.insert("running");
  a.images->percent_per_image = 20;
  a.restart();
  world.spawn(NodeId{1}, a.module->run());
  world.run_for(minutes(50));
  EXPECT_EQ(a.machine.images.size(), 5U);
  a.service.now.has_quorum = false;
  world.run_for(minutes(50));
  EXPECT_EQ(a.machine.images.size(), 5U);
  a.service.now.has_quorum = true;
  world.run_for(minutes(5));
  EXPECT_THAT(a.machine.images, ElementsAre("busybox", "foreign", "newer", "running"));
  a.images->percent_per_image = 100;
  world.run_for(minutes(5));
  EXPECT_THAT(a.machine.images, ElementsAre("busybox", "foreign", "running"));
}

TEST(DiskWatchTest, ADiskIsFullBelowItsMinimumAndRecoversAtTwiceThat) {
  constexpr std::uint64_t kMiB = 1 << 20;
  const auto disk = [](std::uint64_t total, std::uint64_t free) {
    return ports::DiskSpace{.total_bytes = total * kMiB, .free_bytes = free * kMiB};
  };
  EXPECT_TRUE(is_full(disk(1'000'000, 255), false));
  EXPECT_FALSE(is_full(disk(1'000'000, 256), false));
  EXPECT_TRUE(is_full(disk(1'000'000, 511), true));
  EXPECT_FALSE(is_full(disk(1'000'000, 512), true));
  EXPECT_TRUE(is_full(disk(1'000, 9), false));
  EXPECT_FALSE(is_full(disk(1'000, 10), false));
  ports::DiskSpace few_inodes = disk(1'000, 900);
  few_inodes.total_inodes = 1'000'000;
  few_inodes.free_inodes = 999;
  EXPECT_TRUE(is_full(few_inodes, false));
}

TEST_F(ImagesModuleTest, TheNodeLearnsThatDockersDiskOrTheLogsDiskIsFull) {
  a.machine.images.insert("foreign");
  world.spawn(NodeId{1}, a.module->run());
  for (const auto& [percent, has_log_room, is_expected] :
       {std::tuple(0U, true, false), {100U, true, true}, {0U, true, false}, {0U, false, true}}) {
    a.images->percent_per_image = percent;
    a.has_log_room = has_log_room;
    world.run_for(std::chrono::seconds(11));
    EXPECT_EQ(a.is_disk_full, is_expected) << percent << " " << has_log_room;
  }
  EXPECT_THAT(a.warnings, testing::HasSubstr("Docker's disk is full"));
  EXPECT_THAT(a.warnings, testing::HasSubstr("the data directory's disk is full"));
}

TEST_F(ImagesModuleTest, AnImageThatWasPulledWhileTheClockWasAheadIsRemoved) {
  const core::WallMs correct = timers.wall_now();
  timers.set_wall(correct + 86'400'000);
  pull("old");
  timers.set_wall(correct);
  a.images->percent_per_image = 100;
  world.spawn(NodeId{1}, a.module->run());
  world.run_for(minutes(70));
  EXPECT_TRUE(a.machine.images.empty());
}

TEST_F(ImagesModuleTest, ACorruptRecordIsReportedAndNothingIsRemoved) {
  pull("old");
  a.images->record->back() ^= 1;
  a.images->percent_per_image = 100;
  a.restart();
  world.spawn(NodeId{1}, a.module->run());
  world.run_for(minutes(120));
  EXPECT_THAT(a.machine.images, ElementsAre("old"));
  EXPECT_THAT(a.warnings, HasSubstr("cannot read the file owned-images"));
}

TEST_F(ImagesModuleTest, OnlyAVerifiedLoginIsStoredAndItsPasswordIsEncrypted) {
  RegistryLogins& logins = a.module->logins();
  a.images->valid_password = "hunter2";
  EXPECT_FALSE(on_a(logins.login("docker.io", {.username = "ann", .password = "wrong"})));
  EXPECT_TRUE(a.service.view()->logins.empty());
  EXPECT_TRUE(on_a(logins.login("Index.Docker.io", {.username = "ann", .password = "hunter2"})));
  EXPECT_THAT(a.service.view()->logins.at("docker.io").encrypted_password,
              testing::Not(HasSubstr("hunter2")));
  EXPECT_EQ(logins.credentials("docker.io").value().password, "hunter2");
  EXPECT_FALSE(logins.credentials("ghcr.io"));
  EXPECT_TRUE(on_a(logins.logout("docker.io")));
  EXPECT_FALSE(logins.credentials("docker.io"));
}

}  // namespace images_module_test
}  // namespace
}  // namespace drivers
