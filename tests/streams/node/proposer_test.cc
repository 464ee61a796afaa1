#include "streams/engine/log/proposer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <optional>

#include "base/adapters/memory/memory_log.h"
#include "sim/base/timers.h"
#include "sim/base/world.h"
#include "tests/streams/support/founding.h"

namespace drivers {
namespace {
namespace proposer_test {

using cmdlog::Outcome;
using cmdlog::Verdict;
using core::Errc;
using core::NodeId;
using ports::Task;

constexpr NodeId kNode{1};

/// A log whose answers a test decides; what it does not decide goes through.
class MoodyLog final : public ports::CommandLog {
 public:
  explicit MoodyLog(ports::CommandLog& under) : under_(under) {}

  std::optional<Errc> next_append_error;
  bool loses_answer = false;  // The append that fails happens nevertheless.
  bool is_down = false;
  std::size_t appends = 0;
  std::size_t reads = 0;

  /// From now on it is another log that is read.
  void read_from(ports::CommandLog& other) { read_from_ = &other; }

  Task<core::Result<core::Index>> append(std::vector<std::string> batch,
                                         ports::LogSpace space) override {
    ++appends;
    if (is_down) co_return core::fail(Errc::unavailable, "down");
    const auto error = std::exchange(next_append_error, std::nullopt);
    if (error && !loses_answer) co_return core::fail(*error, "moody");
    const auto first = co_await under_.append(std::move(batch), space);
    if (error) co_return core::fail(*error, "moody");
    co_return first;
  }
  Task<core::Result<std::vector<ports::LogEntry>>> read(core::Index after,
                                                        std::size_t limit) override {
    ++reads;
    if (is_down) co_return core::fail(Errc::unavailable, "down");
    ports::CommandLog& from = read_from_ != nullptr ? *read_from_ : under_;
    co_return co_await from.read(after, limit);
  }
  Task<core::Result<void>> wait(core::Index after) override { return under_.wait(after); }
  Task<core::Result<std::optional<ports::LogSnapshot>>> load_snapshot() override {
    return under_.load_snapshot();
  }
  Task<core::Result<void>> store_snapshot(ports::LogSnapshot snapshot) override {
    return under_.store_snapshot(std::move(snapshot));
  }
  Task<core::Result<void>> truncate(core::Index upto) override { return under_.truncate(upto); }

 private:
  ports::CommandLog& under_;
  ports::CommandLog* read_from_ = nullptr;
};

class ProposerTest : public testing::Test {
 protected:
  ~ProposerTest() override { world_.kill(kNode); }

  void start(Proposer& proposer, NodeId node = kNode) {
    const auto started = world_.run(node, proposer.start());
    ASSERT_TRUE(started) << started.error().context;
    keep_running(proposer, node);
  }

  void keep_running(Proposer& proposer, NodeId node) {
    ports::asio::co_spawn(world_.executor(node), proposer.run(),
                          [this](std::exception_ptr error, core::Result<void> result) {
                            if (error) std::rethrow_exception(error);
                            if (!result) run_error_ = result.error();
                          });
  }

  core::Result<Outcome> propose(stream::Command command) {
    return world_.run(kNode, proposer_.propose(std::move(command)));
  }

  core::Life register_node() {
    EXPECT_TRUE(propose(tests::founding()));
    const auto outcome = propose(cluster::RegisterNode{.node = kNode, .address = "a", .token = 7});
    EXPECT_TRUE(outcome && outcome->verdict == Verdict::applied);
    return core::Life{kNode, core::Epoch{outcome->value}};
  }

