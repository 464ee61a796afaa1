#include <algorithm>

#include "tests/streams/sim/stream_node_world.h"

namespace sim {
namespace {

class RecoveryTest : public StreamNodeWorld {
 protected:
  RecoveryTest() {
    node.log_line = [this](const std::string& line) { lines.push_back(line); };
  }

  /// A record of `name` at `base`, as its writer would have left it that held it at `epoch`.
  core::Bytes record(const std::string& name, core::Offset base, core::Epoch epoch) {
    const std::string_view value = "stranger";
    std::string batch = stream::frame_batch({&value, 1}, timers.wall_now()).bytes;
    stream::set_place(batch, base, epoch);
    stream::WalBatchBuilder builder;
    builder.add({.stream = *view().names.find(name),
                 .epoch = epoch,
                 .base = base,
                 .end = base + 1,
                 .at_ms = timers.wall_now(),
                 .batch = core::Bytes(std::move(batch))});
    std::string payload;
    for (const core::Bytes& part : builder.finish().parts) payload += part.view();
    return core::Bytes(std::move(payload));
  }

  std::vector<std::string> lines;
};

// P03: whoever wrote it, the command log never gave the stream to them.
TEST_F(RecoveryTest, RecordsOfAnEpochThatNobodyHeldAreNotTakenIn) {
  for (const core::Epoch epoch : {core::Epoch{1}, core::Epoch{0}}) {
    const std::string name = "/" + std::to_string(raw(epoch));
    ASSERT_TRUE(create(name));
    ASSERT_TRUE(append(name, "one"));
    const core::Bytes next = record(name, 1, epoch);
    const core::Life life = node.life();
    node.crash();
    wals.forge(life, next);
    node.start();
    wait_until_up();
    EXPECT_EQ(text(name), epoch == core::Epoch{1} ? "one stranger" : "one");
  }
  EXPECT_TRUE(std::any_of(lines.begin(), lines.end(), [](const std::string& line) {
    return line.find("stream epoch 0, which the command log did not assign at that offset") !=
           std::string::npos;
  }));
}

TEST_F(RecoveryTest, RecordsOfAFutureEpochRefuseTheStart) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  const core::Bytes next = record("/a", 1, core::Epoch{2});
  const core::Life life = node.life();
  node.crash();
  wals.forge(life, next);
  node.start();
  EXPECT_FALSE(world.run_until([this] { return node.is_up(); }, seconds(1)));
  EXPECT_NE(node.last_error().find("stream /a at epoch 2, and the command log is at epoch 1"),
            std::string::npos)
      << node.last_error();
}

// Seed 30026 of the clusters: who wrote which record is forgotten once nobody may read it, and the
// write-ahead log has it still. The stream was called damaged, which holds up a whole takeover.
TEST_F(RecoveryTest, WhatIsLeftOfADeletedStreamWithAForkIsNoDamage) {
  node.options().engine.upload_interval = seconds(900);
  crash_and_restart();
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  stream::CreateRequest fork;
  fork.name = "/fork";
  fork.at_ms = timers.wall_now();
  fork.fork = stream::ForkRequest{.source = "/a", .offset = 0};
  ASSERT_TRUE(world.run(kClient, node.create(fork)));
  crash_and_restart();
  ASSERT_TRUE(append("/a", "two"));  // At a later epoch.
  ASSERT_TRUE(world.run(kClient, node.remove("/a")));
  crash_and_restart();
  EXPECT_EQ(node.engine()->context().stats.damaged_streams, 0u);
  const auto facts = world.run(kClient, node.facts("/a"));
  ASSERT_TRUE(facts);
  EXPECT_TRUE(facts->deleted);
}

}  // namespace
}  // namespace sim
