#include <optional>
#include <set>
#include <vector>

#include "base/log/entry.h"
#include "streams/model/object/builder.h"
#include "streams/model/object/data_object.h"
#include "streams/model/state/machine.h"
#include "tests/streams/sim/stream_cluster_world.h"

// Work that one node does for all (docs/internals/stream-safety.md, "Background jobs"): by several
// at once, by one that is behind, and for one that died in the middle of an upload.

namespace sim {
namespace {

class ClusterJobsTest : public StreamClusterWorld {
 protected:
  ClusterJobsTest() {
    for (const core::NodeId id : {kFirst, kSecond, kThird}) {
      node(id).options().engine.compact_count = 4;
      node(id).options().engine.block_cache_bytes = 1;  // Reads go to the store.
      node(id).options().proposer.snapshot_entries = 50;
      node(id).options().proposer.kept_entries = 10;
    }
  }

  std::string data_name(core::NodeId witness, core::ObjectId id, core::Life life) {
    return name_of(stream::DataObject{view(witness).nodes.cluster.identity, life, id});
  }
  std::set<std::string> data_objects(core::NodeId witness) {
    const std::string prefix = stream::data_prefix(view(witness).nodes.cluster.identity);
    std::set<std::string> found;
    for (const std::string& name : store.names()) {
      if (name.starts_with(prefix)) found.insert(name);
    }
    return found;
  }
  /// The store has what the log refers to, and nothing else; nothing waits to be removed.
  bool is_tidy(core::NodeId witness) {
    std::set<std::string> wanted;
    for (const auto& [id, row] : view(witness).objects) {
      if (row.state != stream::ObjectState::committed) return false;
      wanted.insert(data_name(witness, id, row.life));
    }
    return wanted == data_objects(witness);
  }
  /// A reservation of that node's that is neither committed nor given up.
  std::optional<core::ObjectId> reserved(core::NodeId witness, core::NodeId by) {
    for (const auto& [id, row] : view(witness).objects) {
      if (row.life.node == by && row.state == stream::ObjectState::reserved) return id;
    }
    return std::nullopt;
  }
  /// Has the node die while its records are on their way into a data object; which one that was.
  core::ObjectId die_uploading(core::NodeId id, core::NodeId witness, const std::string& name) {
    cluster.find(id)->objects().faults().is_hung = true;
    EXPECT_TRUE(client(id).append(name, "last"));
    EXPECT_TRUE(world.run_until([&] { return reserved(witness, id).has_value(); }, seconds(10)));
    const core::ObjectId object = *reserved(witness, id);
    node(id).crash();
    cluster.find(id)->objects().faults().is_hung = false;
    return object;
  }
};

// P14: the lease saves work. Merges, removals and snapshots of all three meet all the time.
TEST_F(ClusterJobsTest, WhatOneNodeDoesForAllMayBeDoneByAllAtOnce) {
  std::set<core::NodeId> merging;
  std::set<core::NodeId> forgetting;
  log.on_entry = [&](const ports::LogEntry& entry) {
    const auto command =
        cmdlog::decode_entry<stream::Command>(stream::Machine::kService, entry.payload);
    ASSERT_TRUE(command);
    if (const auto* one = std::get_if<stream::CompactObjects>(&*command)) {
      merging.insert(one->life.node);
    }
    if (const auto* one = std::get_if<stream::ForgetObjects>(&*command)) {
      forgetting.insert(one->life.node);
    }
  };
  LeaseFaults split;
  split.is_given_to_all = true;
  for (const core::NodeId id : {kFirst, kSecond, kThird}) node(id).set_lease_faults(split);
  for (const core::NodeId id : {kFirst, kSecond, kThird}) start(id);
  store.faults().least_latency = milliseconds(20);  // So long that others begin the same.
  store.faults().most_latency = milliseconds(60);
  StreamClient anywhere(world, timers, cluster);
  ASSERT_TRUE(anywhere.create("/a"));
  std::string all;
  for (int i = 0; i < 40; ++i) {
    const std::string text = std::to_string(i);
    ASSERT_TRUE(anywhere.append("/a", text));
    all += (all.empty() ? "" : " ") + text;
    world.run_for(milliseconds(300));
    ASSERT_EQ(anywhere.text("/a"), all);
  }
  EXPECT_GT(merging.size(), 1u) << "nobody met";
  EXPECT_GT(forgetting.size(), 1u) << "nobody met";
  EXPECT_TRUE(world.run_until([&] { return is_tidy(kFirst); }, seconds(60)));
  EXPECT_EQ(anywhere.text("/a"), all);
}

// P14, P15: nobody else knows of the upload; the store carries the request out minutes later.
TEST_F(ClusterJobsTest, WhatArrivesInTheStoreForANodeThatDiedIsRemovedByAnother) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  start(kSecond);
  transfer("/a", kFirst, kSecond);
  const core::Life dead = node(kSecond).life();
  const core::ObjectId object = die_uploading(kSecond, kFirst, "/a");
  const auto is_forgotten = [&] { return view(kFirst).objects.find(object) == nullptr; };
  ASSERT_TRUE(world.run_until(is_forgotten, seconds(20))) << "its reservation was not given up";
  const std::string name = data_name(kFirst, object, dead);
  stream::ObjectBuilder builder({view(kFirst).nodes.cluster.identity, dead, object});
  const std::string_view value = "last";
  const core::Bytes batch(stream::frame_batch({&value, 1}, 0).bytes);
  ASSERT_TRUE(builder.add(*view(kFirst).names.find("/a"), core::Epoch{1}, {batch}, {}));
  ASSERT_TRUE(world.run(kClient, store.put_if_absent(name, builder.finish().parts)));
  EXPECT_TRUE(world.run_until([&] { return !store.find(name); }, seconds(20)));
  EXPECT_TRUE(world.run_until([&] { return is_tidy(kFirst); }, seconds(20)));
  EXPECT_EQ(client(kFirst).text("/a"), "last");
}

// P15: what its view lacks was stored by others since.
TEST_F(ClusterJobsTest, WhatAHolderThatIsBehindDoesNotKnowOfIsNoOrphan) {
  for (const core::NodeId id : {kFirst, kSecond}) {
    node(id).options().node_timeout = seconds(60);
    node(id).options().engine.orphan_interval = milliseconds(500);
    node(id).options().engine.compact_count = 1'000;
  }
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  start(kSecond);
  transfer("/a", kFirst, kSecond);
  LogFaults slow;  // What others say reaches it late.
  slow.least_latency = slow.most_latency = seconds(1);
  node(kFirst).set_log_faults(slow);
  const std::uint64_t lists = store.counters().lists;
  std::string all;
  std::size_t unknown = 0;  // Objects that came into the store before its view had them.
  for (int i = 0; i < 40; ++i) {
    const std::string text = std::to_string(i);
    ASSERT_TRUE(client(kSecond).append("/a", text));
    all += (all.empty() ? "" : " ") + text;
    world.run_for(milliseconds(500));
    if (view(kFirst).next_object < view(kSecond).next_object) ++unknown;
  }
  EXPECT_GT(store.counters().lists, lists + 2) << "nobody looked for orphans";
  EXPECT_GT(unknown, 20u) << "it was not behind";
  EXPECT_EQ(client(kSecond).text("/a"), all);
  node(kFirst).set_log_faults(LogFaults{});
  EXPECT_TRUE(world.run_until([&] { return is_tidy(kSecond); }, seconds(60)));
  EXPECT_EQ(client(kSecond).text("/a"), all);
}

}  // namespace
}  // namespace sim
