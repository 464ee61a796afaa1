#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/base/timers.h"
#include "sim/streams/store.h"
#include "streams/adapters/chain/chain_object.h"
#include "streams/adapters/chain/chain_store.h"
#include "tests/streams/adapters/wal_twins.h"

namespace adapters {
namespace {
namespace chain_wal_test {

using core::Errc;
using namespace std::chrono_literals;

constexpr core::Life kLife{core::NodeId{1}, core::Epoch{7}};
const WalOwner kOwner{tests::kCluster, kLife};
const std::string kMarker = core::marker_name(tests::kCluster, core::StoreKind::chain_wal);

class ChainWalTest : public testing::Test {
 protected:
  std::string object(std::uint64_t number) { return chain_name(kOwner, number); }
  void append_all(ports::Wal& wal, const std::vector<std::string>& payloads) {
    for (const std::string& payload : payloads) ASSERT_TRUE(user_.append(wal, payload));
  }
  /// Starts appends side by side; their outcomes follow in `answers_`.
  void start(ports::Wal& wal, const std::string& payload) {
    twin_.place().start(wal.append({core::Bytes(payload)}),
                        [this, payload](const core::Result<ports::WalRecord>& result) {
                          answers_.push_back(payload + " " +
                                             (result ? std::to_string(result->sequence)
                                                     : core::name_of(result.error().code)));
                        });
  }
  void expect_answers(const std::vector<std::string>& expected) {
    twin_.place().run_until([&] { return answers_.size() == expected.size(); });
    EXPECT_EQ(answers_, expected);
    answers_.clear();
  }
  sim::StoreFaults& faults() { return twin_.objects.faults(); }

