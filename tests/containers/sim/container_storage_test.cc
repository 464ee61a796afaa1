#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/reconcile/network_change.h"
#include "containers/model/state/features.h"
#include "containers/model/state/first_start.h"
#include "tests/containers/sim/container_node_world.h"

// The storage and networks that a node prepares for a container.

namespace sim {
namespace {

using container::Mount;
using container::MountKind;
using core::NodeId;
using std::chrono::seconds;

class ContainerStorageTest : public ContainerNodeWorld {
 protected:
  ContainerStorageTest() {
    service().name = "writer";
    service().image = "good";
    service().restart.when = container::RestartWhen::always;
    for (const auto& one : hosts_) one->machine().programs["good"].volumes = {"/data/"};
  }

  container::ServiceSpec& service() { return stack_.services["writer"]; }
  const container::InstanceRow& row() { return view()->instances.at(kWriter); }

  void deploy() {
    propose(container::DeployStack{.name = "shop", .spec = stack_, .source = {}, .variables = {}});
  }

  /// Waits until the instance runs in a container that did not run when `change` was called.
  void replace_by(const std::function<void()>& change) {
    const auto starts = [this] {
      std::size_t count = 0;
      for (const auto& one : hosts_) count += one->machine().spans().size();
      return count;
    };
    const std::size_t before = starts();
    change();
    ASSERT_TRUE(wait([&] { return starts() > before && where() != 0; }));
    world_.run_for(seconds(3));
  }

  void redeploy() {
    service().environment["X"] += "x";
    replace_by([this] { deploy(); });
  }

  void move_to(std::uint32_t node) {
    propose(container::MoveInstance{.instance = kWriter, .epoch = row().epoch, .to = NodeId{node}});
  }

  void crash() {
    SimMachine& machine = host(where()).machine();
    machine.end(machine.spans().back().id, 1);
  }

  std::string mounted() {
    for (const auto& mount : host(where()).machine().spans().back().config.mounts) {
      if (mount.target == "/data") return mount.source;
    }
    return "";
  }

  /// The names of the volumes that the cluster knows of, each with whether it is in use.
  std::map<std::string, bool> reported() {
    std::map<std::string, bool> volumes;
    const container::StatePtr state = view();
    for (const auto& [id, node] : state->nodes) {
      for (const auto& volume : node.facts.volumes) {
        volumes[volume.name] = is_in_use(*state, id, volume);
      }
    }
    return volumes;
  }

  static Mount drive() {
    return {.kind = MountKind::drive,
            .source = "shared",
            .path = "data",
            .target = "/data",
            .content = {}};
  }

  static Mount bind() {
    return {.kind = MountKind::bind,
            .source = "/srv/new",
            .path = {},
            .target = "/config",
            .content = {},
            .creates_source = true};
  }

