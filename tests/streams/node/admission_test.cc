#include "streams/node/admission.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/base/log.h"
#include "sim/base/timers.h"
#include "sim/streams/store.h"
#include "sim/streams/wal.h"
#include "streams/model/object/data_object.h"

namespace drivers {
namespace {

using core::Epoch;
using core::Errc;
using core::Index;
using core::Life;
using core::NodeId;
using testing::HasSubstr;

constexpr NodeId kNode{1};
constexpr Life kFirst{kNode, Epoch{1}};
constexpr Life kSecond{kNode, Epoch{2}};
const core::WalPlace kPlace{core::StoreKind::local_wal, "file:///here", {1, 2}};
const core::WalPlace kElsewhere{core::StoreKind::chain_wal, "chain+file:///there", {3, 4}};

/// A node in its second life; the log of the first one is not recovered.
cluster::Nodes nodes() {
  cluster::Nodes all;
  all.rows[kNode] = cluster::NodeRow{.epoch = Epoch{2}, .address = "", .opened = Epoch{1}};
  all.lives = {{.life = kFirst, .wal = kPlace}};
  return all;
}

FoundWal wal_of(Life life, std::uint64_t begun_at, bool has_records = true) {
  return FoundWal{life, {{5, 6}, life, Index{begun_at}}, has_records};
}

core::Result<void> check(const cluster::Nodes& all, const std::vector<FoundWal>& found,
                         const core::WalPlace& place = kPlace) {
  return check_wals(all, kNode, Index{100}, place, found);
}

TEST(CheckWalsTest, EverythingIsWhereTheCommandLogSays) {
  EXPECT_TRUE(check(nodes(), {wal_of(kFirst, 90)}));
}

TEST(CheckWalsTest, ALogThatIsNotThereIsMissed) {
  const auto checked = check(nodes(), {});
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().code, Errc::not_found);
  EXPECT_THAT(checked.error().context, HasSubstr("node 1 epoch 1"));
  EXPECT_THAT(checked.error().context, HasSubstr("file:///here"));
  EXPECT_THAT(checked.error().context,
              HasSubstr("clouduler admin abandon-wal 1 1 --i-accept-loss"));
}

TEST(CheckWalsTest, AnotherPlaceIsRefusedAndBothAreNamed) {
  const auto checked = check(nodes(), {wal_of(kFirst, 90)}, kElsewhere);
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().code, Errc::not_found);
  EXPECT_THAT(checked.error().context, HasSubstr(kPlace.url));
  EXPECT_THAT(checked.error().context, HasSubstr(kElsewhere.url));
}

TEST(CheckWalsTest, ThePlaceMayHaveMovedWithItsMarker) {
  core::WalPlace moved = kPlace;
  moved.url = "file:///moved";
  EXPECT_TRUE(check(nodes(), {wal_of(kFirst, 90)}, moved));
}

TEST(CheckWalsTest, LogsOfOtherNodesAreNotLookedFor) {
  cluster::Nodes all = nodes();
  all.lives[0].life.node = NodeId{7};
  EXPECT_TRUE(check(all, {}));
}

// P09
TEST(CheckWalsTest, ACommandLogThatWentBackIsRefused) {
  for (const FoundWal& found : {wal_of({kNode, Epoch{3}}, 90),  // A life that it never registered,
                                wal_of(kSecond, 90),     // records of a life that had no log yet,
                                wal_of(kFirst, 101)}) {  // a log begun in its future.
    const auto checked = check(nodes(), {wal_of(kFirst, 90), found});
    ASSERT_FALSE(checked);
    EXPECT_EQ(checked.error().code, Errc::corrupt);
    EXPECT_THAT(checked.error().context, HasSubstr("Restore the newest command log"));
  }
}

TEST(CheckWalsTest, WhatACrashLeftBetweenTwoStepsIsFine) {
  cluster::Nodes all = nodes();
  EXPECT_TRUE(check(all, {wal_of(kFirst, 90), wal_of(kSecond, 95, false)}))
      << "the crash came before the command log heard of it";
  all.lives.clear();
  EXPECT_TRUE(check(all, {wal_of(kFirst, 90)})) << "recovered, and not yet removed";
}