  tests::SimChainTwin twin_;
  tests::WalUser user_{twin_};
  std::vector<std::string> answers_;
};

TEST_F(ChainWalTest, AnAnswerThatWasLostIsResolvedByLooking) {
  const auto wal = user_.create(kLife);
  faults().lost_answers = 100;
  start(*wal, "a");
  twin_.here.world().run_for(10ms);
  faults() = {};
  expect_answers({"a 0"});
  EXPECT_EQ(twin_.objects.counters().conflicts, 1u);
  EXPECT_EQ(user_.content(kLife), "0:a");
}

TEST_F(ChainWalTest, WhileAnAppendIsNotResolvedThoseBehindItWait) {
  const auto wal = user_.create(kLife);
  faults().lost_requests = 100;
  start(*wal, "a");
  twin_.here.world().run_for(3ms);
  faults() = {};
  start(*wal, "b");
  start(*wal, "c");
  expect_answers({"a 0", "b 1", "c 2"});
}

TEST_F(ChainWalTest, AnUnavailableStoreIsTriedAgainThenGivenUp) {
  const auto wal = user_.create(kLife);
  faults().is_down = true;
  start(*wal, "a");
  twin_.here.world().run_for(2s);
  faults() = {};
  expect_answers({"a 0"});
  faults().is_down = true;
  start(*wal, "b");
  expect_answers({"b unavailable"});
  faults() = {};
  start(*wal, "c");
  expect_answers({"c 1"});
  EXPECT_EQ(user_.content(kLife), "0:a 1:c");
}

TEST_F(ChainWalTest, WhatFollowsAFailedAppendFailsThoughItsObjectIsThere) {
  const auto wal = user_.create(kLife);
  ASSERT_TRUE(user_.append(*wal, "a"));
  // Only the first of three finds the store full.
  faults().least_latency = faults().most_latency = 10ms;
  faults().is_full = true;
  start(*wal, "b");
  twin_.here.world().run_for(6ms);
  faults().is_full = false;
  start(*wal, "c");
  start(*wal, "d");
  expect_answers({"b full", "c full", "d full"});
  EXPECT_TRUE(twin_.objects.find(object(2)));
  EXPECT_TRUE(twin_.objects.find(object(3)));
  start(*wal, "e");
  start(*wal, "f");
  expect_answers({"e 1", "f 2"});
  EXPECT_EQ(user_.content(kLife), "0:a 1:e 2:f");
}

TEST_F(ChainWalTest, AppendsThatStartAfterAFailureReturnInOrder) {
  const auto wal = user_.create(kLife);
  const auto start_with_latency = [&](const std::string& payload, core::Time latency) {
    faults().least_latency = faults().most_latency = latency;
    start(*wal, payload);
    twin_.here.world().run_for(1ms);
  };
  start_with_latency("a", 40ms);
  faults().is_full = true;
  start_with_latency("b", 4ms);
  start_with_latency("c", 10ms);
  twin_.here.world().run_for(3ms);
  faults().is_full = false;
  start(*wal, "d");  // The PUT of b has failed, and that of c is in flight.
  twin_.here.world().run_for(10ms);
  start(*wal, "e");
  expect_answers({"a 0", "b full", "c full", "d full", "e full"});
  append_all(*wal, {"f", "g"});
  EXPECT_EQ(user_.content(kLife), "0:a 1:f 2:g");
}

TEST_F(ChainWalTest, ATrimThatOnlyAFailedAppendDeclaresKeepsTheLength) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b"});
  ASSERT_TRUE(user_.run(wal->trim(2)));
  faults().least_latency = faults().most_latency = 10ms;
  faults().is_full = true;
  start(*wal, "c");
  twin_.here.world().run_for(6ms);
  faults().is_full = false;
  start(*wal, "d");
  expect_answers({"c full", "d full"});
  ports::SharedWalStore& store = *ports::as_shared(twin_.store());
  EXPECT_FALSE(user_.run(store.take_over_complete(kLife, 3)));
  EXPECT_FALSE(twin_.objects.find(object(2))) << "a truncated chain gets no seal";
  EXPECT_TRUE(user_.run(store.take_over_complete(kLife, 2)));
  EXPECT_EQ(user_.content(kLife), "");
  EXPECT_EQ(user_.run(store.trimmed_records(kLife)).value(), 2u);
}

// Found by seed 40 of the consumer group simulation, in which a transfer waited for the trim.
TEST_F(ChainWalTest, ATrimReturnsAlthoughLaterTrimsKeepAddingWork) {
  const auto wal = user_.create(kLife);
  faults().least_latency = faults().most_latency = 10ms;
  std::uint64_t records = 0;
  std::set<std::uint64_t> running;
  const auto append_and_trim = [&] {
    twin_.place().start(wal->append({core::Bytes(std::string("a"))}),
                        [&](const core::Result<ports::WalRecord>& record) {
                          ASSERT_TRUE(record);
                          running.insert(++records);
                          twin_.place().start(
                              wal->trim(records),
                              [&running, own = records](const core::Result<void>& done) {
                                EXPECT_TRUE(done);
                                running.erase(own);
                              });
                        });
  };
  for (int i = 0; i < 100; ++i) {
    append_and_trim();
    twin_.here.world().run_for(8ms);
  }
  EXPECT_TRUE(running.empty() || *running.begin() > 10) << "an early trim is still running";
  twin_.place().run_until([&] { return records == 100 && running.empty(); });
  EXPECT_FALSE(twin_.objects.find(object(90)));
}

TEST_F(ChainWalTest, TheSealStandsWhereTheWriterWouldGoOn) {
  const auto wal = user_.create(kLife);
  faults().is_full = true;
  start(*wal, "a");
  start(*wal, "b");
  expect_answers({"a full", "b full"});
  faults().is_full = false;
  ASSERT_TRUE(user_.append(*wal, "c"));  // Number 0; 1 is void.
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  EXPECT_TRUE(twin_.objects.find(object(2)));
  EXPECT_EQ(user_.append(*wal, "d").error().code, Errc::fenced);
  EXPECT_EQ(user_.content(kLife), "0:c");
}

TEST_F(ChainWalTest, AWriterThatIsFasterThanItsTakeoverIsStoppedAllTheSame) {
  const auto wal = user_.create(kLife);
  bool stopped = false;
  int acknowledged = 0;
  twin_.here.world().spawn(core::NodeId{1},
                           [](ports::Wal& log, bool& stop, int& count) -> ports::Task<void> {
                             std::vector<core::Bytes> parts = {core::Bytes(std::string("x"))};
                             while (co_await log.append(parts)) count += 1;
                             stop = true;
                           }(*wal, stopped, acknowledged));
  twin_.here.world().run_until([&] { return acknowledged == 50; });
  faults().least_latency = faults().most_latency = 1ms;
  ASSERT_TRUE(twin_.here.world().run(core::NodeId{2}, twin_.store().take_over(kLife)));
  EXPECT_TRUE(twin_.here.world().run_until([&] { return stopped; }));
  EXPECT_EQ(user_.replay(kLife)->size(), static_cast<std::size_t>(acknowledged));
}

TEST_F(ChainWalTest, AChainThatIsTrimmedAfterItWasListedIsNotMissing) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b"});
  ASSERT_TRUE(user_.run(wal->trim(2)));
  append_all(*wal, {"c"});
  twin_.objects.erase(object(0));
  faults().phantoms = {object(0)};
  const std::uint64_t reads = twin_.objects.counters().reads;
  twin_.place().start(twin_.store().origin(kLife),
                      [this](const core::Result<std::optional<ports::WalOrigin>>& origin) {
                        answers_.emplace_back(origin && *origin ? "found" : "missing");
                      });
  twin_.place().run_until([&] { return twin_.objects.counters().reads > reads; });
  faults().phantoms.clear();
  expect_answers({"found"});
}

TEST_F(ChainWalTest, AMissingObjectInsideTheChainIsNamed) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b", "c", "d"});
  twin_.objects.erase(object(1));
  const auto result = user_.run(twin_.store().take_over(kLife));
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Errc::corrupt);
  EXPECT_NE(result.error().context.find(object(1) + " is missing"), std::string::npos);
}