  container::StackSpec stack_;
};

using Reported = std::map<std::string, bool>;

TEST_F(ContainerStorageTest, AnImageVolumeCarriesOverToTheNextContainer) {
  start_all();
  redeploy();
  const std::string first = mounted();
  ASSERT_NE(first, "");
  redeploy();
  EXPECT_EQ(mounted(), first);
  replace_by([this] { crash(); });
  EXPECT_EQ(mounted(), first);
  EXPECT_EQ(reported(), (Reported{{first, true}}));
}

TEST_F(ContainerStorageTest, AfterAMoveTheVolumeIsNewEvenOnTheFirstNodeAndTheOldOnesAreReported) {
  start_all();
  redeploy();
  const std::uint32_t home = where();
  const std::string first = mounted();
  replace_by([&] { move_to(other_than(home)); });
  const std::string second = mounted();
  replace_by([&] { move_to(home); });
  EXPECT_EQ(reported(), (Reported{{first, false}, {second, false}, {mounted(), true}}));
  EXPECT_EQ(reported().size(), 3u);
  propose(container::RemoveStack{.name = "shop"});
  world_.run_for(seconds(60));
  EXPECT_EQ(reported().size(), 3u);
  host(home).machine().volumes.erase(first);
  EXPECT_TRUE(wait([&] { return !reported().contains(first); }));
}

TEST_F(ContainerStorageTest, AVolumeThatADriveHasReplacedIsReportedAsLeftBehind) {
  start_all();
  redeploy();
  const std::string first = mounted();
  service().mounts = {drive()};
  redeploy();
  EXPECT_EQ(mounted(), "/replicated/data");
  EXPECT_EQ(reported(), (Reported{{first, false}}));
}

TEST_F(ContainerStorageTest, TheAnonymousVolumeOfAnEarlierReleaseCarriesOver) {
  founding_level_ = container::feature::kInstanceVolumes.level - 1;
  make_host(1);
  SimMachine& machine = host(1).machine();
  machine.programs["good"].volumes = {"/data"};
  machine.images.insert("good");
  start_alone();
  // The container of a run that has since been replaced, as an earlier release created it.
  SimEngine engine(world_, machine, world_.executor(NodeId{1}));
  ports::ContainerConfig old;
  old.image = "good";
  old.labels = container::owner_labels(kIdentity, {kWriter, 1});
  ASSERT_TRUE(world_.run(NodeId{1}, engine.create(old)));
  const std::string anonymous = machine.volumes.begin()->first;
  redeploy();
  EXPECT_EQ(mounted(), anonymous);
  EXPECT_EQ(reported(), Reported()) << "nodes of the earlier release could not read the facts";
  propose(container::SetFormatLevel{.level = container::kNewestFormat});
  redeploy();
  EXPECT_EQ(mounted(), anonymous);
  EXPECT_EQ(reported(), (Reported{{anonymous, true}}));
}

TEST_F(ContainerStorageTest, AWriterSeedsItsDirectoryAndLeavesNoHelperBehind) {
  start_all();
  service().mounts = {drive(), drive(), drive()};
  service().mounts[1].path = service().mounts[1].target = "read";
  service().mounts[1].read_only = true;
  service().mounts[2].path = service().mounts[2].target = "nocopy";
  service().mounts[2].is_uncopied = true;
  redeploy();
  EXPECT_EQ(host(where()).files().seeded, std::set<std::string>{"/replicated/data"});
  EXPECT_TRUE(host(where()).machine().volumes.empty());
}

TEST_F(ContainerStorageTest, AFailedCopyHoldsTheStartUnlessTheStorageRefusesOwners) {
  start_all();
  for (const auto& one : hosts_)
    one->machine().copy_error.emplace(core::Errc::invalid, "no space left on device");
  service().mounts = {drive()};
  deploy();
  ASSERT_TRUE(wait([&] { return row().seen.why.find("no space left") != std::string::npos; }));
  EXPECT_EQ(where(), 0u);
  for (const auto& one : hosts_)
    one->machine().copy_error.emplace(core::Errc::invalid, "any wording",
                                      core::Cause::ownership_refused);
  ASSERT_TRUE(wait([&] { return where() != 0; }));
  EXPECT_TRUE(host(where()).files().seeded.empty());
  EXPECT_TRUE(host(where()).files().staged.empty());
}

TEST_F(ContainerStorageTest, ALongCopyShowsItsProgressAndAMoveCancelsIt) {
  start_all();
  for (const auto& one : hosts_) one->files().copy_time = seconds(300);
  service().mounts = {drive()};
  deploy();
  ASSERT_TRUE(wait([&] { return row().seen.why.ends_with("1 of 2 files"); }));
  const auto first = static_cast<std::uint32_t>(core::raw(row().node));
  const std::uint32_t second = first % 3 + 1;
  propose(container::MoveInstance{kWriter, row().epoch, NodeId{second}});
  world_.run_for(seconds(10));
  EXPECT_EQ(row().node, NodeId{second});
  EXPECT_TRUE(host(first).files().staged.empty());
  EXPECT_EQ(where(), 0u);
  world_.run_for(seconds(300));
  EXPECT_EQ(where(), second);
  EXPECT_TRUE(host(first).files().seeded.empty());
}

TEST_F(ContainerStorageTest, ABindDirectoryIsCreatedAtTheFirstStartOnly) {
  start_all();
  for (const auto& one : hosts_) one->machine().missing_paths.insert("/srv/new");
  service().mounts = {bind()};
  redeploy();
  SimMachine& machine = host(where()).machine();
  machine.missing_paths.insert("/srv/new");
  crash();
  ASSERT_TRUE(wait([&] { return row().seen.why.find("does not exist") != std::string::npos; }));
  deploy();
  world_.run_for(seconds(30));
  EXPECT_EQ(where(), 0u);
  EXPECT_TRUE(machine.missing_paths.contains("/srv/new"));
}

TEST_F(ContainerStorageTest, AReadOnlyBindDirectoryIsNotCreatedOnTheNextNode) {
  start_all();
  for (const auto& one : hosts_) one->machine().missing_paths.insert("/srv/new");
  service().mounts = {bind()};
  service().mounts[0].read_only = true;
  redeploy();
  move_to(other_than(where()));
  EXPECT_TRUE(wait([&] { return row().seen.why.find("does not exist") != std::string::npos; }));
}

TEST_F(ContainerStorageTest, APathThatAnEarlierReleaseBoundIsNeverCreated) {
  start_all();
  service().mounts = {bind()};
  service().mounts[0].creates_source = false;
  redeploy();
  container::StackSpec again = stack_;
  again.services["writer"].mounts = {bind()};
  EXPECT_TRUE(restrict_first_start_options(*view(), "shop", again).empty());
  EXPECT_EQ(again, stack_);
}

TEST_F(ContainerStorageTest, AChangedNetworkIsRecreatedForAllServicesOnIt) {
  start_all();
  service().networks = {{.network = "back", .aliases = {}}};
  stack_.services["other"] = service();
  stack_.services["other"].name = "other";
  stack_.networks["back"].driver_options["mtu"] = "1400";
  redeploy();
  const auto network = [this] { return host(where()).machine().networks().at("shop_back"); };
  stack_.networks["back"].is_internal = true;
  replace_by([this] { deploy(); });
  EXPECT_TRUE(network().is_internal);
  stack_.networks["back"].driver_options.clear();
  replace_by([this] { deploy(); });
  EXPECT_TRUE(network().driver_options.empty());
  for (const auto& [key, instance] : view()->instances) {
    EXPECT_EQ(instance.seen.state, container::RunState::running) << text_of(key);
  }
}

TEST_F(ContainerStorageTest, AnInstanceDoesNotStartOnAnotherStacksOpenNetworkIfItMustBeInternal) {
  start_alone();
  service().networks = {{.network = "back", .aliases = {}}};
  stack_.networks["back"].name = "common";
  redeploy();
  stack_.networks["back"].is_internal = true;
  propose(container::DeployStack{.name = "two", .spec = stack_, .source = {}, .variables = {}});
  world_.run_for(seconds(10));
  const container::Seen seen = view()->instances.at({"two", "writer", 1}).seen;
  EXPECT_EQ(seen.state, container::RunState::waiting);
  EXPECT_NE(seen.why.find("was not created by this stack"), std::string::npos) << seen.why;
}

TEST_F(ContainerStorageTest, AChangedNetworkIsRefusedUnderARollingUpdate) {
  start_all();
  service().networks = {{.network = "back", .aliases = {}}};
  service().replicas = 2;
  stack_.networks["back"] = {};
  deploy();
  EXPECT_TRUE(check_network_changes(*view(), "shop", stack_));
  stack_.networks["back"].is_internal = true;
  EXPECT_FALSE(check_network_changes(*view(), "shop", stack_));
  container::StackSpec renamed = stack_;
  renamed.networks["back"].name = "new";
  EXPECT_TRUE(check_network_changes(*view(), "shop", renamed));
  service().updates_at_once = 0;
  EXPECT_TRUE(check_network_changes(*view(), "shop", stack_));
}

}  // namespace
}  // namespace sim
