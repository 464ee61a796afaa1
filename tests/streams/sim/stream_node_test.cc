#include "tests/streams/sim/stream_node_world.h"

// Each of these was found by a random run of engine_sim_test.cc; here it is told as a story.

namespace sim {
namespace {

using StreamNodeTest = StreamNodeWorld;

TEST_F(StreamNodeTest, WhatWasAppendedIsThereAfterACrashAndAfterACleanStop) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  crash_and_restart();
  ASSERT_TRUE(append("/a", "two"));
  EXPECT_EQ(text("/a"), "one two");
  ASSERT_TRUE(stop());
  node.start();
  wait_until_up();
  EXPECT_EQ(node.engine()->context().stats.replayed_records, 0u);
  EXPECT_EQ(text("/a"), "one two");
  EXPECT_EQ(stream::broken_invariant(view()), "");
}

/// An upload while an append is under way must not store that append's producer as having done it.
TEST_F(StreamNodeTest, AnAppendThatACrashTookIsNotADuplicateWhenItIsSentAgain) {
  ASSERT_TRUE(create("/a"));
  world.run_for(seconds(2));  // The trim after the creation must not meet the slow WAL.
  ASSERT_TRUE(append(request("/a", "one", stream::ProducerClaim{"p", 0, 0})));
  const WalFaults quick = wals.faults();
  wals.faults().least_latency = wals.faults().most_latency = seconds(20);
  wals.faults().lost_on_crash = 100;
  const auto second = request("/a", "two", stream::ProducerClaim{"p", 0, 1});
  std::optional<core::Errc> failure;
  world.spawn(kClient, send(node, second, failure));
  ASSERT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(15)));
  node.crash();
  wals.faults() = quick;
  node.start();
  wait_until_up();
  const auto again = append(second);
  ASSERT_TRUE(again);
  EXPECT_EQ(again->status, AppendStatus::appended);
  EXPECT_EQ(text("/a"), "one two");
}

TEST_F(StreamNodeTest, WhatACreationBringsAlongComesBeforeWhatOthersAppend) {
  stream::CreateRequest creation;
  creation.name = "/a";
  creation.config.content_type = "text/plain";
  const std::string_view value = "first";
  creation.content = stream::frame_batch({&value, 1}, 0);
  // The creator hears of its stream late, the log's answer being lost.
  LogFaults deaf;
  deaf.lost_answers = 100;
  node.set_log_faults(deaf);
  world.spawn(kClient, [](StreamNode& on, stream::CreateRequest what) -> ports::Task<void> {
    (void)co_await on.create(what);
  }(node, creation));
  ASSERT_TRUE(world.run_until([this] { return view().find(std::string_view("/a")) != nullptr; },
                              seconds(5)));
  node.set_log_faults(LogFaults{});
  EXPECT_TRUE(append("/a", "second"));
  EXPECT_EQ(text("/a"), "first second");
}

/// Both streams are in the log alone when it changes under the running node.
TEST_F(StreamNodeTest, WhatTheLogCannotGiveBackCostsItsStreamAloneAndTheNodeStops) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(create("/b"));
  store.faults().is_down = true;
  ASSERT_TRUE(append("/a", "good"));
  ASSERT_TRUE(append("/a", "bad"));
  ASSERT_TRUE(append("/b", "fine"));
  crash_and_restart();
  const core::Life before{kNode, core::Epoch{1}};
  // Each creation has a record of its own.
  wals.flip(before, 3, 80);  // In the batch, between the two tables.
  EXPECT_EQ(text("/a"), "good");
  EXPECT_EQ(error_at("/a", 1), core::Errc::corrupt);

  store.faults().is_down = false;
  ASSERT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(60)));
  EXPECT_EQ(text("/a"), "good");
  EXPECT_EQ(error_at("/a", 1), core::Errc::corrupt);
  EXPECT_FALSE(append("/a", "more"));
  const auto trimmed = world.run(kClient, node.trim("/a", 2));
  EXPECT_EQ(trimmed.error().code, core::Errc::corrupt) << "it waits for what cannot be stored";
  EXPECT_TRUE(append("/b", "more"));
  EXPECT_TRUE(stop());
  EXPECT_GT(wals.count(before), 0u) << "the damaged record is the only trace of what it held";

  node.start();
  wait_until_up();
  EXPECT_EQ(text("/b"), "fine more");
  EXPECT_EQ(text("/a"), "good");
  EXPECT_EQ(error_at("/a", 1), core::Errc::corrupt);
}

