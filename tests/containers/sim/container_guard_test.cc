#include <gmock/gmock.h>

#include <chrono>

#include "tests/containers/sim/container_node_world.h"

namespace sim {
namespace {

using core::NodeId;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

/// What ends a writer when more than one thing has failed.
class ContainerGuardTest : public ContainerNodeWorld {
 protected:
  bool stops_within(core::Time time) {
    return world_.run_until([&] { return !runs(2); }, time);
  }
  void lose_drives() {
    for (const auto& one : hosts_) one->files().mounted.clear();
  }
  container::NodeFacts facts(std::uint32_t number) {
    return view()->nodes.at(NodeId{number}).facts;
  }
  std::string problem(std::uint32_t number) {
    return host(1).daemon()->status().probes.at(NodeId{number}).problem;
  }
};

// Q22. Neither a renewal nor a list of containers is there to notice it.
TEST_F(ContainerGuardTest, AGuardIsReplacedWithinASecondAlsoWithoutQuorumAndDocker) {
  start_all();
  deploy_writer();
  net_.set_isolated(NodeId{2}, true);
  host(2).machine().hang();
  world_.run_for(milliseconds(700));
  host(2).guard().kill();
  EXPECT_TRUE(world_.run_until([&] { return host(2).guard().is_running(); }, seconds(1)));
  EXPECT_TRUE(wait([&] { return runs(1) || runs(3); }));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// Q22.
TEST_F(ContainerGuardTest, WritersStopIfNoOtherGuardCanBeStarted) {
  start_all();
  deploy_writer();
  host(2).guard().can_start = false;
  host(2).guard().kill();
  EXPECT_TRUE(stops_within(seconds(3)));
  host(2).guard().can_start = true;
  EXPECT_TRUE(wait([&] { return where() != 0; }));
}

// Q07.
TEST_F(ContainerGuardTest, AWriterThatRunsOutsideOfItsCgroupIsStoppedAndNoneFollows) {
  start_all();
  host(2).machine().ignores_parents = true;
  deploy_writer();
  EXPECT_TRUE(stops_within(seconds(15)));
  EXPECT_FALSE(wait([&] { return runs(2); }));
  EXPECT_FALSE(facts(2).has_guard);
  EXPECT_THAT(problem(2), HasSubstr("outside the guard's cgroups"));
}

// Q07. Docker lists a container as running for a moment after it has exited.
TEST_F(ContainerGuardTest, AContainerThatKeepsExitingAtOnceDoesNotStopTheWritersOfItsNode) {
  start_all();
  deploy_writer();
  SimMachine& machine = host(2).machine();
  machine.images.insert("crashes");
  machine.programs["crashes"].ends_after = milliseconds(0);
  machine.programs["crashes"].exit_code = 1;
  machine.on_started = [&, check = machine.on_started](const SimMachine::Span& span) {
    check(span);
    machine.hides_exits = true;
    world_.at(world_.now() + seconds(1), [&] { machine.hides_exits = false; });
  };
  container::StackSpec stack;
  stack.has_compose_defaults = true;
  container::ServiceSpec& service = stack.services["crashes"];
  service.name = service.image = "crashes";
  service.is_global = true;
  service.restart.when = container::RestartWhen::always;
  propose(container::DeployStack{.name = "other", .spec = stack, .source = {}, .variables = {}});
  EXPECT_FALSE(wait([&] { return !facts(2).has_guard; }));
  EXPECT_GT(machine.spans().size(), 4U);
}

// Q07, Q09.
TEST_F(ContainerGuardTest, AKillOfAnEmptyCgroupConfirmsNothingOfWhatRunsOutsideOfIt) {
  start_all();
  host(2).machine().ignores_parents = true;
  deploy_writer();
  host(2).machine().is_stuck = true;
  ASSERT_TRUE(wait([&] { return !facts(2).has_guard; }));
  propose(container::MoveInstance{
      .instance = kWriter, .epoch = view()->instances.at(kWriter).epoch, .to = NodeId{3}});
  EXPECT_FALSE(wait([&] { return runs(1) || runs(3); }));
}

// Q33, Q42.
TEST_F(ContainerGuardTest, WhoWritesToALostDriveEndsAlsoWithoutDocker) {
  start_all();
  deploy_writer();
  host(2).machine().stop_engine();
  world_.run_for(seconds(20));
  ASSERT_TRUE(runs(2));
  lose_drives();
  EXPECT_TRUE(stops_within(milliseconds(3500)));
}

// Q33, Q42.
TEST_F(ContainerGuardTest, ADaemonThatKeepsRestartingGivesTheWriterOfALostDriveNoMoreTime) {
  start_all();
  deploy_writer(5000);
  lose_drives();
  host(2).machine().stop_engine();
  // Each life sees the fence close, and ends before the writer would be overdue by its own count.
  for (int restarts = 0; restarts < 3; ++restarts) {
    host(2).kill_daemon();
    host(2).start_daemon();
    world_.run_for(seconds(4));
  }
  EXPECT_FALSE(runs(2));
  EXPECT_TRUE(wait([&] { return is_open(2); }));
}

// Q09, Q27.
TEST_F(ContainerGuardTest, NobodyWritesInThePlaceOfOneThatOutlivesItsKill) {
  start_all();
  deploy_writer();
  host(2).machine().is_stuck = true;
  propose(container::MoveInstance{
      .instance = kWriter, .epoch = view()->instances.at(kWriter).epoch, .to = NodeId{3}});
  ASSERT_TRUE(wait([&] { return facts(2).has_stuck_run; }));
  EXPECT_TRUE(wait(
      [&] { return problem(2) == "a container on the node did not stop when it was killed"; }));
  net_.set_isolated(NodeId{2}, true);
  EXPECT_FALSE(wait([&] { return runs(1) || runs(3); }));
  host(2).machine().is_stuck = false;
  net_.set_isolated(NodeId{2}, false);
  EXPECT_TRUE(wait([&] { return runs(3); }));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

}  // namespace
}  // namespace sim
