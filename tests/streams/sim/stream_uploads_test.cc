#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/log/entry.h"
#include "streams/model/object/data_object.h"
#include "streams/model/state/machine.h"
#include "tests/streams/sim/stream_node_world.h"

// What may become of a data object between its reservation and its commit.

namespace sim {
namespace {

class StreamUploadsTest : public StreamNodeWorld {
 protected:
  StreamUploadsTest() {
    node.log_line = [this](const std::string& line) { lines.push_back(line); };
  }

  std::optional<core::ObjectId> reserved() {
    for (const auto& [id, row] : view().objects) {
      if (row.state == stream::ObjectState::reserved) return id;
    }
    return std::nullopt;
  }
  bool is_all_stored() { return node.engine()->context().active.dirty().empty(); }

  std::vector<std::string> lines;
};

// Two releases in one cluster: "the commit of an upload was refused: not_found". The view had the
// reservation before the uploader heard of it, and the caretaker took it for one that nobody uses.
TEST_F(StreamUploadsTest, AReservationThatIsNotHeardOfYetIsNotGivenUp) {
  std::size_t given_up = 0;
  log.on_entry = [&](const ports::LogEntry& entry) {
    const auto command =
        cmdlog::decode_entry<stream::Command>(stream::Machine::kService, entry.payload);
    if (command && std::holds_alternative<stream::AbandonObjects>(*command)) ++given_up;
  };
  node.options().engine.sweep_interval = milliseconds(5);
  crash_and_restart();
  ASSERT_TRUE(create("/a"));
  LogFaults deaf;  // What was appended is seen in the log, by whoever reads it first.
  deaf.lost_answers = 100;
  deaf.least_latency = milliseconds(10);
  deaf.most_latency = milliseconds(100);
  node.set_log_faults(deaf);
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(append("/a", std::to_string(i)));
    ASSERT_TRUE(world.run_until([this] { return is_all_stored(); }, seconds(10)));
  }
  EXPECT_EQ(given_up, 0u);
}

TEST_F(StreamUploadsTest, WhatWasMeantForAnObjectThatIsGoneGoesIntoAnotherWithoutAWord) {
  ASSERT_TRUE(create("/a"));
  store.faults().least_latency = store.faults().most_latency = milliseconds(500);
  ASSERT_TRUE(append("/a", "one"));
  ASSERT_TRUE(world.run_until([this] { return reserved().has_value(); }, seconds(5)));
  const core::ObjectId first = *reserved();
  const stream::Command given_up = stream::AbandonObjects{node.life(), {first}};
  ASSERT_TRUE(world.run(kNode, node.proposer()->propose(given_up))->holds());
  ASSERT_TRUE(world.run_until([this] { return is_all_stored(); }, seconds(3)));
  const stream::StreamRow* row = view().find("/a");
  ASSERT_EQ(row->extents.size(), 1u);
  EXPECT_GT(row->extents.front().object, first);
  EXPECT_EQ(text("/a"), "one");
  EXPECT_EQ(node.engine()->context().stats.upload_failures, 0u);
  EXPECT_TRUE(lines.empty()) << lines.front();
}

TEST_F(StreamUploadsTest, AFailedDeletionOfAnObjectIsLoggedOnceAndRetried) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  ASSERT_TRUE(world.run_until([this] { return is_all_stored(); }, seconds(5)));
  ASSERT_TRUE(world.run(kClient, node.remove("/a")));
  // The next sweep would add this entry, and no object is deleted until it is archived.
  const stream::Command schedule = stream::ScheduleErasure{node.life(), timers.wall_now()};
  ASSERT_TRUE(world.run(kNode, node.proposer()->propose(schedule))->holds());
  ASSERT_TRUE(world.run(kNode, node.node()->archive().before_deleting()));
  store.faults().is_read_only = true;
  world.run_for(seconds(10));
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_TRUE(lines.front().starts_with("deleting a data object failed")) << lines.front();
  // The deletion made the WAL longer, and that length cannot be stored either.
  EXPECT_TRUE(lines.back().starts_with("updating the log archive failed")) << lines.back();
  store.faults().is_read_only = false;
  EXPECT_TRUE(world.run_until([this] { return view().objects.empty(); }, seconds(5)));
}

/// Of the same size as what is to be stored, and whole: of another cluster's stream, say.
TEST_F(StreamUploadsTest, WhatSomebodyElseHasUnderItsNameIsNotTakenForItsOwn) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(create("/b"));
  ASSERT_TRUE(append("/a", "one"));
  ASSERT_TRUE(world.run_until([this] { return is_all_stored(); }, seconds(5)));
  // After the first search for orphans, which stops at an object whose ID is not reserved yet.
  world.run_for(milliseconds(300));
  const core::ObjectId first = view().find("/a")->extents.front().object;
  const core::ObjectId next = view().next_object;
  const core::Bytes theirs = *store.find(name_of(*node.engine()->context().data_object(first)));
  const stream::DataObject taken{view().nodes.cluster.identity, node.life(), next};
  ASSERT_TRUE(world.run(kClient, store.put_if_absent(name_of(taken), {theirs})));
  ASSERT_TRUE(append("/b", "two"));
  ASSERT_TRUE(world.run_until([this] { return is_all_stored(); }, seconds(5)));
  EXPECT_EQ(text("/b"), "two");
  EXPECT_GT(view().find("/b")->extents.front().object, next);
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_NE(lines.front().find("another process is writing to the same location"),
            std::string::npos)
      << lines.front();
}

}  // namespace
}  // namespace sim
