#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "streams/engine/lifecycle/caretaker.h"
#include "streams/node/topics/transaction_timeouts.h"
#include "tests/streams/sim/stream_node_world.h"

// What goes over all streams or all objects lets others go first, again and again: a node with a
// million of them answers its clients meanwhile.

namespace sim {
namespace {

constexpr std::size_t kMany = 40'000;
constexpr std::size_t kPauses = kMany / drivers::Slice::kSteps;

class StreamSlicesTest : public StreamNodeWorld {
 protected:
  StreamSlicesTest() {
    node.options().engine.sweep_interval = std::chrono::hours(1);  // Nothing but what is asked for.
    node.options().proposer.snapshot_entries = 10 * kMany;
    // With random latencies the proposer sometimes reads its own entries back, which adds steps.
    LogFaults steady;
    steady.least_latency = steady.most_latency;
    node.set_log_faults(steady);
    crash_and_restart();
  }

  void propose(std::vector<stream::Command> commands) {
    const auto outcomes = world.run(kNode, node.proposer()->propose_all(std::move(commands)));
    ASSERT_TRUE(outcomes);
    for (const cmdlog::Outcome& outcome : *outcomes) ASSERT_TRUE(outcome.holds());
  }

  stream::CreateStream creation(std::size_t number) {
    stream::CreateStream creation{.life = node.life(), .name = "/" + std::to_string(number)};
    creation.config.ttl_s = 1'000'000;
    creation.at_ms = timers.wall_now();
    return creation;
  }

