#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include "streams/engine/engine.h"
#include "streams/model/features.h"
#include "tests/streams/sim/stream_cluster_world.h"

// Appends to idle streams while the command log is unavailable.

namespace sim {
namespace {
namespace idle_streams_test {

class IdleStreamsTest : public StreamClusterWorld {
 protected:
  /// The first node has the streams "empty" and "written".
  void prepare() {
    start(kFirst);
    ASSERT_TRUE(client(kFirst).create("empty"));
    ASSERT_TRUE(client(kFirst).create("written"));
    ASSERT_TRUE(client(kFirst).append("written", "before"));
  }
  void stop_first() {
    node(kFirst).stop();
    ASSERT_TRUE(
        world.run_until([this] { return node(kFirst).state() == StreamNode::State::down; }));
  }

  /// The appends must also survive a crash during the outage.
  void expect_appends_in_outage(core::NodeId id) {
    node(id).set_log_faults({.is_cut = true});
    for (const char* name : {"empty", "written"}) EXPECT_TRUE(client(id).append(name, "during"));
    node(id).crash();
    node(id).set_log_faults({});
    start(id);
    EXPECT_EQ(client(id).text("empty"), "during");
    EXPECT_EQ(client(id).text("written"), "before during");
  }
};

TEST_F(IdleStreamsTest, AppendsNeedNoCommandLogAfterACreation) {
  prepare();
  expect_appends_in_outage(kFirst);
}

TEST_F(IdleStreamsTest, AppendsNeedNoCommandLogAfterACleanRestart) {
  prepare();
  stop_first();
  start(kFirst);
  expect_appends_in_outage(kFirst);
}

TEST_F(IdleStreamsTest, AppendsNeedNoCommandLogAfterACrashWithRecordsOnlyInTheWal) {
  node(kFirst).options().engine.upload_interval = seconds(600);
  prepare();
  ASSERT_EQ(view(kFirst).find("written")->end, 0u);
  node(kFirst).crash();
  start(kFirst);
  expect_appends_in_outage(kFirst);
}

TEST_F(IdleStreamsTest, ReadsOfReplayedRecordsNeedNoStore) {
  node(kFirst).options().engine.upload_interval = seconds(900);
  prepare();
  node(kFirst).crash();
  start(kFirst);
  ASSERT_EQ(view(kFirst).find("written")->end, 0U);
  store.faults().is_down = true;
  EXPECT_EQ(client(kFirst).text("written"), "before");
}

TEST_F(IdleStreamsTest, AppendsNeedNoCommandLogAfterATransfer) {
  prepare();
  start(kSecond);
  for (const char* name : {"empty", "written"}) transfer(name, kFirst, kSecond);
  expect_appends_in_outage(kSecond);
}

TEST_F(IdleStreamsTest, AppendsNeedNoCommandLogAfterATakeover) {
  prepare();
  start(kSecond);
  node(kFirst).crash();
  ASSERT_TRUE(world.run_until([this] { return owner(kSecond, "written") == kSecond; }));
  expect_appends_in_outage(kSecond);
}

TEST_F(IdleStreamsTest, AppendsNeedNoCommandLogAfterATransferWhoseTargetDied) {
  start(kFirst);
  for (const char* name : {"empty", "written"}) ASSERT_TRUE(client(kFirst).create(name));
  start(kSecond);
  ASSERT_TRUE(client(kFirst).append("written", "before"));
  store.faults().is_read_only = true;
  ASSERT_TRUE(world.run(kClient, node(kFirst).transfer("written", kSecond)));
  node(kSecond).crash();
  ASSERT_TRUE(world.run_until([this] { return view(kFirst).nodes.find(kSecond)->fenced; }));
  store.faults().is_read_only = false;
  ASSERT_TRUE(world.run_until([this] { return raw(view(kFirst).find("written")->epoch) == 2; }));
  expect_appends_in_outage(kFirst);
}

TEST_F(IdleStreamsTest, AppendsNeedTheCommandLogUntilTheUpgradeIsFinalized) {
  node(kFirst).options().newest_format = stream::feature::kRecordedLoss.level - 1;
  prepare();
  stop_first();
  node(kFirst).options().newest_format = stream::feature::kRecordedLoss.level;
  start(kFirst);
  node(kFirst).set_log_faults({.is_cut = true});
  const auto refused = client(kFirst).append("empty", "refused");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, testing::HasSubstr("admin finalize-upgrade"));
  node(kFirst).set_log_faults({});
  const stream::Command finalize =
      cluster::SetFormatLevel{node(kFirst).life(), stream::feature::kRecordedLoss.level};
  ASSERT_TRUE(world.run(kFirst, node(kFirst).proposer()->propose_until_known(finalize)));
  world.run_for(milliseconds(100));
  expect_appends_in_outage(kFirst);
}

// Seed 17 of CleanerSimTest.
TEST_F(IdleStreamsTest, AStoppingNodeDoesNotReopenAStreamThatItHasReleased) {
  prepare();
  drivers::Engine& engine = *node(kFirst).engine();
  std::vector<core::Result<void>> stopped;
  begin(kFirst, engine.stop(), stopped);
  ASSERT_TRUE(world.run_until([this] { return !view(kFirst).find("empty")->open; }));
  world.run_for(std::chrono::microseconds(1));  // The release returns to the engine.
  const auto producers = world.run(kFirst, engine.transactions().producers_of("empty"));
  ASSERT_TRUE(world.run_until([&stopped] { return !stopped.empty(); }));
  ASSERT_FALSE(producers);
  EXPECT_EQ(producers.error().code, core::Errc::unavailable);
  EXPECT_EQ(raw(view(kFirst).find("empty")->epoch), 1u);
}

TEST_F(IdleStreamsTest, ARestartOpensManyStreamsWithFewEntriesAndLoadsNone) {
  constexpr std::size_t kStreams = 5'000;
  start(kFirst);
  std::vector<std::string> names(kStreams);
  for (std::size_t i = 0; i < kStreams; ++i) names[i] = std::to_string(i);
  ASSERT_TRUE(
      world.run(kFirst, node(kFirst).engine()->admin().create_streams(std::move(names), {})));
  const core::Index before = view(kFirst).applied;
  stop_first();
  start(kFirst);
  EXPECT_EQ(view(kFirst).owned.at(node(kFirst).life()).open, kStreams);
  EXPECT_LT(raw(view(kFirst).applied) - raw(before), kStreams / 100);
  EXPECT_EQ(node(kFirst).engine()->context().active.size(), 0u);
}

}  // namespace idle_streams_test
}  // namespace
}  // namespace sim