TEST_F(StreamNodeTest, AppendsAreRefusedWhileTooMuchWaitsForTheStoreAndGoOnAfterwards) {
  node.crash();
  node.options().engine.backlog_bytes = 4096;
  node.start();
  wait_until_up();
  ASSERT_TRUE(create("/a"));
  store.faults().is_down = true;
  core::Result<stream::AppendReply> last;
  int taken = 0;
  while ((last = append("/a", std::string(100, 'x')))) ++taken;
  EXPECT_EQ(last.error().code, core::Errc::unavailable);
  EXPECT_NE(last.error().context.find("--backlog-bytes"), std::string::npos);
  EXPECT_GE(taken, 9);  // 4096 bytes, each append counted with what is remembered of it.
  EXPECT_LE(taken, 11);
  EXPECT_EQ(read("/a")->next, static_cast<core::Offset>(taken));  // Reads go on.
  EXPECT_FALSE(append("/a", "x"));
  EXPECT_TRUE(close("/a").error().code == core::Errc::unavailable);

  store.faults().is_down = false;
  ASSERT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(60)));
  EXPECT_EQ(node.engine()->context().active.backlog(), 0u);
  EXPECT_TRUE(append("/a", "x"));
}

// P19
TEST_F(StreamNodeTest, AnUploadBeginsWhenTheLogHasManyRecordsHoweverSmallTheyAre) {
  node.crash();
  node.options().engine.upload_interval = std::chrono::hours(1);
  node.options().engine.upload_records = 20;
  node.start();
  wait_until_up();
  ASSERT_TRUE(create("/a"));
  // The creation is the first record.
  for (int i = 0; i < 18; ++i) ASSERT_TRUE(append("/a", "x"));
  world.run_for(seconds(10));
  EXPECT_FALSE(node.engine()->context().active.dirty().empty());
  ASSERT_TRUE(append("/a", "x"));
  EXPECT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(10)));
}

// P20
TEST_F(StreamNodeTest, AnAppendIsNotKeptWaitingForAHungLogAndSoIsItsRepeat) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  wals.faults().least_latency = wals.faults().most_latency = seconds(200);
  const auto late = append("/a", "two");
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, core::Errc::unknown) << late.error().context;
  wals.faults() = {};
  ASSERT_TRUE(world.run_until([this] { return read("/a")->next == 2; }, seconds(300)));
}

TEST_F(StreamNodeTest, ANodeThatFindsNoSpaceStartsReadsDeletesAndGoesOnOnceThereIsSome) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  ASSERT_TRUE(create("/b"));
  wals.faults().is_full = store.faults().is_full = true;
  LogFaults full;
  full.is_full = true;
  node.set_log_faults(full);
  crash_and_restart();
  EXPECT_EQ(text("/a"), "one");
  EXPECT_EQ(append("/a", "two").error().code, core::Errc::full);
  EXPECT_EQ(create("/c").error().code, core::Errc::full);
  const auto removed = world.run(kClient, node.remove("/b"));
  ASSERT_TRUE(removed) << removed.error().context;
  EXPECT_EQ(*removed, drivers::DeleteStatus::done);
  crash_and_restart();  // As often as it likes.
  EXPECT_EQ(text("/a"), "one");
  EXPECT_EQ(text("/b"), "status 1");

  wals.faults().is_full = store.faults().is_full = false;
  node.set_log_faults(LogFaults{});
  ASSERT_TRUE(world.run_until(
      [this] { return node.engine()->status().wal().flush_times != nullptr; }, seconds(10)));
  EXPECT_TRUE(append("/a", "two"));
  EXPECT_EQ(text("/a"), "one two");
  EXPECT_TRUE(stop());
}

TEST_F(StreamNodeTest, ANodeThatNeverFoundSpaceStops) {
  wals.faults().is_full = true;
  crash_and_restart();
  EXPECT_TRUE(create("/a"));
  EXPECT_TRUE(stop());
}

