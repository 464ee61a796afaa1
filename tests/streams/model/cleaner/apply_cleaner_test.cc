#include <set>

#include "streams/model/features.h"
#include "tests/streams/model/cleaner/cleaner_world.h"
#include "tests/streams/support/random_cleaning.h"

namespace stream {
namespace {
namespace apply_cleaner_test {

class ApplyCleanerTest : public CleanerWorld {
 protected:
  ApplyCleanerTest() : id(create_compacted("t/0")), first(write(id, 10)), second(write(id, 20)) {}

  StreamId id;
  ObjectId first;
  ObjectId second;
};

TEST_F(ApplyCleanerTest, NoCommandOfLevel9AppliesBelowThatLevel) {
  reserve();
  state.nodes.cluster.format_level = feature::kKeyCompaction.level - 1;
  core::Random random(1);
  std::set<std::size_t> kinds;
  for (int i = 0; i < 200; ++i) {
    const Command command = tests::random_cleaning(random, state, kLife, id);
    ASSERT_EQ(refused(command), Verdict::invalid) << "command kind " << command.index();
    kinds.insert(command.index());
  }
  EXPECT_EQ(kinds.size(), Command(AbandonRecords{}).index() - Command(EnableCompaction{}).index());
}

TEST_F(ApplyCleanerTest, AnEndedIncarnationChangesNothing) {
  CleanExtents clean = clean_all(id);
  FinishCleaning finished = finish_of(id, {.end = 20}, 1);
  clean.life = finished.life = kEnded;
  EXPECT_EQ(refused(clean), Verdict::not_live);
  EXPECT_EQ(refused(finished), Verdict::not_live);
  EXPECT_EQ(refused(EnableCompaction{.life = kEnded}), Verdict::not_live);
  EXPECT_EQ(refused(RequestCompaction{.life = kEnded, .streams = {id}}), Verdict::not_live);
}

TEST_F(ApplyCleanerTest, EnablingNeedsAnExistingTopicAndAppliesOnce) {
  EXPECT_EQ(refused(EnableCompaction{.life = kLife, .topic = StreamId{99}}), Verdict::not_found);
  for (const StreamId topic : {id, StreamId{}}) {
    EXPECT_EQ(run(EnableCompaction{.life = kLife, .topic = topic}).verdict, Verdict::applied);
    EXPECT_EQ(refused(EnableCompaction{.life = kLife, .topic = topic}), Verdict::redundant);
  }
  fork("f", id, 5);
  remove(id);
  EXPECT_EQ(refused(EnableCompaction{.life = kLife, .topic = id}), Verdict::not_found);
}

TEST_F(ApplyCleanerTest, ARequestSkipsStreamsThatAreNotCompacted) {
  const StreamId plain = create("plain");
  EXPECT_EQ(refused(RequestCompaction{.life = kLife, .streams = {plain, StreamId{99}}}),
            Verdict::redundant);
  state.applied = core::Index{41};
  EXPECT_EQ(run(RequestCompaction{.life = kLife, .streams = {plain, id}}).value, 42U);
  EXPECT_EQ(cleaner(id).request, core::Index{42});
  EXPECT_FALSE(row(plain).cleaner.has_value());
}

TEST_F(ApplyCleanerTest, CleaningReplacesTheExtentsAndFreesTheirObjects) {
  const CleanExtents command = clean_all(id);
  EXPECT_EQ(run(command).verdict, Verdict::applied);
  EXPECT_EQ(row(id).extents, std::vector<Extent>{command.rewrite.to});
  EXPECT_EQ(object_state(first), ObjectState::doomed);
  EXPECT_EQ(object_state(second), ObjectState::doomed);
  EXPECT_EQ(object_state(command.object), ObjectState::committed);
  EXPECT_EQ(cleaner(id).revision, 1U);
  EXPECT_EQ(cleaner(id).changed_end, 20U);
  EXPECT_EQ(refused(command), Verdict::redundant);
}

TEST_F(ApplyCleanerTest, TheChangedRangeNeverShrinksAndAStreamIsCountedOnce) {
  EXPECT_EQ(run(clean_all(id)).verdict, Verdict::applied);
  CleanExtents again = clean_all(id);
  again.end = 5;
  EXPECT_EQ(run(again).verdict, Verdict::applied);
  EXPECT_EQ(cleaner(id).revision, 2U);
  EXPECT_EQ(cleaner(id).changed_end, 20U);
  EXPECT_EQ(state.cleaner.changed_streams, 1U);
}

TEST_F(ApplyCleanerTest, AMalformedCleaningIsInvalid) {
  const CleanExtents sound = clean_all(id);
  CleanExtents beyond = sound;
  beyond.end = 21;
  EXPECT_EQ(refused(beyond), Verdict::invalid);
  CleanExtents shorter = sound;
  shorter.rewrite.to.base = 1;
  EXPECT_EQ(refused(shorter), Verdict::invalid) << "the copy must cover every offset";
  CleanExtents foreign = sound;
  foreign.life = kOther;
  EXPECT_EQ(refused(foreign), Verdict::invalid) << "another incarnation reserved the object";
}

TEST_F(ApplyCleanerTest, AnAbandonedObjectIsNotCommitted) {
  const CleanExtents command = clean_all(id);
  EXPECT_TRUE(run(AbandonObjects{.life = kLife, .objects = {command.object}}).holds());
  EXPECT_EQ(refused(command), Verdict::not_found);
}

TEST_F(ApplyCleanerTest, AForkThatInheritsCleanedRecordsStopsTheCommit) {
  fork("early", id, 5);
  const CleanExtents command = clean_all(id);
  ASSERT_EQ(command.floor, 5U);
  fork("same", id, 5);
  const StreamId late = fork("late", id, 6);
  EXPECT_EQ(refused(command), Verdict::changed_since);
  remove(late);
  EXPECT_EQ(run(command).verdict, Verdict::applied);
}

TEST_F(ApplyCleanerTest, AChangedPolicyStopsTheCommit) {
  const CleanExtents command = clean_all(id);
  configure(id, {{"cleanup.policy", "delete"}});
  EXPECT_EQ(refused(command), Verdict::changed_since);
}

TEST_F(ApplyCleanerTest, ATrimOrADeletionStopsTheCommit) {
  const CleanExtents command = clean_all(id);
  trim(id, 10);
  EXPECT_EQ(refused(command), Verdict::changed_since);
  remove(id);
  EXPECT_EQ(refused(command), Verdict::changed_since);
}

TEST_F(ApplyCleanerTest, AnotherCleaningOfTheStreamStopsTheCommit) {
  CleanExtents head = clean_all(id);
  head.rewrite.from.pop_back();
  head.rewrite.to.end = head.end = 10;
  CleanExtents tail = clean_all(id);
  tail.rewrite.from.erase(tail.rewrite.from.begin());
  tail.rewrite.to.base = 10;
  EXPECT_EQ(run(head).verdict, Verdict::applied);
  EXPECT_EQ(refused(tail), Verdict::changed_since);
  tail.revision = 1;
  EXPECT_EQ(run(tail).verdict, Verdict::applied);
}

TEST_F(ApplyCleanerTest, AMergeOfUncleanedExtentsCannotRestoreRemovedRecords) {
  const CleanExtents copy = clean_all(id);
  EXPECT_EQ(run(clean_all(id)).verdict, Verdict::applied);
  EXPECT_EQ(refused(CompactObjects{kLife, copy.object, copy.bytes, {copy.rewrite}}),
            Verdict::changed_since);
}

TEST_F(ApplyCleanerTest, FinishingStoresTheProgressOnceAndEndsItsRequest) {
  request(id);
  const FinishCleaning command = finish_of(id, {.end = 20, .bytes = 8}, 1);
  EXPECT_EQ(run(command).verdict, Verdict::applied);
  EXPECT_EQ(cleaner(id).progress, command.progress);
  EXPECT_EQ(cleaner(id).request, core::Index{});
  EXPECT_EQ(refused(command), Verdict::redundant);
}

TEST_F(ApplyCleanerTest, FinishingLeavesANewerRequestOpen) {
  request(id);
  const FinishCleaning command = finish_of(id, {.end = 20}, 1);
  const core::Index newer = request(id);
  EXPECT_EQ(run(command).verdict, Verdict::applied);
  EXPECT_EQ(cleaner(id).request, newer);
}

TEST_F(ApplyCleanerTest, FinishingIsRejectedAfterAnotherPassOrRewrite) {
  const FinishCleaning stale = finish_of(id, {.end = 10}, 1);
  finish(id, {.end = 20}, 2);
  EXPECT_EQ(refused(stale), Verdict::changed_since);
  const FinishCleaning before_rewrite = finish_of(id, {.end = 20}, 3);
  EXPECT_EQ(run(clean_all(id)).verdict, Verdict::applied);
  EXPECT_EQ(refused(before_rewrite), Verdict::changed_since);
}

TEST_F(ApplyCleanerTest, FinishingNeedsTheStreamAndProgressWithinItsLimits) {
  EXPECT_EQ(refused(finish_of(id, {.end = 21}, 1)), Verdict::invalid);
  const FinishCleaning sound = finish_of(id, {.end = 20}, 1);
  FinishCleaning crowded = sound;
  crowded.progress.passes.resize(kMaxCleanerPasses + 1);
  EXPECT_EQ(refused(crowded), Verdict::invalid);
  fork("f", id, 5);
  remove(id);
  EXPECT_EQ(refused(sound), Verdict::not_found);
}

}  // namespace apply_cleaner_test
}  // namespace
}  // namespace stream
