#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/base/support/golden.h"
#include "tests/streams/adapters/wal_twins.h"

namespace adapters {
namespace {
namespace segment_wal_test {

using core::Errc;
using testing::HasSubstr;
using namespace std::chrono_literals;

constexpr core::Life kLife{core::NodeId{1}, core::Epoch{7}};
const WalOwner kOwner{tests::kCluster, kLife};
/// Two records of one byte fill a segment, and a record of 100 bytes spans two.
constexpr SegmentWalOptions kTiny{.segment_bytes = 70, .max_segment_bytes = 80};

class SegmentWalTest : public testing::Test {
 protected:
  /// Appends each letter as a record.
  void append(const std::string& letters) {
    for (const char letter : letters) ASSERT_TRUE(user_.append(*wal_, std::string(1, letter)));
  }
  core::Result<void> take_over(std::uint64_t length = 0) {
    return user_.run(twin_.logs->take_over_complete(kLife, length));
  }
  core::Bytes object(std::uint64_t number) {
    return twin_.objects.find(chain_name(kOwner, number)).value();
  }
  void replace(std::uint64_t number, const core::Bytes& content) {
    twin_.objects.erase(chain_name(kOwner, number));
    ASSERT_TRUE(user_.run(twin_.objects.put_if_absent(chain_name(kOwner, number), {content})));
  }
  /// The takeover must name the problem and change nothing.
  void expect_refusal(const std::string& text, std::uint64_t length = 0) {
    const std::vector<std::string> before = twin_.objects.names();
    const auto taken = take_over(length);
    ASSERT_FALSE(taken);
    EXPECT_EQ(taken.error().code, Errc::corrupt);
    EXPECT_THAT(taken.error().context, HasSubstr(text));
    EXPECT_EQ(twin_.objects.names(), before);
  }

