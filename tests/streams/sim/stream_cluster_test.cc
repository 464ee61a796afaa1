#include <gmock/gmock.h>

#include "base/log/entry.h"
#include "streams/engine/lifecycle/recovery.h"
#include "streams/engine/lifecycle/takeover.h"
#include "streams/model/object/data_object.h"
#include "streams/model/state/machine.h"
#include "tests/streams/sim/stream_cluster_world.h"

// Single claims about a cluster of stream nodes, each as a short story
// (docs/internals/requirements.md).

namespace sim {
namespace {

class StreamClusterTest : public StreamClusterWorld {
 protected:
  bool is_fenced(core::NodeId witness, core::NodeId id) {
    return view(witness).nodes.find(id)->fenced;
  }
  void wait_fenced(core::NodeId witness, core::NodeId id) {
    ASSERT_TRUE(world.run_until([&] { return is_fenced(witness, id); }, seconds(20)));
  }
  void wait_moved(core::NodeId witness, const std::string& name, core::NodeId from) {
    ASSERT_TRUE(world.run_until([&] { return owner(witness, name) != from; }, seconds(20)));
  }
  /// The write-ahead log objects of a node.
  std::vector<std::string> wal_objects(core::NodeId id) const {
    const std::string part = "/" + std::to_string(raw(id)) + "/";
    std::vector<std::string> found;
    for (const std::string& name : store.names()) {
      if (name.starts_with("wal/") && name.find(part) != std::string::npos) found.push_back(name);
    }
    return found;
  }
};

// P06: to the node nothing has happened; its clocks alone tell how long it was away.
TEST_F(StreamClusterTest, AMachineThatWasSuspendedReadsNothingThatIsOld) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(client(kFirst).append("/a", "one"));
  start(kSecond);
  world.pause(kFirst);
  wait_moved(kSecond, "/a", kFirst);
  ASSERT_TRUE(client(kSecond).append("/a", "two"));
  LogFaults away;  // What became of its streams it cannot hear.
  away.is_cut = true;
  node(kFirst).set_log_faults(away);
  world.resume(kFirst);
  EXPECT_FALSE(client(kFirst).read("/a"));
  EXPECT_EQ(client(kSecond).text("/a"), "one two");
}

// S02
TEST_F(StreamClusterTest, TheLeaseHolderLooksOnceInEachTick) {
  node(kFirst).options().failover_tick = seconds(20);
  start(kFirst);
  start(kSecond);
  node(kSecond).crash();
  world.run_for(seconds(15));
  EXPECT_FALSE(is_fenced(kFirst, kSecond)) << "it looks each 20 s";
  wait_fenced(kFirst, kSecond);

  node(kFirst).crash();
  node(kFirst).options().failover_tick = drivers::NodeOptions{}.failover_tick;
  start(kFirst);
  start(kSecond);
  node(kSecond).crash();
  world.run_for(options().node_timeout + options().heartbeat_interval * 2 + seconds(1));
  EXPECT_TRUE(is_fenced(kFirst, kSecond)) << "it looks once a second";
}

// S05: its clock is its own beats, which stood still as well. The others cannot have the lease, or
// they would fence it.
TEST_F(StreamClusterTest, AHolderThatStoodStillOrWasCutOffFencesNobody) {
  start(kFirst);
  LeaseFaults none;
  none.is_cut = true;
  for (const core::NodeId id : {kSecond, kThird}) {
    node(id).set_lease_faults(none);
    start(id);
  }
  world.pause(kFirst);
  world.run_for(seconds(30));
  world.resume(kFirst);
  world.run_for(seconds(5));
  ASSERT_TRUE(node(kFirst).node()->lease()->is_held());
  LogFaults away;
  away.is_cut = true;
  node(kFirst).set_log_faults(away);
  world.run_for(seconds(30));
  node(kFirst).set_log_faults(LogFaults{});
  world.run_for(seconds(5));
  for (const core::NodeId id : {kFirst, kSecond, kThird}) EXPECT_FALSE(is_fenced(kFirst, id));
  EXPECT_TRUE(node(kFirst).is_up());

  node(kThird).crash();  // It judges who is silent while it beats.
  wait_fenced(kFirst, kThird);
}

// P04
TEST_F(StreamClusterTest, ADamagedLogHoldsUpItsOwnNodesStreamsAlone) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/first"));
  for (const core::NodeId id : {kFirst, kSecond})
    node(id).options().engine.upload_interval = seconds(900);
  start(kSecond);
  start(kThird);
  ASSERT_TRUE(client(kFirst).create("/second"));
  transfer("/second", owner(kFirst, "/second"), kSecond);
  ASSERT_TRUE(client(kSecond).append("/second", "kept"));
  const std::vector<std::string> before = wal_objects(kSecond);
  ASSERT_FALSE(before.empty());
  store.flip(before.back(), store.find(before.back())->size() - 1);
  node(kFirst).crash();
  node(kSecond).crash();
  wait_moved(kThird, "/first", kFirst);
  EXPECT_TRUE(client(kThird).append("/first", "goes on"));
  world.run_for(seconds(30));
  EXPECT_EQ(owner(kThird, "/second"), kSecond);
  EXPECT_TRUE(said("node 2 at epoch 1 is not recovered yet: "));
  EXPECT_FALSE(client(kThird).read("/second"));

