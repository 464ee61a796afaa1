#include <gtest/gtest.h>

#include "base/log/entry.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/network/network_world.h"
#include "tests/containers/model/state/stored_files.h"

namespace container::stored_compose_test {
namespace {

DeployStack deploy_of_level_10() {
  ServiceSpec service = tests::service("web");
  Mount& mount = service.mounts.emplace_back();
  mount.source = "data";
  mount.subpath = "part";
  mount.tmpfs_options = "mode=700";
  mount.propagation = "rslave";
  service.depends_on = {{.service = "db", .restarts = true}};
  service.awaits_client = true;
  service.image_revision = 2;
  service.engine.unset_variables = {"LANG"};
  service.engine.cpu_quota_us = 3;
  service.engine.cpu_period_us = 4;
  service.engine.memory_and_swap_bytes = -1;
  service.engine.disables_oom_kill = true;
  service.engine.start_interval_ms = 5;
  service.engine.storage_options = {{"size", "1G"}};
  StackSpec spec = tests::stack({service});
  spec.volumes["data"] = {.name = "", .driver = "local", .sealed_options = "sealed"};
  spec.has_compose_defaults = spec.is_swarm = true;
  return tests::deploying("shop", spec);
}

TEST(StoredComposeTest, TheCommandsOfLevel10KeepTheirEncoding) {
  const std::vector<Command> commands{
      deploy_of_level_10(), WithdrawInstance{core::Index{6}, {"shop", "web", 1}, 7, 8, true, true}};
  Words written;
  for (const Command& command : commands) {
    EXPECT_EQ(format_of(command), 10U);
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
  }
  const Words kept = tests::entries_in(
      tests::golden("containers/container_commands_10.bin", tests::file_of(written)));
  ASSERT_EQ(written, kept);
  for (std::size_t i = 0; i < kept.size(); ++i) {
    const auto read = cmdlog::decode_entry<Command>(cmdlog::Service::container, kept[i]);
    EXPECT_TRUE(read && *read == commands[i]) << "entry " << i;
  }
}

TEST(StoredComposeTest, ASnapshotOfLevel10KeepsItsEncoding) {
  tests::NetworkWorld world(3, 10);
  world.change_facts(1, [](NodeFacts& facts) {
    facts.network.floating = {tests::ip("192.0.2.9"), "02:00:00:00:00:01"};
  });
  ServiceSpec web = tests::networked("web");
  web.depends_on = {{.service = "db", .restarts = true}};
  ServiceSpec db = tests::networked("db");
  db.mounts.push_back({.source = "data", .path = "", .target = "/data", .content = ""});
  StackSpec spec = tests::cluster_stack({web, db});
  spec.volumes["data"].driver = "plugin";
  spec.has_compose_defaults = true;
  for (const char* stack : {"kept", "removed"}) world.deploy(stack, spec);
  world.start("kept.db.1", 1);
  world.start("removed.db.1", 2);
  world.start("removed.web.1", 2);
  world.apply(RemoveStack{.name = "removed"});
  State state = world.state();
  for (auto& [id, node] : state.nodes) node.facts.newest_format = 10;
  state.events.clear();
  const LeavingRow& leaving = state.leaving.begin()->second;
  ASSERT_TRUE(!leaving.names.empty() && leaving.stop_wait_ms > 0);
  ASSERT_TRUE(world.network("kept_default").has_compose_name);
  const std::string written = tests::file_of(tests::snapshot_of(state));
  const std::string kept = tests::golden("containers/container_snapshot_10.bin", written);
  EXPECT_EQ(written, kept);
  const auto read = decode_snapshot(tests::entries_in(kept));
  EXPECT_TRUE(read && *read == state);
}

}  // namespace
}  // namespace container::stored_compose_test