  tests::SimSegmentTwin twin_{kTiny};
  tests::WalUser user_{twin_};
  std::unique_ptr<ports::Wal> wal_ = user_.create(kLife);
};

TEST_F(SegmentWalTest, TheSealStopsTheCreationOfTheNextSegmentEvenAfterTheRemoval) {
  append("ab");
  ASSERT_TRUE(take_over());
  ASSERT_TRUE(user_.run(twin_.store().remove(kLife)));
  EXPECT_EQ(user_.append(*wal_, "c").error().code, Errc::fenced);
}

TEST_F(SegmentWalTest, AResentCreationDoesNotReviveARemovedWal) {
  append("abc");
  const ports::SegmentWrite resent{chain_name(kOwner, 1), 3, 0, {object(1)}};
  ASSERT_TRUE(take_over());
  ASSERT_TRUE(user_.run(twin_.store().remove(kLife)));
  EXPECT_FALSE(user_.run(twin_.objects.write(resent)));
  EXPECT_EQ(user_.append(*wal_, "d").error().code, Errc::fenced);
  EXPECT_FALSE(twin_.objects.find(chain_name(kOwner, 0)));
  EXPECT_TRUE(object(1).empty() && object(2).empty());
}

TEST_F(SegmentWalTest, ASealedWalIsNotTrimmed) {
  append("abcde");
  ASSERT_TRUE(take_over());
  EXPECT_FALSE(user_.run(wal_->trim(5)));
  EXPECT_EQ(user_.content(kLife), "0:a 1:b 2:c 3:d 4:e");
}

TEST_F(SegmentWalTest, ATakeoverDoesNotDependOnTheListing) {
  twin_.objects.faults().list_lag = 1h;
  append("abcde");
  ASSERT_TRUE(user_.run(wal_->trim(2)));
  EXPECT_EQ(user_.content(kLife), "2:c 3:d 4:e");
}

TEST_F(SegmentWalTest, AFullStoreRefusesAnAppendButAllowsATrim) {
  append("abc");
  twin_.objects.faults().is_full = true;
  EXPECT_EQ(user_.append(*wal_, "refused").error().code, Errc::full);
  ASSERT_TRUE(user_.run(wal_->trim(2)));
  twin_.objects.faults().is_full = false;
  append("d");
  EXPECT_EQ(user_.content(kLife), "2:c 3:d");
}

TEST_F(SegmentWalTest, ARecordWithoutItsLastPieceEndsTheWal) {
  append("a");
  ASSERT_TRUE(user_.append(*wal_, std::string(100, 'x')));
  twin_.objects.erase(chain_name(kOwner, 2));
  expect_refusal("lacks its newest records", 2);
  EXPECT_EQ(user_.content(kLife), "0:a");
}

TEST_F(SegmentWalTest, EachMissingSegmentIsNamedAndCanBeRestored) {
  append("abcdefg");
  ASSERT_TRUE(user_.run(wal_->trim(2)));
  for (std::uint64_t number = 1; number <= 3; ++number) {
    const core::Bytes content = object(number);
    twin_.objects.erase(chain_name(kOwner, number));
    expect_refusal(chain_name(kOwner, number), 7);
    replace(number, content);
  }
  EXPECT_EQ(user_.content(kLife), "2:c 3:d 4:e 5:f 6:g");
}

TEST_F(SegmentWalTest, TheOnlySegmentOfATrimmedWalIsMissed) {
  append("abc");
  ASSERT_TRUE(user_.run(wal_->trim(3)));
  twin_.objects.erase(chain_name(kOwner, 1));
  expect_refusal("is missing");
}

TEST_F(SegmentWalTest, AShortenedOrMisplacedSegmentIsCorrupt) {
  append("abcde");
  const core::Bytes whole = object(1);
  replace(1, whole.slice(0, whole.size() - 1));
  expect_refusal("record 3 at position 33 is truncated");
  replace(1, whole.slice(0, whole.size() / 2));
  expect_refusal("record 3 at position 0 is missing");
  replace(1, object(0));
  expect_refusal("belongs to another object");
}

TEST_F(SegmentWalTest, EveryChangedByteIsDetected) {
  append("abc");
  for (const std::string& name : {chain_origin_name(kOwner), chain_name(kOwner, 0)}) {
    for (std::uint64_t at = 0; at < twin_.objects.find(name)->size(); ++at) {
      twin_.objects.flip(name, at);
      bool is_damaged = false;
      const auto scanned = user_.run(twin_.logs->scan(
          kLife, [&](const ports::WalRecord& record) { is_damaged |= !record.damage.empty(); }));
      EXPECT_TRUE(scanned ? is_damaged : scanned.error().code == Errc::corrupt) << name << at;
      twin_.objects.flip(name, at);
    }
  }
}

TEST_F(SegmentWalTest, AReaderWithoutASealContinuesBehindWhatTheWriterTrims) {
  append("abcde");
  SegmentWalOptions options = kTiny;
  options.is_only_looking = true;
  SegmentWalStore looking(twin_.objects, twin_.timers, core::Random(1), "", options);
  ASSERT_TRUE(user_.run(looking.claim(tests::kCluster, {}, false)));
  ASSERT_EQ(user_.run(looking.replay(kLife, 0, 100))->size(), 2U);
  ASSERT_TRUE(user_.run(wal_->trim(4)));
  EXPECT_EQ(user_.run(looking.replay(kLife, 2, 100)).value().at(0).payload.view(), "e");
  append("f");
}

TEST_F(SegmentWalTest, TheStoredBytesMatchTheGoldenFile) {
  append("abc");
  ASSERT_TRUE(user_.append(*wal_, std::string(100, 'x')));
  ASSERT_TRUE(user_.run(wal_->trim(2)));
  const std::vector<std::pair<std::string, std::size_t>> objects{{chain_origin_name(kOwner), 84},
                                                                 {chain_name(kOwner, 1), 33},
                                                                 {chain_name(kOwner, 2), 80},
                                                                 {chain_name(kOwner, 3), 52}};
  std::string written;
  for (const auto& [name, size] : objects) written += twin_.objects.find(name)->view();
  const core::Bytes stored(tests::golden("streams/segment_wal_1.bin", written));
  EXPECT_TRUE(stored.view() == written);

  tests::SimSegmentTwin twin(kTiny);
  tests::WalUser user(twin);
  std::size_t at = 0;
  for (const auto& [name, size] : objects) {
    ASSERT_TRUE(user.run(twin.objects.put_if_absent(name, {stored.slice(at, size)})));
    at += size;
  }
  EXPECT_EQ(user.content(kLife), "2:c 3:" + std::string(100, 'x'));
}

struct Outcomes {
  std::map<std::uint64_t, std::string> acknowledged;  // By sequence.
  std::vector<std::string> refused;
  std::uint64_t trimmed = 0;
  bool is_fenced = false;
};

/// A node that is fenced in the command log cannot upload, so its backlog limits its appends.
constexpr int kMaxAppends = 400;

ports::Task<void> write_until_fenced(sim::SimWorld& world, ports::Wal& wal, Outcomes& outcomes) {
  core::Random& random = world.random();
  const std::uint64_t longest_pause = 1 + random.below(20'000);
  for (int number = 0; number < kMaxAppends; ++number) {
    co_await world.pass(core::Time(static_cast<std::int64_t>(random.below(longest_pause))));
    const std::string payload =
        std::to_string(number) + std::string(random.chance(20) ? random.below(300) : 0, 'x');
    std::vector<core::Bytes> parts(1, core::Bytes(payload));
    const auto record = co_await wal.append(std::move(parts));
    outcomes.is_fenced = !record && record.error().code == Errc::fenced;
    if (outcomes.is_fenced) co_return;
    if (!record) outcomes.refused.push_back(payload);
    if (record) outcomes.acknowledged[record->sequence] = payload;
    if (record && random.chance(20)) {
      outcomes.trimmed = std::max(outcomes.trimmed, random.below(record->sequence + 2));
      world.spawn(core::NodeId{1}, [](ports::Wal& of, std::uint64_t first) -> ports::Task<void> {
        (void)co_await of.trim(first);
      }(wal, outcomes.trimmed));
    }
  }
}

void check_seed(std::uint64_t seed, int& fenced_writers) {
  constexpr core::NodeId kWriter{1};
  constexpr core::NodeId kTaker{2};
  sim::SimWorld world(seed);
  sim::SimTimers timers(world);
  sim::SimStore objects(world);
  core::Random& random = world.random();
  SegmentWalOptions options = kTiny;
  options.backoff = {.first = 1ms, .longest = 10ms, .give_up_after = 5ms};
  SegmentWalStore writer(objects, timers, core::Random(seed), "", options);
  SegmentWalStore taker(objects, timers, core::Random(seed + 1), "", options);
  for (SegmentWalStore* store : {&writer, &taker}) {
    ASSERT_TRUE(world.run(kWriter, store->claim(tests::kCluster, {1, 2}, true)));
  }
  const auto wal = std::move(*world.run(kWriter, writer.create({tests::kCluster, kLife})));
  sim::StoreFaults& faults = objects.faults();
  for (std::uint64_t* percent : {&faults.lost_answers, &faults.lost_requests, &faults.late_requests,
                                 &faults.duplicated, &faults.unavailable}) {
    *percent = random.below(20);
  }
  faults.late_by = core::Time(static_cast<std::int64_t>(1 + random.below(500'000)));

  Outcomes outcomes;
  world.spawn(kWriter, write_until_fenced(world, *wal, outcomes));
  for (int i = 0; i < 5; ++i) {
    world.run_for(core::Time(static_cast<std::int64_t>(random.below(40'000))));
    faults.is_full = random.chance(20);
    if (random.chance(30)) world.pause(kWriter);
    if (random.chance(60)) world.resume(kWriter);
  }
  faults.is_full = false;
  faults.unavailable = 0;
  if (random.chance(30)) world.kill(kWriter);
  core::Result<void> taken;
  do {
    taken = world.run(kTaker, taker.take_over_complete(kLife, outcomes.acknowledged.size()));
    ASSERT_TRUE(taken || taken.error().code == Errc::unknown) << taken.error().context;
  } while (!taken);
  std::map<std::uint64_t, std::string> replayed;
  for (std::uint64_t from = 0;;) {
    const auto records = world.run(kTaker, taker.replay(kLife, from, 100)).value();
    if (records.empty()) break;
    for (const ports::WalRecord& record : records)
      replayed[record.sequence] = record.payload.view();
    from = records.back().sequence + 1;
  }
  if (random.chance(70)) (void)world.run(kTaker, taker.remove(kLife));
  world.run_for(random.chance(50) ? 1s : 0s);
  world.resume(kWriter);
  world.run_for(10s);
  fenced_writers += outcomes.is_fenced ? 1 : 0;

  for (const auto& [sequence, payload] : outcomes.acknowledged) {
    if (sequence >= outcomes.trimmed) {
      ASSERT_EQ(replayed[sequence], payload) << sequence;
    }
  }
  for (const auto& [sequence, payload] : replayed) {
    ASSERT_EQ(std::ranges::count(outcomes.refused, payload), 0) << sequence;
  }
  world.kill(kWriter);
}

TEST(SegmentWalSimulationTest, NoAcknowledgedRecordIsLostAndNoRefusedOneAppears) {
  int fenced_writers = 0;
  for (std::uint64_t seed = 1; seed <= 1000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    check_seed(seed, fenced_writers);
  }
  EXPECT_GT(fenced_writers, 400);
}

}  // namespace segment_wal_test
}  // namespace
}  // namespace adapters
