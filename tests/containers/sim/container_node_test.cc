#include "containers/model/placement/drives.h"
#include "containers/model/quorum/timing.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/state/features.h"
#include "containers/service/modules/logs/log_texts.h"
#include "tests/containers/sim/container_node_world.h"

// Stories of container nodes on simulated machines.

namespace sim {
namespace {

using core::NodeId;
using std::chrono::milliseconds;
using std::chrono::seconds;

class ContainerNodeTest : public ContainerNodeWorld {};

// C12.
TEST_F(ContainerNodeTest, ANodeIsFencedUntilItHasSeenAQuorum) {
  host(1).start_daemon();
  world_.run_for(milliseconds(5));
  EXPECT_FALSE(is_open(1));
  EXPECT_TRUE(wait([&] { return is_open(1); }));
  EXPECT_TRUE(host(1).daemon()->status().has_quorum);
}

// C02, C03, C04, C06.
TEST_F(ContainerNodeTest, WhatASilentNodeHadRunsElsewhereAndStaysThere) {
  start_all();
  const std::uint32_t before = deploy_writer();
  net_.set_isolated(NodeId{before}, true);
  EXPECT_TRUE(wait([&] { return !runs(before); }));
  EXPECT_TRUE(wait([&] { return where() != 0; }));
  const std::uint32_t after = where();
  EXPECT_NE(after, before);
  EXPECT_EQ(count_events("node-unreachable", after), 1u);
  net_.set_isolated(NodeId{before}, false);
  EXPECT_TRUE(wait([&] { return is_open(before); }));
  world_.run_for(seconds(20));
  EXPECT_EQ(where(), after);
  EXPECT_FALSE(runs(before));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// C03.
TEST_F(ContainerNodeTest, TheLeaderSchedulesAsSoonAsItsFlagIsInTheLog) {
  start_all();
  const NodeId silent{deploy_writer()};
  net_.set_isolated(silent, true);
  ASSERT_TRUE(wait([&] { return !view()->nodes.at(silent).is_reachable; }));
  world_.run_for(milliseconds(100));  // Its next look would come after 250.
  EXPECT_NE(view()->instances.at(kWriter).node, silent);
}

// C06, C07: too short for others to take over.
TEST_F(ContainerNodeTest, AFencedNodeStartsItsContainersAgainOnceItHasAQuorum) {
  start_all();
  const std::uint32_t before = deploy_writer();
  net_.set_isolated(NodeId{before}, true);
  ASSERT_TRUE(wait([&] { return !runs(before); }));
  net_.set_isolated(NodeId{before}, false);
  EXPECT_TRUE(wait([&] { return runs(before); }));
  EXPECT_EQ(count_events("node-unreachable", other_than(before)), 0u);
}

// Q01, Q21: it hears its leader at once, and knows only what its disk has taken.
TEST_F(ContainerNodeTest, ANodeThatIsBackStartsNothingBeforeItKnowsWhatHasMoved) {
  start_all();
  const std::uint32_t before = deploy_writer();
  net_.set_isolated(NodeId{before}, true);
  ASSERT_TRUE(wait([&] { return runs(1) || runs(3); }));
  const std::size_t starts = host(before).machine().spans().size();
  host(before).raft().longest_write = std::chrono::hours(1);
  net_.set_isolated(NodeId{before}, false);
  ASSERT_TRUE(wait([&] { return host(before).consensus().standing().leader.has_value(); }));
  world_.run_for(seconds(5));
  EXPECT_FALSE(is_open(before));
  EXPECT_EQ(host(before).machine().spans().size(), starts);
}

// Q01: what it calls committed is what it knew as a follower, and more may have been.
TEST_F(ContainerNodeTest, ANewLeaderIsNoWitnessBeforeAnEntryOfItsOwnIsCommitted) {
  start_all();
  host(2).raft().longest_write = host(3).raft().longest_write = std::chrono::hours(1);
  host(1).cut_power();
  const auto standing = [&](std::uint32_t number) { return host(number).consensus().standing(); };
  ASSERT_TRUE(wait([&] { return standing(2).is_leader || standing(3).is_leader; }));
  const auto has_quorum = [&] {
    return host(2).daemon()->status().has_quorum || host(3).daemon()->status().has_quorum;
  };
  EXPECT_TRUE(world_.run_until([&] { return !has_quorum(); }, container::kRecent));
  EXPECT_FALSE(world_.run_until(has_quorum, seconds(10)));
}

// Q02.
TEST_F(ContainerNodeTest, ANodeThatIsHeardByNobodyFencesAlthoughItHearsAll) {
  start_all();
  const std::uint32_t before = deploy_writer();
  for (std::uint32_t i = 1; i <= 3; ++i) net_.faults(NodeId{before}, NodeId{i}).is_cut = true;
  EXPECT_TRUE(wait([&] { return !runs(before); }));
  EXPECT_EQ(count_events("node-unreachable", 1), 0u) << "by itself, not since it was told to";
  EXPECT_TRUE(wait([&] { return where() != 0; }));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// Q03: the leader and a learner on one side, its other voters on the other.
TEST_F(ContainerNodeTest, WhoHearsOnlyALeaderWithoutAMajorityFencesWithIt) {
  host(1).raft().options.election_timeout = std::chrono::hours(1);  // It does not give up.
  start_all();
  propose(container::SetRole{.node = NodeId{2}, .role = container::NodeRole::learner});
  ASSERT_TRUE(wait([&] { return !votes(2) && is_open(2); }));
  net_.set_isolated(NodeId{3}, true);
  EXPECT_TRUE(wait([&] { return !is_open(1) && !is_open(2); }));
  EXPECT_TRUE(host(1).consensus().standing().is_leader);
}

// Q06: nobody else votes, so it leads as soon as it goes on.
TEST_F(ContainerNodeTest, ALeaderThatStoodStillHasNotSeenOthersSilent) {
  start_all(container::NodeRole::learner);
  host(1).pause_daemon();
  world_.run_for(seconds(30));
  host(1).resume_daemon();
  ASSERT_TRUE(wait([&] { return is_open(1) && is_open(2) && is_open(3); }));
  world_.run_for(seconds(10));
  EXPECT_EQ(count_events("node-unreachable", 1), 0u);
}

// Q17, Q47: it led for ever, and nobody probed or scheduled. Simulated seeds 581 and 733.
TEST_F(ContainerNodeTest, ANodeThatWasRemovedAndIsElectedAllTheSameMakesWay) {
  start_all(container::NodeRole::learner);
  net_.set_isolated(NodeId{2}, true);  // It gets its vote in the roster, and not yet in the group.
  propose(container::SetRole{.node = NodeId{2}, .role = container::NodeRole::voter});
  ASSERT_TRUE(propose(container::RemoveNode{.node = NodeId{1}}).holds());
  host(1).kill_daemon();
  net_.set_isolated(NodeId{2}, false);
  host(1).start_daemon();
  ASSERT_TRUE(wait([&] { return host(2).consensus().standing().members.size() == 2; }));
  host(1).cut_power();
  host(3).cut_power();
  EXPECT_TRUE(wait([&] { return !view(2)->nodes.at(NodeId{3}).is_reachable; }));
}

// Q47
TEST_F(ContainerNodeTest, TwoVotersThatAreRemovedAtOnceBothLeaveTheGroup) {
  start_all();
  ASSERT_EQ(leader(), 1U);
  const auto remove = [](ContainerHost& at, NodeId node) -> ports::Task<void> {
    container::Command command = container::RemoveNode{.node = node};
    EXPECT_TRUE(co_await at.daemon()->propose(std::move(command)));
  };
  for (const NodeId node : {NodeId{2}, NodeId{3}}) {
    ports::spawn(world_.executor(NodeId{1}), remove(host(1), node));
  }
  ASSERT_TRUE(wait([&] { return host(1).consensus().standing().members.size() == 1; }));
  host(2).cut_power();
  host(3).cut_power();
  EXPECT_TRUE(propose(container::SetDefaultDrive{.drive = "shared"}).holds());
}

// Q08.
TEST_F(ContainerNodeTest, ADaemonThatIsRestartedAdoptsWhatRuns) {
  start_all();
  const std::uint32_t before = deploy_writer();
  const std::size_t starts = host(before).machine().spans().size();
  host(before).kill_daemon();
  world_.run_for(milliseconds(300));
  host(before).start_daemon();
  world_.run_for(seconds(10));
  EXPECT_TRUE(runs(before));
  EXPECT_EQ(host(before).machine().spans().size(), starts);
}

// Q12, Q26: its leader counts with the run's own time to stop, and so must the guard.
TEST_F(ContainerNodeTest, AnAdoptedRunKeepsItsGraceAlsoIfTheEngineAnswersLate) {
  start_all();
  const std::uint32_t before = deploy_writer(100);
  host(before).kill_daemon();
  host(before).machine().hang();
  host(before).start_daemon();
  ASSERT_TRUE(wait([&] { return is_open(before); }));
  world_.run_for(seconds(2));
  host(before).machine().resume();
  world_.run_for(seconds(5));
  EXPECT_TRUE(runs(before));
  EXPECT_EQ(guarded_graces(before), std::vector<core::Time>{milliseconds(100)});
}

TEST_F(ContainerNodeTest, ContainersThatCannotBeMadeLeaveNothingWithTheGuard) {
  start_all();
  const std::uint32_t before = deploy_writer();
  host(before).machine().missing_paths.insert("/replicated/data");
  host(before).machine().end(host(before).machine().spans().back().id, 1);
  world_.run_for(seconds(60));
  ASSERT_FALSE(runs(before));
  container::FailoverSettings shorter = view()->settings;
  shorter.stop_grace_ms = 100;
  propose(container::SetFailoverSettings{.settings = shorter});
  world_.run_for(seconds(5));
  EXPECT_LE(guarded_graces(before).size(), 1u);  // Of the try under way.
}

// Q07.
TEST_F(ContainerNodeTest, WithoutItsDaemonANodesContainersAreKilledByTheGuard) {
  start_all();
  const std::uint32_t before = deploy_writer();
  host(before).kill_daemon();
  EXPECT_TRUE(wait([&] { return !runs(before); }));
  EXPECT_TRUE(wait([&] { return where() != 0; }));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// Q39: long before anybody would call it silent.
TEST_F(ContainerNodeTest, AMachineThatIsTurnedOffHandsItsWorkOverFirst) {
  start_all();
  const std::uint32_t before = deploy_writer();
  const core::Time began = world_.now();
  host(before).shut_down();
  ASSERT_TRUE(wait([&] { return where() != 0 && where() != before; }));
  EXPECT_LT(world_.now() - began, seconds(2));
  ASSERT_TRUE(wait([&] { return !host(before).has_power(); }));
  EXPECT_EQ(count_events("run-given-up", where()), 0u) << "its end was confirmed, not waited for";
  host(before).restore_power();
  EXPECT_TRUE(wait([&] { return is_open(before); }));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// Q06: its guard is the first to see how late it is.
TEST_F(ContainerNodeTest, AMachineThatSleptLongWritesNothingWhenItWakes) {
  start_all();
  const std::uint32_t before = deploy_writer();
  host(before).suspend();
  ASSERT_TRUE(
      wait([&] { return runs(other_than(before)) || runs(6 - before - other_than(before)); }));
  host(before).wake_up();
  world_.run_for(seconds(5));
  EXPECT_FALSE(runs(before));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// C17, Q12.
TEST_F(ContainerNodeTest, SettingsApplyLiveAndEachNodeSaysSo) {
  start_all();
  deploy_writer();
  container::FailoverSettings shorter = view()->settings;
  shorter.fence_timeout_ms = 1000;
  shorter.stop_grace_ms = 100;
  propose(container::SetFailoverSettings{.settings = shorter});
  EXPECT_TRUE(wait([&] {
    const container::StatePtr now = view();
    for (const auto& [id, row] : now->nodes) {
      if (row.settings != now->settings_version || row.fence_timeout_ms != 1000) return false;
    }
    return true;
  }));
}

// Q12, Q29: it has not heard of them, and keeps to the old ones.
TEST_F(ContainerNodeTest, ShorterSettingsDoNotCountForANodeThatIsCutOff) {
  start_all();
  const container::FailoverSettings shorter = view()->settings;
  container::FailoverSettings longer = shorter;
  longer.fence_timeout_ms = 9000;
  longer.node_timeout_ms = 10'000;
  propose(container::SetFailoverSettings{.settings = longer});
  const std::uint32_t before = deploy_writer();
  ASSERT_TRUE(
      wait([&] { return view()->nodes.at(NodeId{before}).settings == view()->settings_version; }));
  net_.set_isolated(NodeId{before}, true);
  propose(container::SetFailoverSettings{.settings = shorter});
  EXPECT_TRUE(wait([&] { return runs(1) || runs(3); }));
  EXPECT_FALSE(runs(before));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// Q26.
TEST_F(ContainerNodeTest, AWriterThatTakesAllOfItsGraceIsWaitedFor) {
  start_all();
  for (const auto& one : hosts_) one->machine().programs["good"].ignores_signals = true;
  const std::uint32_t before = deploy_writer(8000);
  net_.set_isolated(NodeId{before}, true);
  EXPECT_TRUE(wait([&] { return runs(1) || runs(3); }));
  EXPECT_FALSE(runs(before));
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

// Q26, Q41: it had forgotten whom it heard, and counted from when it began to lead. Simulated seed
// 1703.
TEST_F(ContainerNodeTest, ALeaderWhoseLogStoodStillWaitsForAWriterAllTheSame) {
  start_all(container::NodeRole::learner);
  for (const auto& one : hosts_) one->machine().programs["good"].ignores_signals = true;
  const std::uint32_t before = deploy_writer(8000);
  world_.run_for(seconds(30));
  net_.set_isolated(NodeId{before}, true);
  ASSERT_TRUE(wait([&] { return !view()->nodes.at(NodeId{before}).is_reachable; }));
  host(1).pause_log();
  world_.run_for(seconds(2));
  host(1).resume_daemon();
  EXPECT_TRUE(wait([&] { return runs(1) || runs(3); }));
  EXPECT_FALSE(runs(before));
}

// Q30.
TEST_F(ContainerNodeTest, WhereTheStorageCanShutANodeOutItDoesBeforeOthersWrite) {
  storage_.drives = {"shared"};
  storage_.failure = core::Error{core::Errc::unavailable, "it is busy"};
  start_all();
  const std::uint32_t before = deploy_writer();
  host(before).cut_power();
  const auto why = [&] {
    for (std::uint32_t i = 1; i <= 3; ++i) {
      if (i == before) continue;
      const auto status = host(i).daemon()->status();
      for (const auto& [run, handover] : status.handovers) {
        if (handover.why.find("it is busy") != std::string::npos) return true;
      }
    }
    return false;
  };
  EXPECT_TRUE(wait(why));
  world_.run_for(std::chrono::minutes(2));
  EXPECT_EQ(where(), 0u);
  storage_.failure.reset();
  EXPECT_TRUE(wait([&] { return where() != 0; }));
  EXPECT_TRUE(storage_.shut_out_of.contains({"shared", NodeId{before}}));
}

// Q30: it could not know whether the storage keeps the silent node out.
TEST_F(ContainerNodeTest, ALeaderWithoutTheFenceCommandOfOthersHandsNoWriterOver) {
  storage_.drives = {"shared"};
  founding_level_ = container::feature::kStorageFencing.level - 1;  // It cannot delegate the fence.
  make_host(1, true);
  start_all();
  const std::uint32_t before = deploy_writer();
  ASSERT_TRUE(wait([&] { return can_be_fenced(*view(), "shared"); }));
  ASSERT_EQ(leader(), 1u);
  host(before).cut_power();
  world_.run_for(std::chrono::minutes(2));
  EXPECT_EQ(where(), 0u);
  const auto status = host(1).daemon()->status();
  ASSERT_EQ(status.handovers.size(), 1u);
  EXPECT_NE(status.handovers.begin()->second.why.find("no fence_command"), std::string::npos);
  EXPECT_TRUE(storage_.shut_out_of.empty());
}

// Q13: it may have written to its volume before anybody heard that it runs.
TEST_F(ContainerNodeTest, AnInstanceMayHaveDataWhereNobodySawItRun) {
  start_all();
  container::ServiceSpec writer;
  writer.name = "writer";
  writer.image = "good";
  writer.mounts.emplace_back().source = "data";
  writer.mounts.back().target = "/data";
  container::StackSpec stack;
  stack.services["writer"] = writer;
  propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  const auto home = [&](std::uint32_t at) { return view(at)->instances.at(kWriter).node; };
  ASSERT_TRUE(wait([&] { return home(1) != NodeId{}; }));
  const auto before = static_cast<std::uint32_t>(raw(home(1)));
  ASSERT_TRUE(view()->instances.at(kWriter).seen.container.empty());
  host(before).cut_power();
  world_.run_for(std::chrono::minutes(1));
  EXPECT_EQ(where(), 0u);
  EXPECT_EQ(home(other_than(before)), NodeId{}) << "it waits";
  host(before).restore_power();
  EXPECT_TRUE(wait([&] { return where() == before; }));
}

// Q42.
TEST_F(ContainerNodeTest, OtherStorageBehindADrivesNameGetsNoWriter) {
  host(3).files().mounted["shared"].id = "another";
  start_all();
  const std::uint32_t before = deploy_writer();
  host(1).files().mounted.clear();
  host(before).cut_power();
  world_.run_for(std::chrono::minutes(2));
  EXPECT_EQ(where(), 0u);
  EXPECT_NE(host(1).daemon()->status().probes.at(NodeId{3}).problem.find("different storage"),
            std::string::npos);
}

// Q33. The three have their quorum and never meet whoever took the cluster over.
TEST_F(ContainerNodeTest, NobodyWritesToADriveThatALaterGenerationHasMarked) {
  start_all();
  deploy_writer();
  marks_["s"] = 2;
  EXPECT_TRUE(world_.run_until([&] { return where() == 0; }, std::chrono::seconds(10)));
  EXPECT_FALSE(wait([&] { return where() != 0; }));
}

// Q10.
TEST_F(ContainerNodeTest, ANodeWhoseEngineHangsSaysSoAndKeepsWhatRuns) {
  start_all();
  const std::uint32_t before = deploy_writer();
  host(before).machine().hang();
  EXPECT_TRUE(
      wait([&] { return !view(other_than(before))->nodes.at(NodeId{before}).facts.has_engine; }));
  EXPECT_TRUE(runs(before));
  EXPECT_TRUE(is_open(before));
  host(before).machine().resume();
  EXPECT_TRUE(wait([&] { return view()->nodes.at(NodeId{before}).facts.has_engine; }));
  EXPECT_TRUE(runs(before));
}

TEST_F(ContainerNodeTest, WhatAnEarlierClusterLeftGivesWayOnceItHasEnded) {
  start_all();
  ports::ContainerConfig left;
  left.name = "shop-writer-1";
  left.image = "good";
  left.labels[container::kClusterLabel] = core::text_of(core::ClusterIdentity{1, 1});
  std::vector<std::string> ids;
  for (const auto& one : hosts_) {
    SimEngine engine(world_, one->machine(), world_.executor(one->id()));
    ASSERT_TRUE(world_.run(one->id(), engine.pull("good", false)));
    ids.push_back(world_.run(one->id(), engine.create(left)).value_or(""));
  }
  container::ServiceSpec writer;
  writer.name = "writer";
  writer.image = "good";
  container::StackSpec stack;
  stack.services["writer"] = writer;
  propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  world_.run_for(seconds(10));
  EXPECT_EQ(where(), 0u) << "it may yet be started";
  for (std::uint32_t i = 1; i <= 3; ++i) {
    SimEngine engine(world_, host(i).machine(), world_.executor(NodeId{i}));
    ASSERT_TRUE(world_.run(NodeId{i}, engine.start(ids[i - 1])));
    host(i).machine().end(ids[i - 1], 0);
  }
  EXPECT_TRUE(wait([&] { return where() != 0; }));
}

TEST_F(ContainerNodeTest, AnyNodeTellsWhatAnInstanceWrote) {
  start_all();
  const std::uint32_t before = deploy_writer();
  ASSERT_TRUE(wait([&] { return view()->instances.at(kWriter).seen.container != ""; }));
  const std::uint32_t asked = other_than(before);
  drivers::LogTexts client(host(asked).daemon()->module_context(),
                           host(asked).daemon()->reconciler().exit_logs());
  drivers::LogTexts server(host(before).daemon()->module_context(),
                           host(before).daemon()->reconciler().exit_logs());
  const auto text = world_.run(NodeId{asked}, client.current(kWriter, 10, false));
  ASSERT_TRUE(text) << text.error().context;
  EXPECT_NE(text->find("started at"), std::string::npos);
}

}  // namespace
}  // namespace sim
