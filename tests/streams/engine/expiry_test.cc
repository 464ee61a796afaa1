#include "streams/engine/lifecycle/expiry.h"

#include <gtest/gtest.h>

namespace drivers {
namespace {
namespace expiry_test {

constexpr core::StreamId kId{1};
constexpr core::WallMs kLeastSlack = 60'000;
constexpr core::Life kLife{core::NodeId{1}, core::Epoch{2}};

stream::StreamRow row_with_ttl(std::uint64_t ttl_s, core::WallMs touched_ms) {
  stream::StreamRow row;
  row.owner = kLife;
  row.name = "/a";
  row.config.ttl_s = ttl_s;
  row.touched_ms = touched_ms;
  return row;
}

core::PlausibleTime at(core::WallMs ms) {
  return core::PlausibleTime::exact(ms);
}

stream::View view_of(const stream::StreamRow& row) {
  stream::View view;
  view.streams.put(kId, row);
  return view;
}

stream::TouchStreams all_unsaved(const Expiry& expiry, const stream::View& view) {
  core::StreamId from{1};
  auto uses = expiry.all_unsaved(view, kLife, from, 10);
  EXPECT_EQ(from, Expiry::kNoMore);
  return uses;
}

TEST(ExpiryTest, AStreamWithoutALifetimeNeverExpires) {
  const Expiry expiry(kLife, kLeastSlack);
  EXPECT_FALSE(expiry.is_expired(kId, stream::StreamRow{}, at(core::WallMs{1} << 50)));
}

TEST(ExpiryTest, ATtlRunsFromTheLastUse) {
  Expiry expiry(kLife, kLeastSlack);
  const stream::StreamRow row = row_with_ttl(10, 1'000);
  EXPECT_FALSE(expiry.is_expired(kId, row, at(10'999)));
  EXPECT_TRUE(expiry.is_expired(kId, row, at(11'000)));
  expiry.touch(kId, row, at(5'000));
  EXPECT_FALSE(expiry.is_expired(kId, row, at(14'999)));
  EXPECT_TRUE(expiry.is_expired(kId, row, at(15'000)));
}

TEST(ExpiryTest, AUseByAClockThatWentBackShortensNothing) {
  Expiry expiry(kLife, kLeastSlack);
  const stream::StreamRow row = row_with_ttl(10, 8'000);
  expiry.touch(kId, row, core::PlausibleTime({2'000, 2'000, std::chrono::seconds(8)}));
  EXPECT_FALSE(expiry.is_expired(kId, row, at(17'999)));
}

TEST(ExpiryTest, AfterACrashEveryStreamCountsAsUsedAtTheStart) {
  Expiry expiry(kLife, kLeastSlack);
  const stream::StreamRow row = row_with_ttl(10, 1'000);
  expiry.assume_used(at(50'000));
  EXPECT_FALSE(expiry.is_expired(kId, row, at(59'999)));
  EXPECT_TRUE(expiry.is_expired(kId, row, at(60'000)));
}

TEST(ExpiryTest, IfTheLogHeardOfEachSlackAStreamOutlivesACrashByOne) {
  Expiry expiry(kLife, kLeastSlack);
  expiry.assume_slack(at(900'000));
  const stream::StreamRow row = row_with_ttl(1'000, 1'000);
  EXPECT_FALSE(expiry.is_expired(kId, row, at(1'100'999)));
  EXPECT_TRUE(expiry.is_expired(kId, row, at(1'101'000)));
  const stream::StreamRow late = row_with_ttl(1'000, 850'000);  // It was not used after the crash.
  EXPECT_FALSE(expiry.is_expired(kId, late, at(1'899'999)));
  EXPECT_TRUE(expiry.is_expired(kId, late, at(1'900'000)));
}

TEST(ExpiryTest, AUseThatIsASlackYoungerThanWhatTheLogKnowsMustBeToldFirst) {
  Expiry expiry(kLife, kLeastSlack);
  EXPECT_FALSE(expiry.touch(kId, row_with_ttl(1'000, 1'000), at(101'000)));
  EXPECT_TRUE(expiry.touch(kId, row_with_ttl(1'000, 1'000), at(101'001)));
  EXPECT_FALSE(expiry.touch(kId, row_with_ttl(1'000, 101'001), at(101'002)));
  EXPECT_FALSE(expiry.touch(kId, row_with_ttl(10, 101'001), at(161'001)))
      << "a minute, if it is short";
  EXPECT_FALSE(expiry.touch(kId, stream::StreamRow{}, at(core::WallMs{1} << 40)));
}

TEST(ExpiryTest, AnExpiryTimeIsFixed) {
  Expiry expiry(kLife, kLeastSlack);
  stream::StreamRow row;
  row.config.expires_at_ms = 5'000;
  expiry.watch(kId, row, at(1'000));
  expiry.touch(kId, row, at(4'999));
  EXPECT_FALSE(expiry.is_expired(kId, row, at(4'999)));
  EXPECT_TRUE(expiry.is_expired(kId, row, at(5'000)));
}

TEST(ExpiryTest, TheLargestTtlDoesNotOverflow) {
  const Expiry expiry(kLife, kLeastSlack);
  EXPECT_FALSE(
      expiry.is_expired(kId, row_with_ttl(~std::uint64_t{0}, 1'000), at(core::WallMs{1} << 40)));
}

TEST(ExpiryTest, WatchedStreamsAreDueOnceTheirTimeIsUp) {
  Expiry expiry(kLife, kLeastSlack);
  const stream::StreamRow row = row_with_ttl(10, 1'000);
  const stream::View view = view_of(row);
  EXPECT_TRUE(expiry.due(view, at(20'000), 10).empty());  // Nobody watches it.
  expiry.watch(kId, row, at(1'000));
  EXPECT_TRUE(expiry.due(view, at(10'000), 10).empty());
  EXPECT_EQ(expiry.due(view, at(20'000), 10), std::vector<core::StreamId>{kId});
  expiry.forget(kId);
  EXPECT_TRUE(expiry.due(view, at(20'000), 10).empty());
}

TEST(ExpiryTest, WhatIsStillThereIsDueAgainASecondLater) {
  Expiry expiry(kLife, kLeastSlack);
  const stream::StreamRow row = row_with_ttl(10, 1'000);
  const stream::View view = view_of(row);
  expiry.watch(kId, row, at(1'000));
  EXPECT_EQ(expiry.due(view, at(20'000), 10).size(), 1u);
  EXPECT_EQ(expiry.due(view, at(20'999), 10).size(), 0u);
  EXPECT_EQ(expiry.due(view, at(21'000), 10).size(), 1u);
  expiry.touch(kId, row, at(21'500));
  EXPECT_EQ(expiry.due(view, at(22'000), 10).size(), 0u);
  EXPECT_EQ(expiry.due(view, at(31'499), 10).size(), 0u);
  EXPECT_EQ(expiry.due(view, at(31'500), 10).size(), 1u);
}

TEST(ExpiryTest, ManyAreDueInPortions) {
  Expiry expiry(kLife, kLeastSlack);
  stream::View view;
  for (std::uint64_t id = 1; id <= 5; ++id) {
    view.streams.put(core::StreamId{id}, row_with_ttl(10, 1'000));
    expiry.watch(core::StreamId{id}, row_with_ttl(10, 1'000), at(1'000));
  }
  EXPECT_EQ(expiry.due(view, at(20'000), 3).size(), 3u);
  EXPECT_EQ(expiry.due(view, at(20'000), 3).size(), 2u);
  EXPECT_EQ(expiry.due(view, at(20'000), 3).size(), 0u);
}

TEST(ExpiryTest, AUseIsSavedOnceTheLogIsFarEnoughBehind) {
  Expiry expiry(kLife, kLeastSlack);
  const stream::StreamRow row = row_with_ttl(100, 1'000);  // A slack of 10 s.
  const stream::View view = view_of(row);
  expiry.touch(kId, row, at(5'999));
  EXPECT_TRUE(expiry.unsaved(view, kLife, 10).streams.empty());
  EXPECT_EQ(all_unsaved(expiry, view), (stream::TouchStreams{kLife, {kId}, {5'999}}));
  expiry.touch(kId, row, at(6'000));
  EXPECT_EQ(expiry.unsaved(view, kLife, 10), (stream::TouchStreams{kLife, {kId}, {6'000}}));
  EXPECT_TRUE(expiry.unsaved(view, kLife, 10).streams.empty());  // Under way.
  expiry.save_again({kId});
  EXPECT_EQ(expiry.unsaved(view, kLife, 10), (stream::TouchStreams{kLife, {kId}, {6'000}}));
}

TEST(ExpiryTest, AllUsesAreSavedInPortions) {
  Expiry expiry(kLife, kLeastSlack);
  stream::View view;
  for (std::uint64_t id = 1; id <= 5; ++id) {
    view.streams.put(core::StreamId{id}, row_with_ttl(100, 1'000));
    expiry.touch(core::StreamId{id}, row_with_ttl(100, 1'000), at(2'000));
  }
  core::StreamId from{1};
  EXPECT_EQ(expiry.all_unsaved(view, kLife, from, 3).streams.size(), 3u);
  EXPECT_EQ(from, core::StreamId{4});
  EXPECT_EQ(expiry.all_unsaved(view, kLife, from, 3).streams.size(), 2u);
  EXPECT_EQ(from, Expiry::kNoMore);
}

TEST(ExpiryTest, ACleanStopSavesWhatACrashLeftUnknown) {
  Expiry expiry(kLife, kLeastSlack);
  const stream::StreamRow row = row_with_ttl(100, 1'000);
  const stream::View view = view_of(row);
  expiry.assume_used(at(50'000));
  expiry.watch(kId, row, at(1'000));
  EXPECT_TRUE(expiry.unsaved(view, kLife, 10).streams.empty());
  EXPECT_EQ(all_unsaved(expiry, view), (stream::TouchStreams{kLife, {kId}, {50'000}}));
}

TEST(ExpiryTest, AStreamThatIsDatedInTheFutureExpiresByItsOwnersMonotonicClock) {
  Expiry expiry(kLife, kLeastSlack);
  stream::StreamRow row = row_with_ttl(10, 9'000'000);
  expiry.touch(kId, row, at(5'000));
  EXPECT_FALSE(expiry.is_expired(kId, row, at(14'999)));
  EXPECT_TRUE(expiry.is_expired(kId, row, at(15'000)));
  row.epoch = core::Epoch{2};
  EXPECT_FALSE(expiry.is_expired(kId, row, at(15'000))) << "another node has owned it meanwhile";
}

}  // namespace expiry_test
}  // namespace
}  // namespace drivers