  /// Streams that live long, each with an object of its own that is fine as it is.
  void add_many() {
    constexpr std::uint64_t kBytes = 20 << 20;
    std::vector<stream::Command> commands;
    const auto first = core::raw(view().next_stream);
    const auto first_object = core::raw(view().next_object);
    for (std::size_t i = 0; i < kMany; ++i) commands.emplace_back(creation(i));
    for (std::size_t i = 0; i < kMany; i += 4'000) {
      commands.emplace_back(stream::ReserveObjects{node.life(), 4'000, timers.wall_now()});
    }
    for (std::size_t i = 0; i < kMany; ++i) {
      const core::ObjectId object{first_object + i};
      const stream::Extent all{
          .object = object, .base = 0, .end = 1, .position = 56, .bytes = kBytes - 200};
      const stream::StreamCommit part{
          .stream = core::StreamId{first + i}, .epoch = core::Epoch{1}, .extent = all};
      commands.emplace_back(stream::CommitObject{node.life(), object, kBytes, {part}});
    }
    propose(std::move(commands));
  }

  static ports::Task<bool> pass(drivers::Caretaker& caretaker) {
    co_await caretaker.pass();
    co_return true;
  }
  std::uint64_t steps_of(ports::Task<bool> work) {
    const std::uint64_t before = world.steps();
    EXPECT_TRUE(world.run(kNode, std::move(work)));
    return world.steps() - before;
  }
};

TEST_F(StreamSlicesTest, APassOfTheCaretakerTakesThemASliceAtATime) {
  drivers::EngineContext& context = node.engine()->context();
  drivers::UseKeeper uses(context, nullptr);  // The log is there: no mark.
  drivers::Caretaker caretaker(context, uses);
  steps_of(pass(caretaker));  // The first one tells the log what time it is.
  const std::uint64_t idle = steps_of(pass(caretaker));
  add_many();
  const std::uint64_t busy = steps_of(pass(caretaker));
  // Streams to watch; objects that are reserved, that are worth a merge, and that are doomed.
  EXPECT_GE(busy, idle + 4 * kPauses);
  EXPECT_EQ(context.expiry.size(), kMany);
}

TEST_F(StreamSlicesTest, AsDoesWhoLooksForUsesThatTheLogLacks) {
  add_many();
  crash_and_restart();
  drivers::EngineContext& context = node.engine()->context();
  drivers::UseKeeper uses(context, nullptr);  // The log is there: no mark.
  const auto save = [](drivers::UseKeeper& keeper) -> ports::Task<bool> {
    co_return (co_await keeper.save_all()).has_value();
  };
  ASSERT_TRUE(world.run(kNode, save(uses)));  // What a crash leaves unknown.
  EXPECT_GE(steps_of(save(uses)), kPauses);
}

TEST_F(StreamSlicesTest, AsDoesAListThatPassesOverWhatIsExpired) {
  std::vector<stream::Command> commands;
  for (std::size_t i = 0; i < kMany; ++i) {
    stream::CreateStream past = creation(i);
    past.config.ttl_s = 0;
    commands.emplace_back(std::move(past));
  }
  propose(std::move(commands));
  world.run_for(seconds(1));
  const auto finds_none = [](drivers::Engine& engine) -> ports::Task<bool> {
    drivers::ListRequest all;
    const auto listed = co_await engine.list(all);
    co_return listed && listed->empty();
  };
  EXPECT_GE(steps_of(finds_none(*node.engine())), kPauses);
}

TEST_F(StreamSlicesTest, AsDoesWhoEndsTransactionsThatTakeTooLong) {
  std::vector<stream::Command> commands;
  for (std::size_t i = 0; i < kMany; ++i) {
    commands.emplace_back(stream::BeginProducer{.life = node.life(),
                                                .name = std::to_string(i),
                                                .timeout_ms = 1'000'000,
                                                .at_ms = timers.wall_now()});
  }
  propose(std::move(commands));
  drivers::TransactionTimeouts timeouts(*node.engine());
  const auto look = [](drivers::TransactionTimeouts& all) -> ports::Task<bool> {
    co_await all.round();
    co_return true;
  };
  EXPECT_GE(steps_of(look(timeouts)), kPauses);
}

TEST_F(StreamSlicesTest, AsDoesAStartThatReplaysALongLog) {
  constexpr std::size_t kRecords = 8'000;
  constexpr std::size_t kSteps = 30;  // Of each.
  const std::string text(kSteps * 256, 'x');
  node.options().engine.upload_interval = std::chrono::hours(1);
  node.options().engine.upload_bytes = 1 << 30;
  crash_and_restart();
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", text));
  const auto steps_of_a_start = [this] {
    node.crash();
    const std::uint64_t before = world.steps();
    node.start();
    wait_until_up();
    return world.steps() - before;
  };
  const std::uint64_t one = std::min({steps_of_a_start(), steps_of_a_start(), steps_of_a_start()});
  for (std::size_t i = 0; i < kRecords; ++i) ASSERT_TRUE(append("/a", text));
  EXPECT_GE(steps_of_a_start(), one + kSteps * kRecords / drivers::Slice::kSteps);
}

TEST_F(StreamSlicesTest, AsDoesAnUploadOfManyRecords) {
  // Enough pauses to outweigh the few steps by which two uploads differ anyway.
  constexpr std::size_t kRecords = 60 * drivers::Slice::kSteps;
  node.options().engine.upload_bytes = 1 << 30;
  node.options().engine.upload_interval = std::chrono::hours(1);
  node.options().engine.upload_records = 2 * kRecords;
  crash_and_restart();
  const auto store_all = [](StreamNode& on, core::Offset end) -> ports::Task<bool> {
    const auto trimmed = co_await on.trim("/a", end);  // It has to be in data objects first.
    co_return trimmed&&* trimmed == drivers::TrimStatus::done;
  };
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "x"));
  const std::uint64_t one = steps_of(store_all(node, 1));
  for (std::size_t i = 0; i < kRecords; ++i) ASSERT_TRUE(append("/a", "x"));
  // They are packed, and let go of.
  EXPECT_GE(steps_of(store_all(node, 1 + kRecords)), one + 2 * 54);
}

}  // namespace
}  // namespace sim