TEST_F(ChainWalTest, AMissingObjectAtTheFrontIsNamedToo) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b", "c", "d"});
  twin_.objects.erase(object(0));
  EXPECT_EQ(user_.content(kLife), "take_over: corrupt");
}

TEST_F(ChainWalTest, HoweverOftenADamagedChainIsTakenOverItStaysAsItIsAndIsRefused) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b", "c", "d"});
  const std::string whole(twin_.objects.find(object(1))->view());
  std::string damaged = whole;
  damaged[8] = damaged[damaged.size() - kChainHeader + 8] = 'x';
  for (const std::string& left : {std::string(), damaged}) {
    twin_.objects.erase(object(1));
    if (!left.empty()) {
      ASSERT_TRUE(user_.run(twin_.objects.put_if_absent(object(1), {core::Bytes(left)})));
    }
    const auto before = twin_.objects.names();
    for (int start = 0; start < 20; ++start) {
      twin_.reopen();
      const auto result = user_.run(twin_.store().take_over(kLife));
      ASSERT_FALSE(result) << "start " << start;
      EXPECT_EQ(result.error().code, Errc::corrupt);
      EXPECT_NE(result.error().context.find(object(1)), std::string::npos);
      ASSERT_EQ(twin_.objects.names(), before) << "start " << start;
    }
  }
  twin_.objects.erase(object(1));
  ASSERT_TRUE(user_.run(twin_.objects.put_if_absent(object(1), {core::Bytes(whole)})));
  EXPECT_EQ(user_.content(kLife), "0:a 1:b 2:c 3:d");
}

TEST_F(ChainWalTest, TakeoversThatNeverCatchUpLeaveOneSealAhead) {
  const auto wal = user_.create(kLife);
  append_all(*wal, std::vector<std::string>(12, "a"));
  const std::string whole(twin_.objects.find(object(1))->view());
  twin_.objects.erase(object(1));
  // What a follower is told that lists an object which is gone when it reads it.
  faults().phantoms = {object(1)};
  for (int start = 0; start < 12; ++start) {
    twin_.reopen();
    EXPECT_EQ(user_.run(twin_.store().take_over(kLife)).error().code, Errc::not_found);
  }
  faults() = {};
  // Marker and origin; one of the chain is gone, and the seal is there.
  EXPECT_EQ(twin_.objects.names().size(), 14u);
  EXPECT_EQ(user_.content(kLife), "take_over: corrupt");
  ASSERT_TRUE(user_.run(twin_.objects.put_if_absent(object(1), {core::Bytes(whole)})));
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  EXPECT_EQ(user_.replay(kLife)->size(), 12u);
}

TEST_F(ChainWalTest, ARemovalThatCannotReadAnObjectKeepsTheSeal) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b"});
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  // The process ends right after it marked the log as removed.
  ASSERT_TRUE(user_.run(
      twin_.objects.put_if_absent(chain_folder(kOwner) + "removed", {core::Bytes(std::string())})));
  twin_.reopen();
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  faults().unreadable = 100;
  EXPECT_FALSE(user_.run(twin_.store().remove(kLife)));
  faults() = {};
  EXPECT_TRUE(twin_.objects.find(object(2)));
  twin_.reopen();
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  ASSERT_TRUE(user_.run(twin_.store().remove(kLife)));
  EXPECT_EQ(twin_.objects.names(),
            (std::vector<std::string>{kMarker, object(2), chain_origin_name(kOwner),
                                      chain_folder(kOwner) + "removed"}));
}

