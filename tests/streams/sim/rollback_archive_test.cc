#include <gmock/gmock.h>

#include "streams/engine/log/archive_store.h"
#include "streams/model/features.h"
#include "streams/model/state/rollback_audit.h"
#include "streams/node/fsck/checker.h"
#include "streams/ports/generation.h"
#include "tests/streams/sim/rollback_world.h"

// The log archive, the entries that WALs carry, generation markers and changes of the log's server
// as protection against a command log that is behind the stores.

namespace sim {
namespace {
namespace rollback_archive_test {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* kRemedy = "clouduler admin recover";
constexpr const char* kCarried = "(it carries entry";

class RollbackArchiveTest : public RollbackWorld {
 protected:
  void archive_only_on_demand() {
    for (const core::NodeId id : {kFirst, kSecond, kThird})
      node(id).options().archive.interval = seconds(900);
  }
  void never_fence() {
    for (const core::NodeId id : {kFirst, kSecond}) node(id).options().node_timeout = seconds(900);
  }
  void put(const std::string& name, const std::string& text) {
    std::vector<core::Bytes> content{core::Bytes(std::string(text))};
    ASSERT_TRUE(world.run(kClient, store.put_if_absent(name, std::move(content))));
  }
  std::vector<std::string> archived(const std::string& kind) const {
    std::vector<std::string> names = store.names();
    std::erase_if(names, [&](const std::string& name) {
      return !name.starts_with("log/") || name.find(kind) == std::string::npos;
    });
    return names;
  }
  /// Leaves three or more archived segments, all reported in the command log.
  void create_and_archive_streams() {
    start(kFirst);
    for (const char* name : {"/a", "/b", "/c"}) {
      ASSERT_TRUE(client(kFirst).create(name));
      world.run_for(seconds(2));
    }
  }