  sim::SimWorld world_{1};
  sim::SimTimers timers_{world_};
  adapters::MemoryLog memory_{world_.executor(kNode)};
  MoodyLog log_{memory_};
  ProposerOptions options_{.snapshot_entries = 50, .kept_entries = 10};
  Proposer proposer_{world_.executor(kNode), log_, timers_, options_};
  std::optional<core::Error> run_error_;
};

TEST_F(ProposerTest, AProposalReturnsOnceTheViewShowsIt) {
  start(proposer_);
  const core::Life life = register_node();
  EXPECT_TRUE(proposer_.view()->nodes.is_live(life));
}

TEST_F(ProposerTest, PublishedViewsStayAsTheyAre) {
  start(proposer_);
  const stream::ViewPtr before = proposer_.view();
  const core::Life life = register_node();
  EXPECT_FALSE(before->nodes.is_live(life));
}

TEST_F(ProposerTest, ProposalsThatComeWhileAnAppendIsUnderWayGoTogether) {
  start(proposer_);
  const core::Life life = register_node();
  const std::size_t before = log_.appends;
  int done = 0;
  for (int i = 0; i < 100; ++i) {
    stream::Command beat = cluster::Heartbeat{.life = life};
    ports::asio::co_spawn(world_.executor(kNode), proposer_.propose(std::move(beat)),
                          [&done](std::exception_ptr, core::Result<Outcome> outcome) {
                            if (outcome) ++done;
                          });
  }
  EXPECT_TRUE(world_.run_until([&] { return done == 100; }));
  EXPECT_LE(log_.appends - before, 2u);
  EXPECT_EQ(proposer_.view()->nodes.find(kNode)->beats, 100u);
}

// P12
TEST_F(ProposerTest, AHeartbeatPassesWhatWaitsForTheLogAndIsTakenByAFullQueue) {
  Proposer proposer(world_.executor(kNode), log_, timers_, {.batch_limit = 1, .queue_limit = 20});
  start(proposer);
  const auto propose_some = [&](stream::Command command, auto done) {
    ports::asio::co_spawn(world_.executor(kNode), proposer.propose(std::move(command)), done);
  };
  std::optional<core::Life> life;
  propose_some(tests::founding(), [](std::exception_ptr, core::Result<Outcome>) {});
  stream::Command joining = cluster::RegisterNode{.node = kNode, .address = "a", .token = 7};
  propose_some(std::move(joining), [&](std::exception_ptr, core::Result<Outcome> outcome) {
    if (outcome) life = core::Life{kNode, core::Epoch{outcome->value}};
  });
  ASSERT_TRUE(world_.run_until([&] { return life.has_value(); }));
  std::vector<std::string> order;
  for (int i = 0; i < 21; ++i) {
    propose_some(cluster::SetSlots{.by = *life, .node = kNode, .slots = 2},
                 [&](std::exception_ptr, core::Result<Outcome> outcome) {
                   order.push_back(outcome ? "slots" : core::name_of(outcome.error().code));
                 });
  }
  propose_some(cluster::Heartbeat{.life = *life},
               [&](std::exception_ptr, core::Result<Outcome>) { order.push_back("beat"); });
  ASSERT_TRUE(world_.run_until([&] { return order.size() == 22; }));
  EXPECT_EQ(order.at(0), "limit");
  EXPECT_LT(std::find(order.begin(), order.end(), "beat") - order.begin(), 3);
}

TEST_F(ProposerTest, CommandsProposedTogetherHaveTheirOutcomesInOrder) {
  start(proposer_);
  const core::Life life = register_node();
  std::vector<stream::Command> commands;
  commands.push_back(stream::CreateStream{.life = life, .name = "a"});
  commands.push_back(stream::CreateStream{.life = life, .name = "b"});
  commands.push_back(stream::CreateStream{.life = life, .name = "a"});
  const auto outcomes = world_.run(kNode, proposer_.propose_all(std::move(commands)));
  ASSERT_TRUE(outcomes);
  EXPECT_EQ(*outcomes, (std::vector<Outcome>{
                           {Verdict::applied, 1}, {Verdict::applied, 2}, {Verdict::redundant, 1}}));
}

TEST_F(ProposerTest, WhatTheLogRefusedDidNotHappen) {
  start(proposer_);
  const core::Life life = register_node();
  log_.next_append_error = Errc::full;
  const auto outcome = propose(stream::CreateStream{.life = life, .name = "a"});
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, Errc::full);
  EXPECT_EQ(proposer_.view()->find("a"), nullptr);
}

TEST_F(ProposerTest, ALostAnswerIsFoundInTheLog) {
  start(proposer_);
  const core::Life life = register_node();
  log_.next_append_error = Errc::unknown;
  log_.loses_answer = true;
  const auto outcome = propose(stream::CreateStream{.life = life, .name = "a"});
  EXPECT_EQ(outcome, (Outcome{Verdict::applied, 1}));
}

TEST_F(ProposerTest, AnAppendThatGotLostStaysUnknown) {
  start(proposer_);
  const core::Life life = register_node();
  log_.next_append_error = Errc::unknown;
  const auto outcome = propose(stream::CreateStream{.life = life, .name = "a"});
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, Errc::unknown);
}

TEST_F(ProposerTest, TheNodesOwnProposalsOutlastAnOutage) {
  start(proposer_);
  const core::Life life = register_node();
  log_.is_down = true;
  world_.at(world_.now() + std::chrono::seconds(30), [this] { log_.is_down = false; });
  stream::Command command = stream::CreateStream{.life = life, .name = "a"};
  const auto outcome = world_.run(kNode, proposer_.propose_until_known(std::move(command)));
  EXPECT_EQ(outcome, (Outcome{Verdict::applied, 1}));
  EXPECT_LT(log_.appends, 60u);  // It backs off.
}

TEST_F(ProposerTest, OnlyAnAttemptWithAnUnknownOutcomeMayArriveLate) {
  start(proposer_);
  const stream::Command command = stream::CreateStream{.life = register_node(), .name = "a"};
  for (const Errc error : {Errc::unavailable, Errc::full, Errc::unknown}) {
    log_.next_append_error = error;
    bool may_arrive_late = false;
    ASSERT_TRUE(world_.run(kNode, proposer_.propose_until_known(command, &may_arrive_late)));
    EXPECT_EQ(may_arrive_late, error == Errc::unknown);
  }
}

TEST_F(ProposerTest, EntriesOfOtherNodesAreFollowed) {
  start(proposer_);
  const core::Life life = register_node();
  Proposer other(world_.executor(kNode), memory_, timers_);
  start(other);
  EXPECT_TRUE(other.view()->nodes.is_live(life));
  ASSERT_TRUE(propose(stream::CreateStream{.life = life, .name = "a"}));
  world_.run_for(std::chrono::milliseconds(1));
  EXPECT_NE(other.view()->find("a"), nullptr);
  EXPECT_EQ(*other.view(), *proposer_.view());
}

TEST_F(ProposerTest, TwoNodesThatProposeAtOnceAgree) {
  start(proposer_);
  const core::Life life = register_node();
  Proposer other(world_.executor(kNode), memory_, timers_);
  start(other);
  int done = 0;
  for (int i = 0; i < 100; ++i) {
    for (Proposer* proposer : {&proposer_, &other}) {
      stream::Command create = stream::CreateStream{.life = life, .name = std::to_string(i)};
      ports::asio::co_spawn(world_.executor(kNode), proposer->propose(std::move(create)),
                            [&done, i](std::exception_ptr, core::Result<Outcome> outcome) {
                              ASSERT_TRUE(outcome);
                              EXPECT_EQ(outcome->value, static_cast<std::uint64_t>(i + 1));
                              ++done;
                            });
    }
  }
  EXPECT_TRUE(world_.run_until([&] { return done == 200; }));
  world_.run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(*other.view(), *proposer_.view());
}

TEST_F(ProposerTest, CommandsOverManyStreamsLetOthersGoFirstBetweenThem) {
  constexpr std::size_t kCommands = 200;
  constexpr std::size_t kPieces = 10;
  Proposer writer(world_.executor(kNode), memory_, timers_);
  std::size_t views = 0;
  writer.on_change([&views](const stream::ViewPtr&) { ++views; });
  start(writer);
  stream::Command joining = cluster::RegisterNode{.node = kNode, .address = "a", .token = 7};
  ASSERT_TRUE(world_.run(kNode, writer.propose(tests::founding())));
  ASSERT_TRUE(world_.run(kNode, writer.propose(std::move(joining))));
  stream::TouchStreams touch{.life = {kNode, core::Epoch{1}}, .streams = {}, .at_ms = {}};
  touch.streams.assign(1'000, core::StreamId{7});
  touch.at_ms.assign(1'000, 1'700'000'000'000);

  std::size_t done = 0;
  views = 0;
  for (std::size_t i = 0; i < kCommands; ++i) {
    stream::Command command = touch;
    ports::asio::co_spawn(world_.executor(kNode), writer.propose(std::move(command)),
                          [&done](std::exception_ptr, core::Result<Outcome> outcome) {
                            if (outcome) ++done;
                          });
  }
  ASSERT_TRUE(world_.run_until([&] { return done == kCommands; }));
  EXPECT_GE(views, kPieces);  // Whoever has the next turn sees what is done.

  Proposer reader(world_.executor(kNode), memory_, timers_);
  const std::uint64_t before = world_.steps();
  ASSERT_TRUE(world_.run(kNode, reader.start()));
  EXPECT_GE(world_.steps() - before, kPieces);
  EXPECT_EQ(*reader.view(), *writer.view());
}

TEST_F(ProposerTest, SnapshotsReplaceTheFrontOfTheLog) {
  start(proposer_);
  const core::Life life = register_node();
  for (int i = 0; i < 120; ++i) ASSERT_TRUE(propose(cluster::Heartbeat{.life = life}));
  world_.run_for(std::chrono::seconds(1));
  const auto entries = world_.run(kNode, memory_.read(core::Index{0}, 1));
  ASSERT_FALSE(entries);
  EXPECT_EQ(entries.error().code, Errc::not_found);

  Proposer restarted(world_.executor(kNode), memory_, timers_);
  start(restarted);
  EXPECT_EQ(*restarted.view(), *proposer_.view());
}

TEST_F(ProposerTest, ANodeThatIsTooFarBehindLoadsTheSnapshot) {
  start(proposer_);
  const core::Life life = register_node();
  Proposer late(world_.executor(kNode), memory_, timers_);
  ASSERT_TRUE(world_.run(kNode, late.start()));
  for (int i = 0; i < 120; ++i) ASSERT_TRUE(propose(cluster::Heartbeat{.life = life}));
  world_.run_for(std::chrono::seconds(1));
  keep_running(late, kNode);
  world_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(*late.view(), *proposer_.view());
}

TEST_F(ProposerTest, AnEntryThatDoesNotDecodeStopsTheNode) {
  start(proposer_);
  register_node();
  std::vector<std::string> nonsense;
  nonsense.push_back("nonsense");
  ASSERT_TRUE(world_.run(kNode, memory_.append(std::move(nonsense), ports::LogSpace::ordinary)));
  world_.run_for(std::chrono::seconds(1));
  ASSERT_TRUE(run_error_);
  EXPECT_EQ(run_error_->code, Errc::corrupt);
  EXPECT_THAT(run_error_->context, testing::HasSubstr("cannot decode command log entry 3: "));

  Proposer restarted(world_.executor(kNode), memory_, timers_);
  const auto started = world_.run(kNode, restarted.start());
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error(), *run_error_);
}

// P09
TEST_F(ProposerTest, ALogThatIsNotTheOneThatWasAppliedStopsTheNode) {
  start(proposer_);
  const core::Life life = register_node();
  MoodyLog swapped(memory_);
  Proposer follower(world_.executor(kNode), swapped, timers_);
  ASSERT_TRUE(world_.run(kNode, follower.start()));
  // The same entries but for the newest of them, which decodes as well, and one more.
  const auto entries = world_.run(kNode, memory_.read(core::Index{0}, 100));
  ASSERT_TRUE(entries);
  std::vector<std::string> changed;
  for (const ports::LogEntry& entry : *entries) changed.push_back(entry.payload);
  const stream::Command beat = cluster::Heartbeat{.life = life};
  changed.back() = cmdlog::encode_entry(cmdlog::Service::stream, beat);
  changed.push_back(changed.back());
  adapters::MemoryLog other(world_.executor(kNode));
  ASSERT_TRUE(world_.run(kNode, other.append(std::move(changed), ports::LogSpace::ordinary)));
  swapped.read_from(other);
  ASSERT_TRUE(propose(beat));
  keep_running(follower, kNode);
  world_.run_for(std::chrono::seconds(1));
  ASSERT_TRUE(run_error_);
  EXPECT_EQ(run_error_->code, Errc::corrupt);
  EXPECT_THAT(run_error_->context,
              testing::HasSubstr("the command log's running checksum at entry " +
                                 std::to_string(entries->size() + 1) + " is"));
}

// P09
TEST_F(ProposerTest, ALogThatSaysThatItWasTakenBackStopsTheNode) {
  start(proposer_);
  const core::Life life = register_node();
  log_.next_append_error = Errc::corrupt;
  const auto beat = propose(cluster::Heartbeat{.life = life});
  ASSERT_FALSE(beat);
  EXPECT_EQ(beat.error().code, Errc::corrupt);
  world_.run_for(std::chrono::seconds(1));
  ASSERT_TRUE(run_error_);
  EXPECT_EQ(run_error_->code, Errc::corrupt);
}

TEST_F(ProposerTest, WaitersHearOfANewerView) {
  start(proposer_);
  bool heard = false;
  ports::asio::co_spawn(world_.executor(kNode), proposer_.changed(core::Index{0}),
                        [&heard](std::exception_ptr) { heard = true; });
  world_.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(heard);
  register_node();
  world_.run_for(std::chrono::seconds(1));
  EXPECT_TRUE(heard);
}

TEST_F(ProposerTest, ListenersHearOfEachNewView) {
  std::vector<core::Index> heard;
  proposer_.on_change([&heard](const stream::ViewPtr& view) { heard.push_back(view->applied); });
  start(proposer_);
  register_node();
  EXPECT_EQ(heard, (std::vector<core::Index>{core::Index{1}, core::Index{2}}));
}

}  // namespace proposer_test
}  // namespace
}  // namespace drivers