// ---- the whole admission over simulated stores -------------------------------------------------

class AdmissionTest : public testing::Test {
 protected:
  AdmissionTest() {
    EXPECT_TRUE(world_.run(kNode, proposer_.start()));
    ports::asio::co_spawn(world_.executor(kNode), proposer_.run(),
                          [](std::exception_ptr, core::Result<void>) {});
  }
  ~AdmissionTest() override { world_.kill(kNode); }

  core::Result<Admission::Admitted> admit(const std::string& label = "test",
                                          std::uint64_t drawn = 7) {
    AdmissionOptions options{.node = kNode,
                             .label = label,
                             .fresh_identity = {drawn, 1},
                             .fresh_objects = {drawn, 2},
                             .fresh_wal = {drawn, 3}};
    Admission admission(proposer_, log_, store_, wals_, std::move(options));
    return world_.run(kNode, admission.run());
  }
  void propose(stream::Command command) {
    const auto outcome = world_.run(kNode, proposer_.propose(std::move(command)));
    ASSERT_TRUE(outcome && outcome->holds());
  }
  /// A life with a log that nobody has recovered.
  void live_and_die() {
    const auto admitted = admit();
    ASSERT_TRUE(admitted) << admitted.error().context;
    propose(cluster::RegisterNode{.node = kNode, .address = "", .token = 1});
    const auto [index, checksum] = proposer_.position();
    const ports::WalOrigin origin{proposer_.view()->nodes.cluster.identity, kFirst, index,
                                  checksum};
    auto wal = world_.run(kNode, wals_.create(origin));
    ASSERT_TRUE(wal);
    wal_ = std::move(*wal);
    propose(cluster::OpenWal{kFirst, admitted->wal_place});
  }

  sim::SimWorld world_{1};
  sim::SimTimers timers_{world_};
  sim::SimLogStore log_store_;
  sim::SimLog log_{world_, log_store_, world_.executor(kNode)};
  sim::SimStore store_{world_};
  sim::SimWalStore wals_{world_};
  Proposer proposer_{world_.executor(kNode), log_, timers_};
  std::unique_ptr<ports::Wal> wal_;  // Of the first life.
};

TEST_F(AdmissionTest, AnEmptyLogIsFoundedOnceAndItsStoresAreMarked) {
  ASSERT_TRUE(admit("test", 7));
  ASSERT_TRUE(admit("test", 8));
  EXPECT_EQ(proposer_.view()->nodes.cluster.identity, (core::ClusterIdentity{7, 1}));
  EXPECT_EQ(store_.names(),
            std::vector<std::string>{core::marker_name({7, 1}, core::StoreKind::objects)});
}

TEST_F(AdmissionTest, AnotherLabelIsRefused) {
  ASSERT_TRUE(admit("test"));
  const auto admitted = admit("other");
  ASSERT_FALSE(admitted);
  EXPECT_EQ(admitted.error().code, Errc::invalid);
  EXPECT_THAT(admitted.error().context, HasSubstr("--cluster-id other"));
}

TEST_F(AdmissionTest, AnEmptiedObjectStoreIsRefused) {
  live_and_die();
  store_.erase(store_.names().front());
  const auto admitted = admit();
  ASSERT_FALSE(admitted);
  EXPECT_EQ(admitted.error().code, Errc::not_found);
}

TEST_F(AdmissionTest, AnObjectStoreThatIsAwayIsCheckedLater) {
  live_and_die();
  store_.faults().is_down = true;
  const auto admitted = admit();
  ASSERT_TRUE(admitted) << admitted.error().context;
  EXPECT_FALSE(admitted->is_store_checked);
}

TEST_F(AdmissionTest, AnEmptiedWalDirectoryIsRefusedWithTheWayOut) {
  live_and_die();
  wals_.lose_everything();
  const auto admitted = admit();
  ASSERT_FALSE(admitted);
  EXPECT_EQ(admitted.error().code, Errc::not_found);
  EXPECT_THAT(admitted.error().context, HasSubstr("clouduler admin abandon-wal 1 1"));
}

