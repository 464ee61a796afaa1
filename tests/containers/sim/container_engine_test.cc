#include "containers/model/reconcile/labels.h"
#include "containers/model/schedule/standby.h"
#include "containers/model/spec/parts.h"
#include "tests/containers/sim/container_node_world.h"

// Stories of container nodes whose Docker, or whose storage, fails alone.

namespace sim {
namespace {

using core::NodeId;
using std::chrono::milliseconds;
using std::chrono::seconds;

class ContainerEngineTest : public ContainerNodeWorld {
 protected:
  /// A service without `restart`, on the second node.
  void deploy_plain(const std::string& image, const std::string& network = "") {
    for (const auto& one : hosts_) one->machine().registry.insert(image);
    container::ServiceSpec spec;
    spec.name = "writer";
    spec.image = image;
    spec.constraints.push_back({.key = "node.id", .value = "2"});
    container::StackSpec stack;
    if (!network.empty()) {
      spec.networks.push_back({.network = network, .aliases = {}});
      stack.networks[network] = {};
    }
    stack.services["writer"] = spec;
    propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  }

  std::size_t starts(std::uint32_t number) { return host(number).machine().spans().size(); }
  void restart_engine(std::uint32_t number, core::Time away) {
    host(number).machine().stop_engine();
    world_.run_for(away);
    host(number).machine().start_engine();
  }
  container::RunState state() { return view()->instances.at(kWriter).seen.state; }
};

// Q37, Q43: Docker ends what runs when it starts without live-restore.
TEST_F(ContainerEngineTest, WhatEndedWithDockerIsStartedAgainHoweverQuicklyThatIsBack) {
  start_all();
  host(2).machine().keeps_containers = false;
  deploy_plain("good");
  ASSERT_TRUE(wait([&] { return runs(2); }));
  for (const core::Time away : {milliseconds(5), milliseconds(200), milliseconds(3000)}) {
    restart_engine(2, away);
    ASSERT_FALSE(runs(2));
    EXPECT_TRUE(wait([&] { return runs(2); })) << away.count();
    world_.run_for(seconds(2));
    EXPECT_EQ(state(), container::RunState::running);
  }
}

TEST_F(ContainerEngineTest, WhatEndedWithDockerWhileTheDaemonWasAwayIsStartedAgain) {
  start_all();
  host(2).machine().keeps_containers = false;
  deploy_plain("good");
  ASSERT_TRUE(wait([&] { return runs(2); }));
  host(2).kill_daemon();
  restart_engine(2, milliseconds(100));
  host(2).start_daemon();
  EXPECT_TRUE(wait([&] { return runs(2); }));
}

TEST_F(ContainerEngineTest, AJobThatHasEndedIsNotRunAgainWithDocker) {
  start_all();
  host(2).machine().keeps_containers = false;
  host(2).machine().programs["job"].ends_after = milliseconds(700);
  deploy_plain("job");
  ASSERT_TRUE(wait([&] { return state() == container::RunState::completed; }));
  restart_engine(2, milliseconds(200));
  world_.run_for(seconds(20));
  EXPECT_EQ(starts(2), 1u);
}

// Q10.
TEST_F(ContainerEngineTest, WhatEndedWithADockerThatDoesNotComeBackRunsElsewhere) {
  start_all();
  const std::uint32_t before = deploy_writer();
  SimMachine& machine = host(before).machine();
  machine.stop_engine();
  machine.end(machine.spans().back().id, 0);
  ASSERT_TRUE(wait([&] { return where() != 0; }));
  EXPECT_NE(where(), before);
  EXPECT_TRUE(is_open(before));
  EXPECT_EQ(count_events("node-unreachable", 1), 0u);
  machine.start_engine();
  world_.run_for(seconds(20));
  EXPECT_FALSE(runs(before));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

TEST_F(ContainerEngineTest, WhatRunsOnWithoutDockerStaysWhereItIs) {
  start_all();
  const std::uint32_t before = deploy_writer();
  const std::size_t runs_before = starts(before);
  host(before).machine().stop_engine();
  world_.run_for(seconds(30));
  EXPECT_TRUE(runs(before));
  host(before).machine().start_engine();
  world_.run_for(seconds(10));
  EXPECT_EQ(starts(before), runs_before);
  EXPECT_EQ(where(), before);
}

// A daemon that starts without its Docker has no list of what there was.
TEST_F(ContainerEngineTest, ADaemonWithoutDockerGivesAwayWhatDoesNotRunAnyMore) {
  start_all();
  const std::uint32_t before = deploy_writer();
  SimMachine& machine = host(before).machine();
  host(before).kill_daemon();
  machine.stop_engine();
  machine.end(machine.spans().back().id, 0);
  host(before).start_daemon();
  ASSERT_TRUE(wait([&] { return where() != 0; }));
  EXPECT_NE(where(), before);
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

TEST_F(ContainerEngineTest, ADriveThatStandsStillForAMomentMovesNobody) {
  start_all();
  const std::uint32_t before = deploy_writer();
  const std::size_t runs_before = starts(before);
  const auto drives = host(before).files().mounted;
  host(before).files().mounted.clear();
  world_.run_for(milliseconds(1500));
  host(before).files().mounted = drives;
  world_.run_for(seconds(10));
  EXPECT_TRUE(runs(before));
  EXPECT_EQ(starts(before), runs_before);
}

TEST_F(ContainerEngineTest, WhoWritesToALostDriveStopsAlsoIfNobodyElseHasIt) {
  start_all();
  const std::uint32_t before = deploy_writer();
  const auto drives = host(before).files().mounted;
  for (const auto& one : hosts_) one->files().mounted.clear();
  EXPECT_TRUE(wait([&] { return !runs(before); }));
  host(before).files().mounted = drives;
  EXPECT_TRUE(wait([&] { return runs(before); }));
}

TEST_F(ContainerEngineTest, NetworksGoWithTheLastOfTheirStackThatIsHere) {
  start_all();
  deploy_plain("good", "back");
  ASSERT_TRUE(wait([&] { return runs(2); }));
  EXPECT_TRUE(host(2).machine().networks().contains("shop_back"));
  container::StackSpec moved = view()->stacks.at("shop").spec;
  moved.services.at("writer").constraints[0].value = "3";
  propose(container::DeployStack{.name = "shop", .spec = moved, .source = {}, .variables = {}});
  ASSERT_TRUE(wait([&] { return runs(3); }));
  EXPECT_TRUE(wait([&] { return host(2).machine().networks().empty(); }));
  EXPECT_TRUE(host(3).machine().networks().contains("shop_back"));
  propose(container::RemoveStack{.name = "shop"});
  EXPECT_TRUE(wait([&] { return host(3).machine().networks().empty(); }));
}

// The registry may have gone with the same power cut.
TEST_F(ContainerEngineTest, AFailoverNeedsNoRegistry) {
  start_all();
  const std::uint32_t before = deploy_writer();
  world_.run_for(seconds(30));
  for (const auto& one : hosts_) one->machine().registry.clear();
  host(before).cut_power();
  EXPECT_TRUE(wait([&] { return where() != 0 && where() != before; }));
}

// Q26, Q39: it does not count itself as silent since it began to lead. Simulated seed 137.
TEST_F(ContainerEngineTest, ALeaderWhoseMachineGoesOffIsWaitedForAsWell) {
  start_all();
  for (const auto& one : hosts_) one->machine().programs["good"].ignores_signals = true;
  deploy_writer(8000);
  const std::uint32_t leader = this->leader();
  if (leader != 2) {
    propose(container::MoveInstance{
        .instance = kWriter, .epoch = view()->instances.at(kWriter).epoch, .to = NodeId{leader}});
  }
  ASSERT_TRUE(wait([&] { return runs(leader); }));
  world_.run_for(seconds(20));
  host(leader).shut_down();
  EXPECT_TRUE(
      wait([&] { return runs(other_than(leader)) || runs(6 - leader - other_than(leader)); }));
  EXPECT_FALSE(runs(leader)) << "it has all of its grace";
  world_.run_for(seconds(1));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// Q44: one node has the image by hand, and it may not be the one that is asked first.
TEST_F(ContainerEngineTest, AFailoverGoesToTheNodeThatCanHaveTheImage) {
  start_all();
  deploy_writer();
  for (const auto& one : hosts_) one->machine().registry.clear();
  const bool is_first = container::standby_of(*view(), kWriter, core::NodeId{2}) == core::NodeId{1};
  const std::uint32_t has_it = is_first ? 3 : 1;
  host(1).machine().images.clear();
  host(3).machine().images.clear();
  host(has_it).machine().images.insert("good");
  host(2).cut_power();
  EXPECT_TRUE(wait([&] { return runs(has_it); }));
}

TEST_F(ContainerEngineTest, TheStandbySoonFetchesAPrunedSentImageAgain) {
  start_all();
  container::StackSpec stack;
  container::ServiceSpec& spec = stack.services["writer"];
  spec.name = "writer";
  spec.image = "built";
  spec.image_id = "sha256:" + std::string(64, 'a');
  const std::string image = container::image_of(spec);
  for (const auto& one : hosts_) one->machine().registry.insert(image);  // Stands for the peers.
  propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  const auto copies = [&] {
    return std::ranges::count_if(
        hosts_, [&](const auto& one) { return one->machine().images.contains(image); });
  };
  ASSERT_TRUE(wait([&] { return copies() == 2; }));
  for (const auto& one : hosts_) one->machine().images.clear();
  EXPECT_TRUE(world_.run_until([&] { return copies() == 2; }, seconds(20)));
}

// Q15.
TEST_F(ContainerEngineTest, APullThatFailsHoldsUpNobodyAndIsTriedAgain) {
  start_alone();
  container::StackSpec stack;
  for (const std::string name : {"absent", "good"}) {
    stack.services[name].name = name;
    stack.services[name].image = name;
  }
  propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  EXPECT_TRUE(world_.run_until([&] { return starts(1) == 1; }, seconds(3)));
  world_.run_for(seconds(20));
  host(1).machine().registry.insert("absent");
  EXPECT_TRUE(wait([&] { return starts(1) == 2; }));
  EXPECT_TRUE(wait([&] { return view()->nodes.at(core::NodeId{1}).facts.lacked_images.empty(); }));
}

}  // namespace
}  // namespace sim
