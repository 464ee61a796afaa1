#include <set>

#include "streams/model/features.h"
#include "tests/streams/model/state/apply_world.h"
#include "tests/streams/support/random_operations.h"

namespace stream {
namespace {
namespace apply_archive_test {

using core::Index;

class ApplyArchiveTest : public ApplyTest {
 protected:
  ApplyArchiveTest() { state.applied = Index{100}; }

  static NoteArchived note(std::uint64_t upto, std::uint64_t snapshot = 0) {
    return {.life = kLife, .upto = Index{upto}, .snapshot = Index{snapshot}};
  }
  std::uint64_t register_node(NodeId node, std::uint64_t token) {
    return run(cluster::RegisterNode{.node = node, .address = "http://n", .token = token}).value;
  }
};

TEST_F(ApplyArchiveTest, ANewClusterNeedsNoArchivedSnapshot) {
  EXPECT_TRUE(state.archive == ArchiveState());
  EXPECT_TRUE(state.archive.has_base());
}

TEST_F(ApplyArchiveTest, ReportsOnlyRaiseTheArchivedPositions) {
  EXPECT_EQ(run(note(40)).verdict, Verdict::applied);
  EXPECT_EQ(run(note(50)).verdict, Verdict::applied);
  EXPECT_EQ(state.archive.segments, 2u);
  EXPECT_EQ(refused(note(50)), Verdict::redundant);
  EXPECT_EQ(refused(note(45)), Verdict::redundant);

  EXPECT_EQ(run(note(10, 60)).verdict, Verdict::applied);
  EXPECT_TRUE((state.archive == ArchiveState{.upto = Index{50}, .snapshot = Index{60}}));
  EXPECT_EQ(run(note(100, 20)).verdict, Verdict::applied);
  EXPECT_TRUE(
      (state.archive == ArchiveState{.upto = Index{100}, .snapshot = Index{60}, .segments = 1}));
}

TEST_F(ApplyArchiveTest, AReportOfFutureEntriesOrFromAnEndedIncarnationIsRejected) {
  EXPECT_EQ(refused(note(101)), Verdict::invalid);
  EXPECT_EQ(refused(note(1, 101)), Verdict::invalid);
  EXPECT_EQ(refused(NoteArchived{.life = kEnded, .upto = Index{1}}), Verdict::not_live);
}

TEST_F(ApplyArchiveTest, TheArchiveOfAnUpgradedClusterBeginsAtTheUpgrade) {
  state.nodes.cluster.format_level = feature::kLogArchive.level - 2;
  EXPECT_TRUE(
      run(cluster::SetFormatLevel{.by = kLife, .level = feature::kLogArchive.level - 1}).holds());
  EXPECT_TRUE(state.archive == ArchiveState());
  const cluster::SetFormatLevel upgrade{.by = kLife, .level = feature::kLogArchive.level};
  EXPECT_EQ(refused(cluster::SetFormatLevel{.by = kEnded, .level = feature::kLogArchive.level}),
            Verdict::not_live);
  EXPECT_EQ(run(upgrade).verdict, Verdict::applied);
  EXPECT_TRUE((state.archive == ArchiveState{.begins = Index{101}, .upto = Index{101}}));
  EXPECT_FALSE(state.archive.has_base());

  state.applied = Index{110};
  EXPECT_EQ(refused(upgrade), Verdict::redundant);
  EXPECT_EQ(run(note(0, 105)).verdict, Verdict::applied);
  EXPECT_TRUE(state.archive.has_base());
}

TEST_F(ApplyArchiveTest, NoCommandOfLevel8AppliesBelowThatLevel) {  // P10
  const StreamId id = create("a");
  state.nodes.cluster.format_level = feature::kLogArchive.level - 1;
  state.backups.running[Index{5}] = {.coordinator = kLife, .pending = {kLife}};
  core::Random random(1);
  std::set<std::size_t> kinds;
  for (int i = 0; i < 500; ++i) {
    const Command command = tests::random_operation(random, state, kLife, id);
    ASSERT_EQ(refused(command), Verdict::invalid) << "command kind " << command.index();
    kinds.insert(command.index());
  }
  EXPECT_EQ(kinds.size(), Command(EnableCompaction{}).index() - Command(NoteArchived{}).index());
}

TEST_F(ApplyArchiveTest, NodeEpochsOfALaterGenerationLieInItsOwnRange) {  // P30
  state.archive.generation = 3;
  EXPECT_EQ(register_node(NodeId{1}, 11), 3'000'001u);
  EXPECT_EQ(register_node(NodeId{9}, 12), 3'000'001u) << "a lost entry may have registered it";
  EXPECT_TRUE(state.nodes.is_live({NodeId{9}, Epoch{3'000'001}}));
  EXPECT_EQ(register_node(NodeId{9}, 12), 3'000'001u) << "a retry gets the same epoch";
  EXPECT_EQ(register_node(NodeId{9}, 13), 3'000'002u);
}

}  // namespace apply_archive_test
}  // namespace
}  // namespace stream