TEST_F(AdmissionTest, AnEmptiedWalDirectoryIsFineWhenAllOfItWasRecovered) {
  live_and_die();
  propose(cluster::RecoverLife{kFirst, kFirst});
  wals_.lose_everything();
  EXPECT_TRUE(admit());
}

/// A process with another end of the log, as after a restored copy that went on: it knows neither
/// that the first life had a write-ahead log nor what was begun after.
class ForkedLogTest : public AdmissionTest {
 protected:
  ForkedLogTest() {
    live_and_die();
    const auto entries = world_.run(kNode, log_.read(Index{0}, 100));
    EXPECT_TRUE(entries);
    std::vector<std::string> kept;
    for (const ports::LogEntry& entry : *entries) kept.push_back(entry.payload);
    kept.resize(1);  // Its founding.
    forked_store_.append(kept);
    EXPECT_TRUE(world_.run(kNode, forked_.start()));
    ports::asio::co_spawn(world_.executor(kNode), forked_.run(),
                          [](std::exception_ptr, core::Result<void>) {});
  }
  ~ForkedLogTest() override { world_.kill(kNode); }

  core::Result<Admission::Admitted> admit_forked() {
    AdmissionOptions options{.node = kNode,
                             .label = "test",
                             .fresh_identity = {9, 1},
                             .fresh_objects = {9, 2},
                             .fresh_wal = {9, 3}};
    Admission admission(forked_, forked_log_, store_, wals_, std::move(options));
    return world_.run(kNode, admission.run());
  }
  void propose_forked(stream::Command command) {
    const auto outcome = world_.run(kNode, forked_.propose(std::move(command)));
    ASSERT_TRUE(outcome && outcome->holds());
  }
  bool append_to_first() {
    std::vector<core::Bytes> parts;
    parts.emplace_back(std::string("acknowledged"));
    return world_.run(kNode, wal_->append(std::move(parts))).has_value();
  }

  sim::SimLogStore forked_store_;
  sim::SimLog forked_log_{world_, forked_store_, world_.executor(kNode)};
  Proposer forked_{world_.executor(kNode), forked_log_, timers_};
};

// P09
TEST_F(ForkedLogTest, ALogThatWentBackAndOnDoesNotTakeAnUnknownWalForARecoveredOne) {
  ASSERT_TRUE(append_to_first());
  // Two lives with logs elsewhere, so that by its epoch the first one could be over and done with.
  for (const std::uint64_t epoch : {1U, 2U}) {
    propose_forked(cluster::RegisterNode{.node = kNode, .address = "x", .token = 10 + epoch});
    const Life life{kNode, Epoch{epoch}};
    propose_forked(cluster::OpenWal{life, kElsewhere});
    propose_forked(cluster::RecoverLife{life, life});
  }
  const auto admitted = admit_forked();
  ASSERT_FALSE(admitted);
  EXPECT_EQ(admitted.error().code, Errc::corrupt);
  EXPECT_THAT(admitted.error().context, HasSubstr("to have the running checksum"));
  EXPECT_TRUE(append_to_first()) << "what is refused is left as it is";
}

TEST_F(ForkedLogTest, WhatIsAheadOfTheCommandLogIsNotSealed) {
  const auto admitted = admit_forked();
  ASSERT_FALSE(admitted);
  EXPECT_EQ(admitted.error().code, Errc::corrupt);
  EXPECT_THAT(admitted.error().context, HasSubstr("Restore the newest command log"));
  EXPECT_TRUE(append_to_first());
}

// P09
TEST_F(AdmissionTest, AnObjectThatTheLogNeverHandedOutMeansThatTheLogIsOld) {
  live_and_die();
  const stream::DataObject object{{7, 1}, kFirst, core::ObjectId{5}};
  ASSERT_TRUE(world_.run(kNode, store_.put_if_absent(name_of(object), {core::Bytes()})));
  const auto admitted = admit();
  ASSERT_FALSE(admitted);
  EXPECT_EQ(admitted.error().code, Errc::corrupt);
  EXPECT_THAT(admitted.error().context, HasSubstr(name_of(object)));
}

}  // namespace
}  // namespace drivers