  /// The lines that fsck reports as damage.
  std::vector<std::string> fsck() {
    std::vector<std::string> found;
    drivers::FindingSink sink([&found](const drivers::Finding& one) -> core::Result<void> {
      if (one.is_damage) found.push_back(line_of(one));
      return {};
    });
    SimLog link(world, log, world.executor(kClient));
    adapters::ChainOptions chain;
    chain.is_only_looking = true;
    adapters::ChainStore wals(store, timers, core::Random(0), "sim://wal", chain);
    drivers::Checker checker(link, sink);
    EXPECT_TRUE(world.run(kClient, checker.check_log()));
    EXPECT_TRUE(world.run(kClient, checker.check_wals(wals)));
    EXPECT_TRUE(world.run(kClient, checker.check_archive(store)));
    EXPECT_TRUE(world.run(kClient, checker.check_rollback(&wals, &store)));
    return found;
  }
};

TEST_F(RollbackArchiveTest, AnArchivedEntryThatTheLogLacksRefusesTheStart) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  world.run_for(seconds(2));
  const core::Index end = before_last<stream::CreateStream>();
  node(kFirst).stop();  // Its WAL is removed.
  ASSERT_EQ(exit_of(kFirst), "");
  roll_back_to(end);
  const std::string evidence = "log archive object " + archived("entries").back();
  EXPECT_THAT(refusal_of(kSecond), AllOf(HasSubstr(evidence), HasSubstr(kRemedy)));
  EXPECT_EQ(log.last(), kept);
  EXPECT_THAT(fsck(), testing::Contains(HasSubstr(evidence)));
}

TEST_F(RollbackArchiveTest, AnArchivedEntryThatDiffersRefusesTheStart) {
  create_and_archive_streams();
  crash_all_and_roll_back_to(before_last<stream::CreateStream>());
  const stream::Command beat = cluster::Heartbeat{.life = node(kFirst).life()};
  log.append(std::vector(lost.size(), cmdlog::encode_entry(stream::Machine::kService, beat)));
  EXPECT_THAT(refusal_of(kFirst), HasSubstr("log archive object " + archived("entries").back()));
}

TEST_F(RollbackArchiveTest, AnArchivedSnapshotThatTheLogLacksRefusesTheStart) {
  archive_only_on_demand();
  start(kFirst);
  world.run_for(seconds(1));
  ASSERT_TRUE(world.run(kFirst, node(kFirst).node()->archive().archive_snapshot()));
  const core::Index snapshot = node(kFirst).node()->archive().own_snapshot();
  crash_all_and_roll_back_to(core::Index{raw(snapshot) - 1});
  EXPECT_THAT(refusal_of(kFirst), HasSubstr("log archive object " + archived("snapshot").at(0)));
}

TEST_F(RollbackArchiveTest, ACarriedEntryThatTheLogLacksRefusesEveryNode) {
  archive_only_on_demand();
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/empty"));
  crash_all_and_roll_back_to(before_last<stream::CreateStream>());
  for (const core::NodeId id : {kFirst, kSecond}) EXPECT_THAT(refusal_of(id), HasSubstr(kCarried));
  EXPECT_THAT(fsck(), ElementsAre(HasSubstr(kCarried)));
  restore_newest_log();
  start(kFirst);
  EXPECT_EQ(owner(kFirst, "/empty"), kFirst);
}

TEST_F(RollbackArchiveTest, ATakeoverStopsAtACarriedEntryWithoutAChangeOfServer) {
  archive_only_on_demand();
  start(kFirst);
  start(kSecond);
  cut_from_log(kFirst, true);
  ASSERT_TRUE(client(kSecond).create("/empty"));
  node(kSecond).crash();
  world.run_for(milliseconds(10));
  roll_back_unnoticed_to(before_last<stream::CreateStream>());
  cut_from_log(kFirst, false);
  EXPECT_THAT(exit_of(kFirst), HasSubstr(kCarried));
  EXPECT_GT(before_last<cluster::FenceNode>(), core::Index{0}) << "the takeover has found it";
  expect_nothing_deleted();
}

TEST_F(RollbackArchiveTest, ARunningNodeStopsAtTheArchiveWhenAnotherNodeIsUnresponsive) {
  never_fence();
  start(kFirst);
  start(kSecond);
  cut_from_log(kFirst, true);
  ASSERT_TRUE(client(kSecond).create("/a"));
  ASSERT_TRUE(world.run(kSecond, node(kSecond).node()->archive().before_deleting()));
  node(kSecond).crash();
  world.run_for(milliseconds(10));
  roll_back_unnoticed_to(before_last<stream::CreateStream>());
  cut_from_log(kFirst, false);
  EXPECT_THAT(exit_of(kFirst), HasSubstr("log archive object"));
}

TEST_F(RollbackArchiveTest, NodesStartAgainWhenOnlyAReportOfTheArchiveWasLost) {
  create_and_archive_streams();
  roll_back_to(before_last<stream::NoteArchived>());
  EXPECT_THAT(exit_of(kFirst), HasSubstr("no longer has entry"));
  start(kFirst);
  EXPECT_EQ(owner(kFirst, "/c"), kFirst);
}

// ---- a change of the log's server

TEST_F(RollbackArchiveTest, ANodeThatSawNoLostEntryAssignsNoIdOnTheNewServer) {
  archive_only_on_demand();
  never_fence();
  start(kFirst);
  start(kSecond);
  cut_from_log(kFirst, true);
  ASSERT_TRUE(client(kSecond).create("/a"));
  node(kSecond).crash();
  world.run_for(milliseconds(10));
  roll_back_to(before_last<stream::CreateStream>());
  cluster.find(kFirst)->wal_objects().faults().delay = milliseconds(100);
  node(kFirst).set_log_faults(LogFaults{});
  std::string errors;
  for (int i = 0; i < 100 && node(kFirst).is_up(); ++i) {
    const auto created = client(kFirst).create("/" + std::to_string(i));
    if (!created) errors += created.error().context;
    world.run_for(milliseconds(50));
  }
  EXPECT_THAT(errors, HasSubstr("server has changed"));
  EXPECT_THAT(exit_of(kFirst), HasSubstr(kCarried));
  for (core::Index index = next(kept); index <= log.last(); index = next(index)) {
    const auto command =
        cmdlog::decode_entry<stream::Command>(stream::Machine::kService, log.find(index)->payload);
    EXPECT_TRUE(std::holds_alternative<cluster::Heartbeat>(*command)) << command->index();
  }
}

TEST_F(RollbackArchiveTest, AChangeOfServerThatLosesNothingStopsNoNode) {
  for (const core::NodeId id : {kFirst, kSecond, kThird}) start(id);
  for (int i = 0; i < 20; ++i) {
    const std::string name = "/" + std::to_string(i);
    log.change_server();
    world.run_for(milliseconds(500));
    StreamClient anywhere(world, timers, cluster);  // It follows redirects.
    const auto created = anywhere.create(name);
    ASSERT_TRUE(created) << name << ": " << created.error().context;
    ASSERT_TRUE(anywhere.append(name, "x"));
  }
  for (const core::NodeId id : {kFirst, kSecond, kThird})
    EXPECT_TRUE(node(id).is_up()) << node(id).last_error();
  EXPECT_TRUE(said("no stored data is newer than the log"));
}

TEST_F(RollbackArchiveTest, AChangeOfServerAtAnyMomentOfAStartDoesNotBlockIt) {
  start(kFirst);
  node(kSecond).restart_pause = milliseconds(50);
  for (int delay = 0; delay < 80; delay += 2) {
    node(kSecond).start();
    world.run_for(milliseconds(delay));
    log.change_server();
    ASSERT_TRUE(world.run_until([&] { return node(kSecond).is_up(); }, seconds(2))) << delay;
    node(kSecond).crash();
  }
}

TEST_F(RollbackArchiveTest, TheWaitForAnUnavailableStoreIsBounded) {
  start(kFirst);
  cluster.find(kFirst)->objects().faults().is_hung = true;
  log.change_server();
  world.run_for(seconds(1));
  const auto refused = client(kFirst).create("/a");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("server has changed"));
  world.run_for(seconds(3));
  EXPECT_TRUE(said("could not compare the command log with the stores within 3 s"));
  EXPECT_TRUE(client(kFirst).create("/a"));
  cluster.find(kFirst)->objects().faults().is_hung = false;
  EXPECT_TRUE(world.run_until([&] { return said("no stored data is newer"); }, seconds(5)));
}

// ---- generation markers

TEST_F(RollbackArchiveTest, ANewerGenerationStopsIdleNodesAndRefusesStarts) {
  start(kFirst);
  world.run_for(seconds(3));
  const std::string marker = ports::generation_marker_name(view(kFirst).nodes.cluster.identity, 1);
  put(marker, "recovered");
  EXPECT_THAT(exit_of(kFirst), HasSubstr(marker));
  const core::Index end = log.last();
  EXPECT_THAT(refusal_of(kSecond), HasSubstr(marker));
  // The WAL store has the marker too.
  cluster.find(kThird)->objects().faults().is_cut = true;
  EXPECT_THAT(refusal_of(kThird), HasSubstr(marker));
  EXPECT_EQ(log.last(), end);
  EXPECT_THAT(fsck(), ElementsAre(HasSubstr(marker)));
}

TEST_F(RollbackArchiveTest, TheGenerationIsCheckedBelowTheArchivesFormatLevel) {
  node(kFirst).options().newest_format = stream::feature::kLogArchive.level - 1;
  start(kFirst);
  const std::string marker = ports::generation_marker_name(view(kFirst).nodes.cluster.identity, 1);
  node(kFirst).crash();
  world.run_for(milliseconds(10));
  EXPECT_THAT(fsck(), IsEmpty());
  put(marker, "recovered");
  const core::Index end = log.last();
  EXPECT_THAT(refusal_of(kFirst), HasSubstr(marker));
  EXPECT_EQ(log.last(), end);
}

// ---- fsck

TEST_F(RollbackArchiveTest, FsckFindsEachMissingOrCorruptSegmentOnce) {
  create_and_archive_streams();
  node(kFirst).crash();
  world.run_for(milliseconds(10));
  EXPECT_THAT(fsck(), IsEmpty());
  ASSERT_GE(archived("entries").size(), 3U);
  for (const std::string& name : archived("entries")) {
    const std::string content(store.find(name)->view());
    store.flip(name, content.size() / 2);
    EXPECT_THAT(fsck(), ElementsAre(HasSubstr("log archive object " + name)));
    store.erase(name);
    EXPECT_THAT(fsck(), ElementsAre(HasSubstr("are missing")));
    put(name, content);
  }
}

TEST_F(RollbackArchiveTest, FsckFindsASegmentOfAnotherHistory) {
  create_and_archive_streams();
  node(kFirst).crash();
  const std::string name = archived("entries").at(0);
  auto segment = *stream::decode_segment(store.find(name)->view());
  segment.entries.back() += "changed";
  store.erase(name);
  put(name, encode_segment(segment));
  EXPECT_THAT(fsck(), ElementsAre(AllOf(HasSubstr(name), HasSubstr("a different history")),
                                  HasSubstr("differs from that of the preceding object")));
}

TEST_F(RollbackArchiveTest, FsckAcceptsAPrunedArchiveAndFindsAMissingBase) {
  node(kFirst).options().archive.snapshot_segments = 1;
  create_and_archive_streams();
  node(kFirst).crash();
  world.run_for(milliseconds(10));
  ASSERT_THAT(archived("entries-0000000000000001"), IsEmpty());
  EXPECT_THAT(fsck(), IsEmpty());
  const std::vector<std::string> snapshots = archived("snapshot");
  for (const std::string& name : snapshots) store.erase(name);
  EXPECT_THAT(fsck(), ElementsAre(HasSubstr(snapshots.back() + ": it is missing")));
}

// ---- leftovers of an earlier generation

class EarlierGenerationTest : public testing::Test {
 protected:
  static constexpr core::Life kOld{core::NodeId{7}, core::Epoch{3}};
  static constexpr core::Life kNew{core::NodeId{7}, core::Epoch{stream::kEpochsPerGeneration + 1}};