TEST_F(StreamNodeTest, ACommitThatNobodyHeardOfIsNotTriedForEver) {
  ASSERT_TRUE(create("/a"));
  store.faults().is_down = true;  // No upload gets through...
  ASSERT_TRUE(append("/a", "one"));
  const stream::Command reserve = stream::ReserveObjects{node.life(), 1, 0};
  const core::ObjectId object{world.run(kNode, node.proposer()->propose(reserve))->value};
  const stream::StreamRow* row = view().find("/a");
  const stream::Extent extent{.object = object, .base = 0, .end = 1, .position = 56, .bytes = 70};
  const stream::StreamCommit part{*view().names.find("/a"), row->epoch, extent, std::nullopt};
  const stream::Command commit = stream::CommitObject{node.life(), object, 200, {part}};
  ASSERT_TRUE(world.run(kNode, node.proposer()->propose(commit))->holds());  // ...that it knows of.
  store.faults().is_down = false;
  ASSERT_TRUE(append("/a", "two"));
  EXPECT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(30)));
  EXPECT_EQ(view().find("/a")->end, 2u);
}

TEST_F(StreamNodeTest, ARepeatedCreationIsNotJudgedByABodyThatNobodyNeeds) {
  stream::CreateRequest request;
  request.name = "/a";
  request.config.content_type = "text/plain";
  request.at_ms = timers.wall_now();
  request.invalid_body = "no JSON";
  EXPECT_EQ(world.run(kClient, node.create(request))->status, stream::CreateStatus::invalid_body);
  EXPECT_EQ(text("/a"), "status 1");
  ASSERT_TRUE(create("/a"));
  EXPECT_EQ(world.run(kClient, node.create(request))->status, stream::CreateStatus::existed);
}

TEST_F(StreamNodeTest, AForkFromTheStartBeginsWhereTheSourceDoes) {
  ASSERT_TRUE(create("/a"));
  for (const char* one : {"one", "two", "three"}) ASSERT_TRUE(append("/a", one));
  ASSERT_TRUE(world.run(kClient, node.trim("/a", 1)));
  stream::CreateRequest fork;
  fork.name = "/fork";
  fork.at_ms = timers.wall_now();
  fork.fork = stream::ForkRequest{.source = "/a", .offset = 0, .from_start = true};
  const auto made = world.run(kClient, node.create(fork));
  ASSERT_TRUE(made);
  EXPECT_EQ(made->status, stream::CreateStatus::created);
  EXPECT_EQ(made->next_offset, 1u);
  ASSERT_TRUE(world.run(kClient, node.trim("/a", 2)));
  EXPECT_EQ(world.run(kClient, node.create(fork))->status, stream::CreateStatus::existed);
}

TEST_F(StreamNodeTest, AStreamDoesNotGetMoreExtentsTheOlderItIs) {
  node.crash();
  node.options().engine.small_object_bytes = 0;  // No object is small: only streams are looked at.
  node.options().engine.upload_interval = milliseconds(1);
  node.start();
  wait_until_up();
  ASSERT_TRUE(create("/a"));
  std::string all;
  for (int i = 0; i < 150; ++i) {
    ASSERT_TRUE(append("/a", std::to_string(i)));
    all += (i == 0 ? "" : " ") + std::to_string(i);
    world.run_for(milliseconds(50));
  }
  ASSERT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(10)));
  world.run_for(seconds(2));
  EXPECT_LT(view().find("/a")->extents.size(), 40u);
  EXPECT_GE(node.engine()->context().stats.compactions, 3u);
  EXPECT_EQ(text("/a"), all);
  EXPECT_EQ(stream::broken_invariant(view()), "");
  // What was in many objects is gone from the store as well.
  world.run_for(seconds(10));
  const auto is_data = [](const std::string& name) { return name.starts_with("data/"); };
  EXPECT_LT(std::ranges::count_if(store.names(), is_data), 50);
}

