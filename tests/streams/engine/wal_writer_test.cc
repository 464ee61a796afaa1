#include "streams/engine/storage/wal_writer.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/base/timers.h"
#include "sim/base/world.h"
#include "sim/streams/wal.h"

namespace drivers {
namespace {
namespace wal_writer_test {

using std::chrono::seconds;

constexpr core::NodeId kNode{1};
constexpr core::Life kLife{kNode, core::Epoch{1}};

/// Writes down what it hears.
class Events final : public WalWriterEvents {
 public:
  void on_durable(const stream::WalEntry& entry, const WalPlace& place) override {
    heard.push_back("durable " + std::to_string(entry.base) + " in " +
                    std::to_string(place.sequence));
  }
  void on_flushed(std::uint64_t) override { heard.push_back("flushed"); }
  void on_failed(const stream::WalEntry& entry) override {
    heard.push_back("failed " + std::to_string(entry.base));
  }
  void on_wal_lost(const core::Error&) override { heard.push_back("lost"); }

  std::vector<std::string> heard;
};

class WalWriterTest : public ::testing::Test {
 protected:
  void open(std::size_t max_in_flight) {
    wals.faults().max_in_flight = max_in_flight;
    constexpr core::ClusterIdentity kCluster{1, 2};
    CHECK(world.run(kNode, wals.claim(kCluster, core::StoreId{3, 4}, true)));
    auto wal = world.run(kNode, wals.create(ports::WalOrigin{kCluster, kLife}));
    writer = std::make_unique<WalWriter>(world.executor(kNode), timers, std::move(*wal), events);
  }

  static ports::Task<void> append_one(WalWriter& writer, core::Offset base,
                                      std::vector<std::string>& heard) {
    stream::WalEntry entry;
    entry.stream = core::StreamId{1};
    entry.base = base;
    entry.end = base + 1;
    entry.batch = core::Bytes(std::string(100, 'x'));
    const auto done = co_await writer.append(std::move(entry));
    const bool is_unknown = !done && done.error().code == core::Errc::unknown;
    heard.push_back((done ? "answer " : is_unknown ? "unknown " : "error ") + std::to_string(base));
  }
  static ports::Task<void> prove(WalWriter& writer, std::vector<std::string>& heard) {
    const auto proved = co_await writer.prove();
    heard.push_back(proved ? "proof" : "no proof");
  }
  static ports::Task<bool> until_idle(WalWriter& writer) {
    co_await writer.wait_until_idle();
    co_return true;
  }
  ports::Task<void> append_in_turn(core::Time delay, int count) {
    co_await world.pass(delay);
    for (; count > 0; --count) {
      co_await append_one(*writer, 0, events.heard);
      co_await world.pass(std::chrono::milliseconds(1));
    }
  }
  void append(core::Offset base) { world.spawn(kNode, append_one(*writer, base, events.heard)); }