  EarlierGenerationTest() { view.archive.generation = 1; }

  std::size_t count_evidence_about(core::Life life) const {
    stream::RollbackAudit audit;
    const stream::DataObject object{{1, 2}, life, core::ObjectId{5}};
    audit.add_object_name(view, object);
    audit.add_uncommitted_object(object, {{core::StreamId{9}, core::Epoch{1}, 0, 1}}, {});
    audit.add_wal(life, "sim://wal", false);
    return audit.evidence(view).size();
  }

  stream::View view;
};

TEST_F(EarlierGenerationTest, ItsUnknownWalsAndObjectsAreNoEvidence) {
  EXPECT_EQ(count_evidence_about(kOld), 0U);
  EXPECT_EQ(count_evidence_about(kNew), 3U);
  view.archive.generation = 0;
  EXPECT_EQ(count_evidence_about(kOld), 3U);
}

TEST_F(EarlierGenerationTest, ItsUnknownWalsAreAdmitted) {
  const auto is_admitted = [this](core::Life life) {
    const drivers::FoundWal wal{life, {{1, 2}, life, core::Index{9}}, true};
    return drivers::check_wals(view.nodes, life.node, core::Index{100}, {}, {wal}, 1).has_value();
  };
  EXPECT_TRUE(is_admitted(kOld));
  EXPECT_FALSE(is_admitted(kNew));
}

TEST_F(EarlierGenerationTest, ItsCarriedSegmentsAreIgnored) {
  for (const std::uint64_t generation : {0U, 1U}) {
    const stream::LogSegment segment{{{1, 2}, generation}, core::Index{4}, 0, {"entry"}};
    const stream::ParsedWalBatch batch{{}, core::Bytes(encode_segment(segment))};
    stream::RollbackAudit audit;
    audit.add_carried(view, kOld, batch);
    EXPECT_EQ(audit.carried_end(kOld).has_value(), generation == 1);
  }
}

}  // namespace rollback_archive_test
}  // namespace
}  // namespace sim