TEST_F(StreamNodeTest, StreamsThatDoNotFitIntoOneObjectAreMergedOneAfterTheOther) {
  node.options().engine.small_object_bytes = 0;
  node.options().engine.object_bytes = 50'000;
  node.options().engine.upload_interval = milliseconds(1);
  node.options().engine.sweep_interval = seconds(60);
  crash_and_restart();
  for (const char* name : {"/a", "/b"}) {
    ASSERT_TRUE(create(name));
    for (int i = 0; i < 35; ++i) {
      ASSERT_TRUE(append(name, std::string(1'000, 'x')));
      world.run_for(milliseconds(200));
    }
  }
  world.run_for(seconds(300));
  for (const char* name : {"/a", "/b"}) EXPECT_EQ(view().find(name)->extents.size(), 1u);
  for (const auto& [id, object] : view().objects) EXPECT_LE(object.bytes, 50'000u);
}

// SIM_SEED=101: the log of a later life was removed, because the stream took nothing from it.
TEST_F(StreamNodeTest, WhatFollowsDamageInTheLogsIsKeptUntilItIsMended) {
  ASSERT_TRUE(create("/a"));
  store.faults().is_down = true;  // Nothing is stored as objects.
  ASSERT_TRUE(append("/a", "one"));
  const core::Life first = node.life();
  crash_and_restart();
  ASSERT_TRUE(append("/a", "two"));
  node.crash();
  wals.flip(first, 1, 100);
  node.start();
  wait_until_up();
  EXPECT_EQ(error_at("/a", 0), core::Errc::corrupt);
  store.faults().is_down = false;
  world.run_for(seconds(5));  // Whatever is not needed goes now.
  wals.flip(first, 1, 100);
  crash_and_restart();
  EXPECT_EQ(text("/a"), "one two");
}

TEST_F(StreamNodeTest, AStopEndsAlthoughTheLastFlushFailed) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  wals.faults().is_full = true;
  std::optional<core::Errc> failure;
  world.spawn(kClient, send(node, request("/a", "lost"), failure));
  world.run_for(core::Time(20));  // It is under way.
  EXPECT_TRUE(stop());
  EXPECT_EQ(failure, core::Errc::full);
}

TEST_F(StreamNodeTest, AStopOfALifeThatIsOverLeavesItsLogToTheNextStart) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  ASSERT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(60)));
  const core::Life life = node.life();
  auto stopping = node.node()->stop_engine();
  const stream::Command fence = cluster::FenceSelf{life};
  ASSERT_TRUE(world.run(kNode, node.proposer()->propose(fence)));
  const auto stopped = world.run(kNode, std::move(stopping));
  ASSERT_FALSE(stopped);
  EXPECT_EQ(stopped.error().code, core::Errc::fenced);
  EXPECT_NE(view().nodes.find(life), nullptr);
  crash_and_restart();
  EXPECT_EQ(text("/a"), "one");
  EXPECT_EQ(view().nodes.find(life), nullptr);
}

/// Seed 69: nothing else came, and the record stayed.
TEST_F(StreamNodeTest, WhatWasAppendedToAStreamThatGoesMeanwhileDoesNotStayInTheLog) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  wals.faults().least_latency = wals.faults().most_latency = milliseconds(500);
  std::optional<core::Errc> failure;
  world.spawn(kClient, send(node, request("/a", "two"), failure));
  world.run_for(milliseconds(100));
  const auto removed = world.run(kClient, node.remove("/a"));
  ASSERT_TRUE(removed) << removed.error().context;
  world.run_for(seconds(5));
  EXPECT_EQ(wals.count(node.life()), 0u);
}

/// Seed 744 of the cluster: object ids were reserved and given up without end.
TEST_F(StreamNodeTest, WhatWaitsOfAStreamThatSomebodyElseDeletedIsLetGo) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  const core::StreamId id = *view().names.find(std::string("/a"));
  const stream::Command deletion = stream::DeleteStream{node.life(), id};
  ASSERT_TRUE(world.run(kNode, node.proposer()->propose(deletion)));
  world.run_for(seconds(5));
  EXPECT_TRUE(node.engine()->context().active.dirty().empty());
  EXPECT_LT(raw(view().next_object), 10u);
}