  sim::SimWorld world{1};
  sim::SimWalStore wals{world};
  sim::SimTimers timers{world};
  Events events;
  std::unique_ptr<WalWriter> writer;
};

using Lines = std::vector<std::string>;

TEST_F(WalWriterTest, WhatComesAtOnceGoesTogether) {
  open(1);
  append(0);
  append(1);
  append(2);
  world.run_for(seconds(1));
  EXPECT_EQ(events.heard, (Lines{"durable 0 in 0", "durable 1 in 0", "durable 2 in 0", "flushed",
                                 "answer 0", "answer 1", "answer 2"}));
}

TEST_F(WalWriterTest, WhatComesWhileAFlushIsUnderWayGoesTogether) {
  open(1);
  wals.faults().least_latency = wals.faults().most_latency = seconds(1);
  append(0);
  world.run_for(std::chrono::milliseconds(500));
  append(1);
  append(2);
  world.run_for(seconds(9));
  EXPECT_EQ(events.heard, (Lines{"durable 0 in 0", "flushed", "answer 0", "durable 1 in 1",
                                 "durable 2 in 1", "flushed", "answer 1", "answer 2"}));
  EXPECT_EQ(writer->flush_times().count(), 2u);
  EXPECT_GT(writer->flush_times().sum(), core::Time(0));
}

TEST_F(WalWriterTest, ClientsThatWaitForTheirResponsesShareOneFlush) {
  constexpr int kClients = 16;
  constexpr int kRounds = 50;
  open(1);
  wals.faults().least_latency = wals.faults().most_latency = std::chrono::milliseconds(10);
  for (int number = 0; number < kClients; ++number) {
    world.spawn(kNode, append_in_turn(core::Time(500 * number), kRounds));
  }
  world.run_for(seconds(9));
  EXPECT_EQ(std::ranges::count(events.heard, "answer 0"), kClients * kRounds);
  EXPECT_LT(writer->flush_times().count(), kRounds + 5u);
}

TEST_F(WalWriterTest, AProofHasARecordOfItsOwn) {
  open(1);
  append(0);
  append(1);
  world.spawn(kNode, prove(*writer, events.heard));
  append(2);
  world.run_for(seconds(1));
  EXPECT_EQ(events.heard,
            (Lines{"durable 0 in 0", "durable 1 in 0", "flushed", "answer 0", "answer 1", "flushed",
                   "proof", "durable 2 in 2", "flushed", "answer 2"}));
}

TEST_F(WalWriterTest, WhatComesWhileTheLogSavesRequestsGoesTogether) {
  open(0);
  append(0);
  world.run_for(seconds(1));
  append(1);
  world.run_for(seconds(1));
  EXPECT_EQ(events.heard, Lines());
  EXPECT_GE(writer->stuck_for(), seconds(2));
  wals.faults().max_in_flight = 1;
  world.run_for(seconds(1));
  EXPECT_EQ(events.heard,
            (Lines{"durable 0 in 0", "durable 1 in 0", "flushed", "answer 0", "answer 1"}));
}

TEST_F(WalWriterTest, AFailureTakesWithItWhatFollowsAndIsUndoneNewestFirst) {
  open(2);
  wals.faults().is_full = true;
  append(0);
  append(1);
  append(2);
  world.run_for(seconds(1));
  EXPECT_EQ(events.heard,
            (Lines{"failed 2", "failed 1", "failed 0", "error 0", "error 1", "error 2"}));
  EXPECT_TRUE(writer->is_idle());
}

TEST_F(WalWriterTest, AfterAFailureItGoesOnOnceThereIsRoom) {
  open(2);
  wals.faults().is_full = true;
  append(0);
  append(1);
  world.run_for(seconds(1));
  wals.faults().is_full = false;
  events.heard.clear();
  append(0);
  world.run_for(seconds(1));
  EXPECT_EQ(events.heard, (Lines{"durable 0 in 0", "flushed", "answer 0"}));
}

// P20
TEST_F(WalWriterTest, WhoHasWaitedTooLongIsToldThatNothingIsKnownAndTheWriteGoesOn) {
  open(1);
  wals.faults().least_latency = wals.faults().most_latency = seconds(100);
  append(0);
  world.run_for(seconds(20));
  append(1);
  world.run_for(seconds(1));
  EXPECT_EQ(events.heard, Lines{});
  EXPECT_EQ(writer->waiting_bytes(), 200u);
  world.run_for(seconds(19));
  EXPECT_EQ(events.heard, (Lines{"unknown 0"}));
  world.run_for(seconds(20));
  EXPECT_EQ(events.heard, (Lines{"unknown 0", "unknown 1"}));
  world.run_for(seconds(150));
  EXPECT_EQ(events.heard, (Lines{"unknown 0", "unknown 1", "durable 0 in 0", "flushed",
                                 "durable 1 in 1", "flushed"}));
  EXPECT_EQ(writer->waiting_bytes(), 0u);
}

TEST_F(WalWriterTest, ALogThatWasTakenOverIsLostForGood) {
  open(1);
  ASSERT_TRUE(world.run(core::NodeId{2}, wals.take_over(kLife)));
  append(0);
  world.run_for(seconds(1));
  append(1);
  world.run_for(seconds(1));
  EXPECT_EQ(events.heard, (Lines{"failed 0", "lost", "error 0", "failed 1", "error 1"}));
  append(2);
  world.run(kNode, until_idle(*writer));  // Ends.
}

}  // namespace wal_writer_test
}  // namespace
}  // namespace drivers