  store.flip(before.back(), store.find(before.back())->size() - 1);  // Brought back.
  wait_moved(kThird, "/second", kSecond);
  EXPECT_EQ(client(kThird).text("/second"), "kept");
}

// P02: the node lets go of nothing while the command log counts on a log of its earlier life. What
// was to move was nobody's to answer for, until an operator came.
TEST_F(StreamClusterTest, WhatCannotMoveForADamagedLogStaysInUse) {
  node(kFirst).options().engine.upload_interval = seconds(900);
  start(kFirst);
  for (const char* name : {"/whole", "/torn"}) {
    ASSERT_TRUE(client(kFirst).create(name));
    ASSERT_TRUE(client(kFirst).append(name, name + std::string("one")));
  }
  node(kFirst).crash();
  for (const std::string& object : wal_objects(kFirst)) {
    const std::size_t value = store.find(object)->view().find("/tornone");
    if (value != std::string_view::npos) store.flip(object, value);
  }
  start(kFirst);
  ASSERT_FALSE(client(kFirst).read("/torn"));
  start(kSecond);
  std::size_t releases = 0;
  log.on_entry = [&](const ports::LogEntry& entry) {
    const auto command =
        cmdlog::decode_entry<stream::Command>(stream::Machine::kService, entry.payload);
    releases += command && std::holds_alternative<stream::ReleaseStreams>(*command) ? 1 : 0;
  };
  for (const char* name : {"/whole", "/torn"}) {
    const auto asked = world.run(kClient, node(kFirst).transfer(name, kSecond));
    ASSERT_TRUE(asked && *asked);
  }
  EXPECT_TRUE(world.run_until([&] { return view(kFirst).transfers.size() == 0; }, seconds(20)));
  world.run_for(seconds(5));
  EXPECT_EQ(releases, 0u) << "what is refused each time only fills the log";
  EXPECT_TRUE(said("this node lets go of none"));
  EXPECT_TRUE(client(kFirst).append("/whole", "two"));
  EXPECT_EQ(client(kFirst).text("/whole"), "/wholeone two");
}

// The holder of the lease alone takes over: if it does not reach the dead node's logs, say because
// they are in a place that is not mounted there, nobody would ever have its streams.
TEST_F(StreamClusterTest, AHolderWhoseTakeoverComesNoFurtherLeavesItToAnother) {
  node(kThird).options().engine.upload_interval = seconds(900);
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  start(kThird);
  transfer("/a", kFirst, kThird);
  ASSERT_TRUE(client(kThird).append("/a", "one"));
  start(kSecond);
  ASSERT_TRUE(node(kFirst).node()->lease()->is_held());
  cluster.find(kFirst)->wal_objects().faults().out_of_reach = "/3/";
  node(kThird).crash();
  wait_moved(kSecond, "/a", kThird);
  EXPECT_TRUE(said("node 1: takeover is stuck on this node"));
  const core::NodeId next = owner(kSecond, "/a");
  ASSERT_TRUE(world.run_until([&] { return owner(next, "/a") == next; }, seconds(10)));
  EXPECT_EQ(client(next).text("/a"), "one");
}