TEST_F(StreamNodeTest, TheMarkOfACloseIsNoRecordOfTheDataObject) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  ASSERT_TRUE(close("/a"));
  world.run_for(seconds(2));
  EXPECT_TRUE(node.engine()->context().active.dirty().empty());
  crash_and_restart();
  const auto reply = read("/a");
  ASSERT_TRUE(reply);
  EXPECT_TRUE(reply->facts.closed);
  EXPECT_EQ(reply->facts.tail, 1u);
  EXPECT_EQ(text("/a"), "one");
}

TEST_F(StreamNodeTest, ARepeatIsKnownAlthoughAllRecordsWereTrimmed) {
  ASSERT_TRUE(create("/a"));
  const auto once = request("/a", "one", stream::ProducerClaim{"p", 0, 0});
  ASSERT_TRUE(append(once));
  ASSERT_TRUE(world.run(kClient, node.trim("/a", 1)));
  ASSERT_TRUE(stop());
  node.start();
  wait_until_up();
  const auto again = append(once);
  ASSERT_TRUE(again);
  EXPECT_EQ(again->status, AppendStatus::duplicate);
}

TEST_F(StreamNodeTest, AnObjectThatArrivesAfterItWasGivenUpIsRemoved) {
  ASSERT_TRUE(create("/a"));
  store.faults().late_requests = 100;
  ASSERT_TRUE(append("/a", "one"));
  world.run_for(milliseconds(700));
  store.faults() = StoreFaults{};
  world.run_for(seconds(20));
  EXPECT_EQ(text("/a"), "one");
  for (const std::string& name : store.names()) {
    if (name.starts_with("clusters/") || name.starts_with("log/")) continue;
    const auto object = stream::data_object_of(view().nodes.cluster.identity, name);
    ASSERT_TRUE(object) << name;
    const stream::ObjectRow* row = view().objects.find(object->id);
    EXPECT_TRUE(row != nullptr && row->state == stream::ObjectState::committed) << name;
  }
}

TEST_F(StreamNodeTest, ADeletionWhoseAnswerWasLostLeavesNothingBehind) {
  ASSERT_TRUE(create("/a"));
  store.faults().is_down = true;
  ASSERT_TRUE(append("/a", "one"));
  LogFaults late;
  late.late_requests = 100;
  late.late_by = seconds(1);
  node.set_log_faults(late);
  const auto answer = world.run(kClient, node.remove("/a"));
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, core::Errc::unknown);
  node.set_log_faults(LogFaults{});
  store.faults() = StoreFaults{};
  world.run_for(seconds(5));
  EXPECT_EQ(text("/a"), "status 1");
  EXPECT_EQ(node.engine()->context().active.size(), 0u);
  EXPECT_EQ(wals.count(node.life()), 0u);
  EXPECT_TRUE(stop());
}

TEST_F(StreamNodeTest, ADeadNodesAnswersNeverCome) {
  ASSERT_TRUE(create("/a"));
  std::optional<core::Errc> failure;
  world.spawn(kClient, send(node, request("/a", "perhaps"), failure));
  world.run_for(core::Time(20));
  crash_and_restart();
  EXPECT_EQ(failure, core::Errc::unknown);
}

TEST_F(StreamNodeTest, TheStatusIncludesRecordsThatAreOnlyInTheWal) {
  ASSERT_TRUE(create("/a"));
  const drivers::EngineStatus& status = node.engine()->status();
  const core::StreamId id = *view().names.find("/a");
  EXPECT_FALSE(status.tail(id, *view().find(id)).has_appends);
  store.faults().is_down = true;
  ASSERT_TRUE(append("/a", "one"));
  const drivers::StreamTail tail = status.tail(id, *view().find(id));
  EXPECT_EQ(view().find(id)->end, 0u);
  EXPECT_EQ(tail.end, 1u);
  EXPECT_TRUE(tail.has_appends);
  EXPECT_GT(tail.backlog_bytes, 0u);
  EXPECT_EQ(status.gauges().backlog_bytes, tail.backlog_bytes);
  EXPECT_EQ(world.run(kNode, status.backlog_records()), 1u);
  store.faults().is_down = false;
  EXPECT_TRUE(world.run_until([&] { return status.gauges().backlog_streams == 0; }, seconds(60)));
}

}  // namespace
}  // namespace sim