TEST_F(ChainWalTest, AnObjectBehindAGapThatNobodyAcknowledgedIsNoPartOfTheChain) {
  const auto wal = user_.create(kLife);
  ASSERT_TRUE(user_.append(*wal, "a"));
  faults().lost_requests = 100;
  start(*wal, "b");
  twin_.here.world().run_for(2ms);
  faults() = {};
  start(*wal, "c");
  twin_.place().run_until([&] { return twin_.objects.find(object(2)).has_value(); });
  EXPECT_FALSE(twin_.objects.find(object(1)));
  faults().is_down = true;  // For the writer: it never gets through again.
  twin_.here.world().kill(core::NodeId{1});
  faults() = {};
  twin_.reopen();
  EXPECT_EQ(user_.content(kLife), "0:a");
}

TEST_F(ChainWalTest, NoSingleFlippedByteShortensTheChainOrChangesARecord) {
  const auto wal = user_.create(kLife);
  const std::vector<std::string> payloads = {"aaa", std::string(300, 'b'), "ccc"};
  append_all(*wal, payloads);
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  for (std::uint64_t number = 0; number < 4; ++number) {
    const std::size_t size = twin_.objects.find(object(number))->size();
    for (std::size_t at = 0; at < size; at += 3) {
      twin_.objects.flip(object(number), at);
      twin_.reopen();
      ASSERT_TRUE(user_.run(twin_.store().take_over(kLife))) << number << " " << at;
      const auto records = user_.replay(kLife);
      ASSERT_TRUE(records) << number << " " << at << ": " << records.error().context;
      ASSERT_EQ(records->size(), 3u);
      for (std::size_t i = 0; i < 3; ++i) {
        const auto& record = (*records)[i];
        ASSERT_TRUE(record.damage.empty() ? record.payload.view() == payloads[i] : i == number);
      }
      twin_.objects.flip(object(number), at);
    }
  }
}

TEST_F(ChainWalTest, AnObjectOfAnotherPlaceIsNoticed) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b", "c"});
  const std::string moved(twin_.objects.find(object(0))->view());
  twin_.objects.erase(object(1));
  ASSERT_TRUE(user_.run(twin_.objects.put_if_absent(object(1), {core::Bytes(moved)})));
  const auto result = user_.run(twin_.store().take_over(kLife));
  ASSERT_FALSE(result);
  EXPECT_NE(result.error().context.find("wrong location"), std::string::npos);
}

// As after two copies of a bucket were mixed: the place is right, and each checksum of its own.
TEST_F(ChainWalTest, AnObjectOfAnotherHistoryIsNoticed) {
  tests::SimChainTwin other;
  tests::WalUser its_user(other);
  const auto its_wal = its_user.create(kLife);
  for (const char* payload : {"x", "b"}) ASSERT_TRUE(its_user.append(*its_wal, payload));
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a"});
  ASSERT_TRUE(user_.run(twin_.objects.put_if_absent(object(1), {*other.objects.find(object(1))})));
  const auto result = user_.run(twin_.store().take_over(kLife));
  ASSERT_FALSE(result);
  EXPECT_NE(result.error().context.find("does not continue"), std::string::npos);
}

TEST_F(ChainWalTest, ALateArrivalBelowTheFirstNeededObjectIsNotLookedAt) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b", "c", "d"});
  const std::string old(twin_.objects.find(object(1))->view());
  ASSERT_TRUE(user_.run(wal->trim(4)));
  append_all(*wal, {"e"});
  ASSERT_TRUE(user_.run(wal->trim(4)));
  EXPECT_FALSE(twin_.objects.find(object(1)));
  EXPECT_TRUE(twin_.objects.find(object(4)));
  ASSERT_TRUE(user_.run(twin_.objects.put_if_absent(object(1), {core::Bytes(old)})));
  EXPECT_EQ(user_.content(kLife), "4:e");
}

TEST_F(ChainWalTest, TheNewestDurableObjectAndTheSealStay) {
  const auto wal = user_.create(kLife);
  append_all(*wal, {"a", "b"});
  ASSERT_TRUE(user_.run(wal->trim(2)));
  ASSERT_TRUE(user_.run(wal->trim(2)));         // No append has made the first trim durable.
  EXPECT_EQ(twin_.objects.names().size(), 4u);  // With marker and origin.
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  ASSERT_TRUE(user_.run(twin_.store().remove(kLife)));
  EXPECT_EQ(twin_.objects.names(),
            (std::vector<std::string>{kMarker, object(2), chain_origin_name(kOwner),
                                      chain_folder(kOwner) + "removed"}));
  EXPECT_EQ(user_.append(*wal, "late").error().code, Errc::fenced);
  EXPECT_EQ(user_.content(kLife), "");
}