// Its heartbeats keep the others from taking over what it will never recover.
TEST_F(StreamClusterTest, ANodeWhoseLogsHangDuringItsStartGivesItsStreamsUp) {
  node(kFirst).options().engine.upload_interval = seconds(900);
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(client(kFirst).append("/a", "one"));
  node(kSecond).options().node_timeout = seconds(900);  // It does not call the first one dead.
  start(kSecond);
  node(kFirst).crash();
  node(kFirst).restart_pause = seconds(900);
  log.on_entry = [&](const ports::LogEntry& entry) {
    const auto command =
        cmdlog::decode_entry<stream::Command>(stream::Machine::kService, entry.payload);
    if (command && std::holds_alternative<cluster::RegisterNode>(*command)) {
      cluster.find(kFirst)->wal_objects().faults().is_hung = true;
    }
  };
  node(kFirst).start();
  // Long before the second one would call it dead.
  ASSERT_TRUE(world.run_until([&] { return owner(kSecond, "/a") == kSecond; }, seconds(600)));
  EXPECT_TRUE(is_fenced(kSecond, kFirst));
  EXPECT_EQ(client(kSecond).text("/a"), "one");
}

// P05
TEST_F(StreamClusterTest, ManyStreamsMoveInCommandsOfBoundedSize) {
  std::vector<std::size_t> placed;
  std::vector<std::size_t> released;
  log.on_entry = [&](const ports::LogEntry& entry) {
    const auto command =
        cmdlog::decode_entry<stream::Command>(stream::Machine::kService, entry.payload);
    ASSERT_TRUE(command);
    if (const auto* one = std::get_if<stream::PlaceStreams>(&*command)) {
      placed.push_back(one->streams.size());
    }
    if (const auto* one = std::get_if<stream::ReleaseStreams>(&*command)) {
      released.push_back(one->streams.size());
    }
  };
  start(kFirst);
  constexpr std::size_t kStreams = 1'100;
  for (std::size_t i = 0; i < kStreams; ++i) {
    const std::string name = "/s" + std::to_string(i);
    ASSERT_TRUE(client(kFirst).create(name));
    ASSERT_TRUE(client(kFirst).append(name, "x"));
  }
  start(kSecond);
  node(kFirst).crash();
  ASSERT_TRUE(world.run_until(
      [&] { return view(kSecond).owned.size() == 1 && owner(kSecond, "/s0") == kSecond; },
      seconds(60)));
  EXPECT_EQ(released, (std::vector<std::size_t>{1'000, 100}));
  EXPECT_EQ(placed, (std::vector<std::size_t>{1'000, 100}));
}

// P07: to know that there is no such stream a node reads the log to its end, which moves on.
TEST_F(StreamClusterTest, WhatIsNotThereIsSaidToBeMissingHoweverMuchOthersWrite) {
  for (const core::NodeId id : {kFirst, kSecond}) node(id).options().node_timeout = seconds(60);
  start(kFirst);
  start(kSecond);
  LogFaults slow;  // While it reads once, others write more than once.
  slow.least_latency = slow.most_latency = seconds(1);
  node(kFirst).set_log_faults(slow);
  world.run_for(seconds(3));
  const core::Time asked = world.now();
  const auto reply = client(kFirst).read("/none");
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->status, stream::ReadStatus::not_found);
  EXPECT_LT(world.now() - asked, seconds(5));
}

// P09: a log that was restored from an old copy knows less than the store.
TEST_F(StreamClusterTest, AnObjectOfALifeThatTheLogDoesNotKnowIsNeverDeleted) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(client(kFirst).append("/a", "x"));
  world.run_for(seconds(1));
  const core::ClusterIdentity cluster_id = view(kFirst).nodes.cluster.identity;
  const auto put = [&](core::Life life) {
    const std::string name = name_of(stream::DataObject{cluster_id, life, core::ObjectId{0}});
    std::vector<core::Bytes> content{core::Bytes(std::string("records"))};
    EXPECT_TRUE(world.run(kClient, store.put_if_absent(name, std::move(content))));
    return name;
  };
  for (const core::Life life :
       {core::Life{kFirst, core::Epoch{1'000}}, core::Life{core::NodeId{9}, core::Epoch{1}}}) {
    const std::string name = put(life);
    world.run_for(seconds(20));
    EXPECT_TRUE(store.find(name));
    EXPECT_FALSE(node(kFirst).is_up());
    EXPECT_THAT(node(kFirst).last_error(), testing::HasSubstr("is older than object " + name));
    store.erase(name);
    ASSERT_TRUE(world.run_until([&] { return node(kFirst).is_up(); }, seconds(20)));
  }
}

// P12
TEST_F(StreamClusterTest, ATakeoverKeepsNoMoreInMemoryThanItsCacheTakes) {
  constexpr std::size_t kCache = 10'000;
  node(kFirst).options().engine.upload_interval = seconds(900);
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(client(kFirst).append("/a", std::string(1'000, 'x')));
  }
  node(kSecond).options().failover_tick = seconds(900);  // The test takes over itself.
  start(kSecond);
  const core::Life dead = node(kFirst).life();
  node(kFirst).crash();
  drivers::EngineContext& own = node(kSecond).engine()->context();
  own.options.log_cache_bytes = kCache;
  drivers::Takeover takeover(*node(kSecond).engine(), own.ports, dead);
  drivers::Recovery recovery(takeover.context());
  ASSERT_TRUE(world.run(kSecond, recovery.run()));
  EXPECT_GT(takeover.context().active.dirty_bytes(), 5 * kCache);
  EXPECT_LE(takeover.context().active.cached_bytes(), kCache);
}

// P17: its own bucket, or a directory that is not the shared one.
TEST_F(StreamClusterTest, ANodeThatSeesAnotherStoreThanTheOthersIsRefused) {
  start(kFirst);
  SimStore own(world);
  std::unique_ptr<ports::WalStore> wals = make_chains(own, timers, core::Random(1));
  StreamNode stranger(
      {world, log, own, [&]() -> ports::WalStore& { return *wals; }, timers, &lease}, kSecond,
      options());
  stranger.restart_pause = seconds(900);
  stranger.start();
  ASSERT_TRUE(world.run_until([&] { return !stranger.last_error().empty(); }, seconds(20)));
  EXPECT_NE(stranger.last_error().find("not the store of cluster"), std::string::npos)
      << stranger.last_error();
  EXPECT_EQ(view(kFirst).nodes.find(kSecond), nullptr) << "it never registered";
}

// P17: what one start alone finds in order.
TEST_F(StreamClusterTest, AStoreInWhichNodesOverwriteOrMissEachOthersObjectsIsRefused) {
  start(kFirst);
  const auto refusal = [&] {
    node(kSecond).restart_pause = seconds(900);
    node(kSecond).start();
    EXPECT_TRUE(world.run_until([&] { return node(kSecond).state() == StreamNode::State::down; },
                                seconds(20)));
    node(kSecond).crash();
    return node(kSecond).last_error();
  };
  store.faults().ignores_if_absent = true;
  EXPECT_THAT(refusal(), testing::HasSubstr("Two nodes could own the same stream"));
  store.faults().ignores_if_absent = false;
  store.faults().list_lag = std::chrono::hours(1);
  EXPECT_THAT(refusal(), testing::HasSubstr("Nodes would not see each other's"));
  store.faults().list_lag = core::Time(0);
  start(kSecond);  // And what was overwritten is as it was.
}

// P15: a node that is behind still reads what others have merged meanwhile.
TEST_F(StreamClusterTest, AMergedObjectStaysUntilEveryNodeHasHeardOfIt) {
  for (const core::NodeId id : {kFirst, kSecond}) {
    node(id).options().engine.compact_count = 4;
    node(id).options().engine.block_cache_bytes = 1;
    node(id).options().node_timeout = seconds(60);
  }
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  start(kSecond);
  transfer("/a", kFirst, kSecond);
  std::string all;
  const auto upload_one = [&](const std::string& text) {
    ASSERT_TRUE(client(kSecond).append("/a", text));
    all += (all.empty() ? "" : " ") + text;
    ASSERT_TRUE(world.run_until(
        [&] { return node(kSecond).engine()->context().active.dirty().empty(); }, seconds(10)));
  };
  for (const char* text : {"one", "two", "three"}) upload_one(text);
  const auto extents = [&](core::NodeId id) {
    return view(id).find(*view(id).names.find("/a"))->extents.size();
  };
  LogFaults slow;  // What others say reaches it late.
  slow.least_latency = slow.most_latency = seconds(5);
  upload_one("four");
  node(kSecond).set_log_faults(slow);
  ASSERT_TRUE(world.run_until([&] { return extents(kFirst) == 1; }, seconds(20)));
  ASSERT_GT(extents(kSecond), 1u) << "it has heard of the merge already";
  world.run_for(seconds(1));
  EXPECT_EQ(client(kSecond).text("/a"), all);
  node(kSecond).set_log_faults(LogFaults{});
  const auto is_tidy = [&] {
    return view(kFirst).objects.size() == 1 && view(kSecond).objects.size() == 1;
  };
  EXPECT_TRUE(world.run_until(is_tidy, seconds(60)));
  EXPECT_EQ(client(kSecond).text("/a"), all);
}

// S40: the lease saves work, and decides nothing.
TEST_F(StreamClusterTest, TwoHoldersOfTheLeaseDoTheSameOnce) {
  LeaseFaults split;
  split.is_given_to_all = true;
  for (const core::NodeId id : {kFirst, kSecond, kThird}) node(id).set_lease_faults(split);
  start(kFirst);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(client(kFirst).create("/s" + std::to_string(i)));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(client(kFirst).append("/s" + std::to_string(i), "one"));
  start(kSecond);
  start(kThird);
  world.run_for(seconds(1));
  ASSERT_TRUE(node(kSecond).node()->lease()->is_held() && node(kThird).node()->lease()->is_held());
  node(kFirst).crash();
  StreamClient anywhere(world, timers, cluster);
  for (int i = 0; i < 10; ++i) {
    const std::string name = "/s" + std::to_string(i);
    wait_moved(kSecond, name, kFirst);
    ASSERT_TRUE(world.run_until([&] { return owner(kThird, name) == owner(kSecond, name); }));
    EXPECT_TRUE(client(owner(kSecond, name)).append(name, "two"));
    EXPECT_EQ(client(owner(kSecond, name)).text(name), "one two");
  }
  EXPECT_TRUE(node(kSecond).is_up() && node(kThird).is_up());
}

TEST_F(StreamClusterTest, AWalThatIsRegisteredAgainAfterACleanShutdownIsNoRollback) {
  start(kFirst);
  node(kSecond).start();
  const auto nodes = [&]() -> const cluster::Nodes& { return view(kFirst).nodes; };
  ASSERT_TRUE(world.run_until([&] { return nodes().find(kSecond) != nullptr; }, seconds(1)));
  node(kSecond).set_log_faults({.late_requests = 100, .late_by = milliseconds(800)});
  world.run_for(milliseconds(100));
  node(kSecond).set_log_faults({});
  ASSERT_TRUE(world.run_until([&] { return node(kSecond).is_up(); }, seconds(1)));
  const core::Life life = node(kSecond).life();
  const auto has_wal = [&] { return nodes().find(life) != nullptr; };
  ASSERT_TRUE(world.run_until(has_wal, seconds(1)));

  node(kSecond).stop();
  const auto has_released = [&] {
    return node(kSecond).proposer() != nullptr && view(kSecond).nodes.find(life) == nullptr;
  };
  ASSERT_TRUE(world.run_until(has_released, seconds(1)));
  node(kSecond).set_log_faults({.is_cut = true});  // It cannot record the end of its life.
  ASSERT_TRUE(world.run_until([&] { return !has_wal(); }, seconds(1)));
  ASSERT_TRUE(world.run_until(has_wal, seconds(1))) << "no delayed OpenWal arrived";

  start(kThird);
  EXPECT_EQ(node(kThird).last_error(), "");
  EXPECT_TRUE(world.run_until([&] { return !has_wal(); }, seconds(10))) << "no takeover";
  EXPECT_EQ(node(kFirst).last_error(), "");
}

}  // namespace
}  // namespace sim
