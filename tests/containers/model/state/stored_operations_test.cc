#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include "base/log/entry.h"
#include "containers/model/apply/machine.h"
#include "containers/model/network/network_settings.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/network/network_world.h"
#include "tests/containers/model/state/stored_files.h"

namespace container {
namespace {
namespace stored_operations_test {

using core::Index;
using tests::entries_in;
using tests::file_of;
using tests::snapshot_of;

constexpr std::size_t kFirstOperationsCommand = 42;
constexpr std::size_t kEndOfOperationsCommands = 47;
constexpr UpdatePolicy kPolicy{true, 2'000, 9'000, OnUpdateFailure::roll_back, 250'000};
constexpr UpdatePace kPace{3, {true, 1, 2, OnUpdateFailure::proceed, 4}};
const InstanceKey kKey{"shop", "web", 1};

using Change = std::function<void(DeployStack&)>;

ServiceSpec& web_of(DeployStack& deploy) {
  return deploy.spec.services.at("web");
}

Mount uploaded(MountKind kind) {
  Mount mount;
  mount.kind = kind;
  mount.target = "/site";
  mount.upload = Upload{{{"", {UploadEntry::Kind::directory, 0755, 1, 2}},
                         {"index", {UploadEntry::Kind::file, 0644, 3, 4, "text"}},
                         {"link", {UploadEntry::Kind::symlink, 0777, 5, 6, "index"}}}};
  return mount;
}

/// Each sets one field that level 7 added to a deploy.
std::vector<Change> new_deploy_fields() {
  return {
      [](DeployStack& deploy) { web_of(deploy).update = kPolicy; },
      [](DeployStack& deploy) { web_of(deploy).rollback = kPace; },
      [](DeployStack& deploy) { web_of(deploy).stop_delay_ms = 0; },
      [](DeployStack& deploy) { web_of(deploy).replaces_unhealthy = true; },
      [](DeployStack& deploy) { web_of(deploy).is_job = true; },
      [](DeployStack& deploy) { web_of(deploy).runs_once = true; },
      [](DeployStack& deploy) { web_of(deploy).has_placeholders = true; },
      [](DeployStack& deploy) { web_of(deploy).image_id = "sha256:56"; },
      [](DeployStack& deploy) { web_of(deploy).network_mode = "service:db"; },
      [](DeployStack& deploy) { web_of(deploy).mounts = {uploaded(MountKind::directory)}; },
      [](DeployStack& deploy) { web_of(deploy).mounts = {uploaded(MountKind::volume)}; },
      [](DeployStack& deploy) {
        deploy.inputs.emplace().replicas = {{"web", 4}};
      },
      [](DeployStack& deploy) {
        deploy.cause = {DeployCause::Kind::automatic_rollback, Index{85}, "web"};
      },
      [](DeployStack& deploy) { deploy.base = Index{86}; },
  };
}

DeployStack plain_deploy() {
  return tests::deploying("shop", tests::stack({tests::service("web")}));
}

/// The new kinds of command in their order, and then one command for each new field.
std::vector<Command> commands_of_level_7() {
  std::vector<Command> commands{
      RestartService{"shop", "web", 34},
      SetUpdatePhase{Index{70}, "shop", "web", Index{87}, UpdatePhase::rolling_back, "exited", 35},
      ReleaseRun{Index{70}, {kKey, 300}},
      SetRegistryLogin{"registry.example:5000", {"ann", "encrypted", 36}},
      RemoveRegistryLogin{"registry.example:5000", 37},
      WithdrawInstance{Index{70}, kKey, 300, 38, true}};
  for (const Change& change : new_deploy_fields()) {
    DeployStack deploy = plain_deploy();
    change(deploy);
    commands.emplace_back(std::move(deploy));
  }
  return commands;
}

/// A state in which every row field of level 7 has a value. The fields are set directly, so that
/// the file checks only their encoding.
State full_state() {
  tests::ContainerWorld world;
  world.upgrade(6);
  ServiceSpec web = tests::service("web");
  web.replicas = 2;
  world.deploy("shop", tests::stack({web}));
  world.place("shop.web.1", 1);
  const Run serving = world.place("shop.web.2", 2);
  world.withdraw("shop.web.2");
  State state = world.state();
  state.cluster.format_level = 7;
  StackRow& stack = state.stacks.at("shop");
  const DeployCause scaled{DeployCause::Kind::scale, {}, "web"};
  const StackInputs inputs{.variables = {}, .files = {}, .replicas = {{"web", 2}}};
  stack.history = {StackVersion{Index{3}, stack.spec, "text", {{"TAG", "1"}}, 39, inputs, scaled}};
  stack.cause = {DeployCause::Kind::rollback, Index{2}, "web"};
  stack.updates["web"] = {stack.version, Index{3}, UpdatePhase::paused, "exited", 40, kPace, 43};
  InstanceRow& instance = state.instances.at(kKey);
  instance.is_outdated = true;
  instance.matched = Index{3};
  instance.placed_ms = 41;
  LeavingRow& leaving = state.leaving.at(serving);
  leaving.is_serving = leaving.overlaps = true;
  leaving.stop_delay_ms = 1'500;
  state.logins["registry.example"] = {"ann", "encrypted", 42};
  return state;
}

TEST(StoredOperationsTest, TheCommandsOfLevel7KeepTheirEncoding) {
  const std::vector<Command> commands = commands_of_level_7();
  for (std::size_t kind = kFirstOperationsCommand; kind < kEndOfOperationsCommands; ++kind) {
    ASSERT_EQ(commands.at(kind - kFirstOperationsCommand).index(), kind);
  }
  Words written;
  for (const Command& command : commands) {
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
  }
  const Words kept =
      entries_in(tests::golden("containers/container_commands_7.bin", file_of(written)));
  ASSERT_EQ(written, kept);
  for (std::size_t i = 0; i < kept.size(); ++i) {
    const auto read = cmdlog::decode_entry<Command>(cmdlog::Service::container, kept[i]);
    EXPECT_TRUE(read && *read == commands[i]) << "entry " << i;
  }
}

TEST(StoredOperationsTest, ASnapshotOfLevel7KeepsItsEncoding) {
  State state = full_state();
  const std::string kept =
      tests::golden("containers/container_snapshot_7.bin", file_of(snapshot_of(state)));
  const auto read = decode_snapshot(entries_in(kept));
  ASSERT_TRUE(read) << read.error().context;
  // Event texts may be reworded, so they come from the file.
  ASSERT_EQ(read->events.size(), state.events.size());
  for (std::size_t i = 0; i < state.events.size(); ++i) state.events[i].text = read->events[i].text;
  EXPECT_EQ(*read, state);
  EXPECT_EQ(file_of(snapshot_of(state)), kept);
}

TEST(StoredOperationsTest, EachNewCommandAndEachNewFieldNeedsLevel7) {
  const std::vector<Command> commands = commands_of_level_7();
  for (std::size_t i = 0; i < commands.size(); ++i) {
    EXPECT_EQ(format_of(commands[i]), 7U) << "command " << i;
  }
  EXPECT_EQ(format_of(plain_deploy()), 1U);
  EXPECT_EQ(format_of(WithdrawInstance{Index{70}, kKey, 300, 38}), 1U);
}

// The golden files of earlier levels show that empty fields of level 7 add no byte, and
// apply_history_test.cc shows that random histories leave those fields empty. The next two tests
// cover the decisions that level 7 changes.
class BelowLevel7Test : public testing::Test {
 protected:
  BelowLevel7Test() {
    world_.upgrade(6);
    world_.apply(SetNetworkSettings{.settings = new_cluster_network_settings()});
    world_.deploy("shop", tests::cluster_stack({web_}));
    run_ = world_.place("shop.web.1", 2);
    report(RunState::running);
  }

  void report(RunState state) {
    Seen seen;
    seen.state = state;
    world_.apply(ReportInstances{.life = world_.life(2), .reports = {{run_, seen}}});
  }

  tests::ContainerWorld world_;
  ServiceSpec web_ = tests::networked("web");
  container::Run run_;
};

TEST_F(BelowLevel7Test, AnUpdateHasNoHistoryNoProgressAndNoStopDelay) {
  web_.image = "busybox:2";
  world_.deploy("shop", tests::cluster_stack({web_}));
  EXPECT_TRUE(world_.state().stacks.at("shop").history.empty());
  EXPECT_TRUE(world_.state().stacks.at("shop").updates.empty());
  EXPECT_EQ(world_.state().leaving.at(run_).stop_delay_ms, 0U);
}

TEST_F(BelowLevel7Test, AnUnhealthyContainerRaisesNoEvent) {
  const std::vector<EventRow> before = world_.state().events;
  report(RunState::unhealthy);
  EXPECT_EQ(world_.state().events, before);
}

}  // namespace stored_operations_test
}  // namespace
}  // namespace container
