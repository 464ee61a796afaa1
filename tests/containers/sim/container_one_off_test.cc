#include <gtest/gtest.h>

#include <utility>

#include "containers/model/state/run_status.h"
#include "tests/containers/sim/container_rollout_world.h"

namespace sim::container_network_test {
namespace {
namespace one_off_test {

class ContainerOneOffTest : public ContainerRolloutTest {
 protected:
  /// Starts the run on node 2 and returns as soon as its container runs, before any report.
  void start_task() {
    ServiceSpec& task = add("task");
    task.restart.when = container::RestartWhen::never;
    task.runs_once = true;
    task.labels[kOneOffLabel] = "1";
    for (const std::uint32_t other : {1U, 3U}) {
      set_availability(other, container::Availability::paused);
    }
    start_stack(1);
    for (const std::uint32_t other : {1U, 3U}) {
      // Runs in the background, so that the fault comes first.
      world_.at(world_.now(), [this, other] { world_.spawn(NodeId{1}, activate(other)); });
    }
  }

  ports::Task<void> activate(std::uint32_t node) {
    container::Command command = container::SetAvailability{.node = NodeId{node}};
    const auto outcome = co_await host(1).daemon()->propose(std::move(command));
    EXPECT_TRUE(outcome);
  }

  /// A run on node 2 that ends after a second. Returns before its container is created.
  void submit_task(bool awaits_client = false) {
    ServiceSpec& task = add("task", 2);
    task.awaits_client = awaits_client;
    task.restart.when = container::RestartWhen::never;
    task.runs_once = true;
    task.labels[kOneOffLabel] = "1";
    host(2).machine().programs["good"].ends_after = 1s;
    redeploy();
  }

  container::Seen task_seen() { return view()->instances.at({"shop", "task", 1}).seen; }

  /// Deploys a stack whose only container, on node 2, joins the cluster network of `shop`. Returns
  /// the first problem that the node reports before the container runs.
  std::string start_guest(const std::string& name) {
    container::StackSpec guest;
    guest.services["guest"] = stack_.services.at("owner");
    guest.services["guest"].name = "guest";
    guest.services["guest"].constraints = {{.key = "node.name", .value = "n2"}};
    container::NetworkSpec& network = guest.networks["default"];
    network.name = "shop_default";
    network.is_external = network.is_cluster = true;
    const container::DeployStack command{
        .name = name, .spec = guest, .source = {}, .variables = {}};
    EXPECT_TRUE(propose(command).holds());
    std::string problem;
    EXPECT_TRUE(wait([&] {
      const container::Seen seen = view()->instances.at({name, "guest", 1}).seen;
      if (start_failures(seen) > 0) problem = seen.why;
      return seen.state == RunState::running;
    }));
    return problem;
  }

  void expect_one_start_and(RunState state) {
    world_.run_for(60s);
    EXPECT_EQ(started("task").size(), 1U);
    EXPECT_TRUE(running("task").empty());
    EXPECT_STREQ(name_of(view()->instances.at({"shop", "task", 1}).seen.state), name_of(state));
  }
};

TEST_F(ContainerOneOffTest, ARunThatAwaitsAClientStartsOnceAfterTheClientHasAttached) {
  submit_task(true);
  world_.run_for(30s);
  EXPECT_TRUE(started("task").empty());
  host(2).daemon()->module_context().set_attached(task_seen().container, true);
  expect_one_start_and(RunState::completed);
}

TEST_F(ContainerOneOffTest, ARunIsNotRepeatedAfterAShortPowerCut) {
  start_task();
  host(2).cut_power();
  world_.run_for(500ms);
  host(2).restore_power();
  expect_one_start_and(RunState::failed);
}

TEST_F(ContainerOneOffTest, ARunDoesNotFailOver) {  // Q63
  start_task();
  host(2).cut_power();
  expect_one_start_and(RunState::failed);
  host(2).restore_power();
  expect_one_start_and(RunState::failed);
}

TEST_F(ContainerOneOffTest, ARunIsNotRepeatedAfterItsNodeFencedItself) {
  change_failover([](auto& settings) { settings.node_timeout_ms = 100'000; });
  start_task();
  net_.set_isolated(NodeId{2}, true);
  ASSERT_TRUE(wait([&] { return running("task").empty(); }));
  net_.set_isolated(NodeId{2}, false);
  expect_one_start_and(RunState::failed);
}

TEST_F(ContainerOneOffTest, ARunIsNotRepeatedAfterTheGuardKilledIt) {
  change_failover([](auto& settings) { settings.node_timeout_ms = 100'000; });
  start_task();
  host(2).kill_daemon();
  ASSERT_TRUE(wait([&] { return running("task").empty(); }));
  host(2).start_daemon();
  expect_one_start_and(RunState::failed);
}

TEST_F(ContainerOneOffTest, ARunIsNotRepeatedIfItEndsWhileDockerIsDown) {
  start_task();
  host(2).machine().stop_engine();
  host(2).machine().end(running("task").at(0).span.id, 0);
  world_.run_for(30s);
  host(2).machine().start_engine();
  expect_one_start_and(RunState::failed);
}

TEST_F(ContainerOneOffTest, ARunContinuesAcrossARestartOfItsDaemon) {
  use_long_timeouts();
  host(2).machine().programs["good"].ends_after = 10s;
  start_task();
  host(2).kill_daemon();
  world_.run_for(1s);
  host(2).start_daemon();
  expect_one_start_and(RunState::completed);
}

TEST_F(ContainerOneOffTest, TheRemovalOfANetworkDoesNotDisturbItsNextContainer) {
  add("owner", 1);
  deploy(1);
  host(2).machine().network_removal_takes = 1s;
  for (int round = 0; round < 20; ++round) {
    const std::string name = "guest" + std::to_string(round);
    EXPECT_EQ(start_guest(name), "") << name;
    propose(container::RemoveStack{.name = name});
    world_.run_for(round * 100ms);
  }
  EXPECT_EQ(host(2).machine().starts_without_network, 0U);
  EXPECT_TRUE(wait([&] { return host(2).machine().networks().empty(); }));
}

TEST_F(ContainerOneOffTest, ARunWhoseNetworkVanishesBeforeItsStartGetsANewContainer) {
  SimMachine& machine = host(2).machine();
  submit_task();
  for (int step = 0; step < 20'000 && machine.starts_without_network == 0; ++step) {
    if (!view(2)->instances.empty() && !view(2)->instances.begin()->second.seen.container.empty()) {
      machine.prune_networks();
    }
    world_.run_for(500us);
  }
  ASSERT_EQ(machine.starts_without_network, 1U);
  expect_one_start_and(RunState::completed);
}

TEST_F(ContainerOneOffTest, ARunWaitsForAShortOutageOfDocker) {
  use_long_timeouts();
  host(2).machine().pull_takes = 2s;
  submit_task();
  ASSERT_TRUE(wait([&] { return task_seen().state == RunState::preparing; }));
  host(2).machine().stop_engine();
  world_.run_for(10s);
  host(2).machine().start_engine();
  expect_one_start_and(RunState::completed);
}

}  // namespace one_off_test
}  // namespace
}  // namespace sim::container_network_test