TEST_F(ChainWalTest, ANewerFormatIsRefusedWithItsVersion) {
  const auto wal = user_.create(kLife);
  ASSERT_TRUE(user_.append(*wal, "a"));
  std::string newer(twin_.objects.find(object(0))->view());
  newer[4] = newer[newer.size() - kChainHeader + 4] = 9;
  twin_.objects.erase(object(0));
  ASSERT_TRUE(user_.run(twin_.objects.put_if_absent(object(0), {core::Bytes(newer)})));
  const auto result = user_.run(twin_.store().take_over(kLife));
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Errc::invalid);
  EXPECT_NE(result.error().context.find("version 9"), std::string::npos);
}

TEST_F(ChainWalTest, FromTheFirstLookToTheEndOfTheReplayEachObjectIsReadOnce) {
  constexpr int kRecords = 40;
  {
    const auto wal = user_.create(kLife);
    for (int i = 0; i < kRecords; ++i) ASSERT_TRUE(user_.append(*wal, std::string(1000, 'x')));
  }
  twin_.reopen();
  const std::uint64_t before = twin_.objects.counters().reads;
  ASSERT_TRUE(user_.run(twin_.logs->origin(kLife)));
  ASSERT_TRUE(user_.run(twin_.logs->take_over(kLife)));
  EXPECT_EQ(user_.replay(kLife)->size(), std::size_t{kRecords});
  // Beside them the seal, and the origin each time that the chain is followed.
  EXPECT_LE(twin_.objects.counters().reads - before, std::uint64_t{kRecords + 4});
}

TEST_F(ChainWalTest, ObjectsKeepTheirDistanceAndTheFirstAfterASilenceDoesNotWait) {
  ChainOptions options;
  options.least_between = 50ms;
  ChainStore paced(twin_.objects, twin_.timers, core::Random(1), "", options);
  ASSERT_TRUE(user_.run(paced.claim(tests::kCluster, core::StoreId{1, 2}, true)));
  const auto wal = std::move(*user_.run(paced.create({tests::kCluster, kLife, {}, 0})));
  const auto took = [&](const char* payload) {
    const core::Time before = twin_.here.world().now();
    EXPECT_TRUE(user_.append(*wal, payload));
    return twin_.here.world().now() - before;
  };
  EXPECT_LT(took("a"), 10ms);
  EXPECT_GE(took("b"), 40ms);
  twin_.here.world().run_for(1s);
  EXPECT_LT(took("c"), 10ms);
}

TEST_F(ChainWalTest, WhereOneProcessWritesADiskThatTakesNoSealIsReadAllTheSame) {
  {
    const auto wal = std::move(*user_.run(twin_.logs->create({tests::kCluster, kLife, {}, 0})));
    ASSERT_TRUE(user_.append(*wal, "a"));
  }
  twin_.reopen();
  faults().is_full = true;
  EXPECT_EQ(user_.run(twin_.logs->take_over(kLife)).error().code, Errc::full);
  ChainOptions options;
  options.is_alone = true;
  ChainStore alone(twin_.objects, twin_.timers, core::Random(1), "", options);
  ASSERT_TRUE(user_.run(alone.claim(tests::kCluster, core::StoreId{1, 2}, false)));
  ASSERT_TRUE(user_.run(alone.take_over(kLife)));
  EXPECT_EQ(user_.run(alone.replay(kLife, 0, 100))->size(), 1u);
  faults().is_full = false;
  ASSERT_TRUE(user_.run(alone.remove(kLife)));
  EXPECT_EQ(user_.run(alone.lives(kLife.node))->size(), 0u);
}

TEST_F(ChainWalTest, TheProbeRefusesAStoreThatOverwritesOrListsLate) {
  EXPECT_TRUE(user_.run(twin_.logs->probe()));
  EXPECT_EQ(twin_.objects.names(), std::vector<std::string>{kMarker});
  faults().ignores_if_absent = true;
  EXPECT_EQ(user_.run(twin_.logs->probe()).error().code, Errc::invalid);
  faults() = {};
  faults().list_lag = 1h;
  EXPECT_EQ(user_.run(twin_.logs->probe()).error().code, Errc::invalid);
}

}  // namespace chain_wal_test
}  // namespace
}  // namespace adapters
