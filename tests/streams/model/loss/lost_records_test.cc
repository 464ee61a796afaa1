#include "streams/model/loss/lost_records.h"

#include "streams/model/features.h"
#include "streams/model/groups/group_record.h"
#include "streams/model/loss/lost_commits.h"
#include "streams/model/loss/object_damage.h"
#include "streams/model/plan/compaction_plan.h"
#include "streams/model/state/snapshot.h"
#include "tests/base/support/golden.h"
#include "tests/streams/model/state/apply_world.h"
#include "tests/streams/model/state/entry_file.h"

namespace stream {
namespace {

class LostRecordsTest : public ApplyTest {
 protected:
  LostRecordsTest() : id(create_open("a")), object(write(id, 30)) {
    state.nodes.cluster.format_level = feature::kRecordedLoss.level;
  }

  AbandonRecords lose_all() { return {kLife, whole_losses(live_extents(state).at(object))}; }
  AbandonRecords lose_middle() {
    const std::vector<Extent> parts{
        {object, 0, 10, 0, 3}, {object, 10, 20, 3, 0}, {object, 20, 30, 6, 4}};
    return {kLife, {{id, row(id).extents.front(), parts}}};
  }

  StreamId id;
  ObjectId object;
};

TEST_F(LostRecordsTest, TheObjectIsKeptUntilItsLostRecordsAreTrimmed) {
  const AbandonRecords command = lose_all();
  ASSERT_EQ(run(command).verdict, Verdict::applied);
  EXPECT_EQ(refused(command), Verdict::redundant);
  write(id, 40);
  EXPECT_EQ(object_state(object), ObjectState::committed);
  EXPECT_FALSE(state.objects.find(object)->is_needed());
  trim(id, 30);
  EXPECT_EQ(object_state(object), ObjectState::doomed);
}

TEST_F(LostRecordsTest, MalformedLossesAndLowerLevelsAreRefused) {
  std::vector<AbandonRecords> commands(5, lose_middle());
  commands[0].losses[0].to.pop_back();
  commands[1].losses[0].to[1].base += 1;
  commands[2].losses[0].to[1].bytes = 1;
  commands[3].losses[0].to[2].bytes = 8;
  commands[4].losses[0].to[2].object = ObjectId{9};
  for (const AbandonRecords& command : commands) EXPECT_EQ(refused(command), Verdict::invalid);
  state.nodes.cluster.format_level = feature::kRecordedLoss.level - 1;
  EXPECT_EQ(refused(lose_all()), Verdict::invalid);
}

TEST_F(LostRecordsTest, ForksLoseWhatTheyInherit) {
  fork("before", id, 10);
  const StreamId within = fork("within", id, 15);
  trim(fork("nested", within, 14), 12);
  remove(id);
  const AbandonRecords command = lose_middle();
  const std::vector<LostRange> expected{{"within", 10, 15}, {"nested", 12, 14}};
  EXPECT_EQ(affected_ranges(state, command.losses), expected);
  ASSERT_EQ(run(command).verdict, Verdict::applied);
  EXPECT_EQ(lost_ranges(state, within), (std::vector<OffsetRange>{{10, 15}}));
  EXPECT_EQ(lost_until(state, within, 9), std::nullopt);
  EXPECT_EQ(lost_until(state, within, 10), 15U);
}

TEST_F(LostRecordsTest, TrimmedPartsOfASplitExtentAreDropped) {
  trim(id, 25);
  ASSERT_EQ(run(lose_middle()).verdict, Verdict::applied);
  EXPECT_EQ(row(id).extents, (std::vector<Extent>{{object, 20, 30, 6, 4}}));
}

TEST_F(LostRecordsTest, NoMergeIncludesALostOrDamagedExtent) {
  for (core::Offset end = 31; end <= 70; ++end) write(id, end);
  EXPECT_EQ(plan_defragmentation(id, row(id), 1'000, {object}).from.at(0).base, 30U);
  ASSERT_EQ(run(lose_middle()).verdict, Verdict::applied);
  EXPECT_EQ(plan_defragmentation(id, row(id), 1'000).from.at(0).base, 20U);
  EXPECT_EQ(plan_rewrite(id, row(id), {object}).from.size(), 1U);
  const ObjectId merged = reserve();
  const StreamRewrite all{id, row(id).extents, {merged, 0, 70, 0, 10}};
  EXPECT_EQ(refused(CompactObjects{kLife, merged, 10, {all}}), Verdict::invalid);
}

TEST_F(LostRecordsTest, TheStoredFormsAreStable) {
  using entry_file::entries_in;
  using entry_file::file_of;
  const Command command = lose_middle();
  const GroupRecord opening = StoredOpening{.node = 7, .abandoned_ms = 1'700'000'000'000};
  const std::vector<std::string> written{cmdlog::encode_entry(cmdlog::Service::stream, command),
                                         encode_group_record(opening)};
  const std::string file = tests::golden("streams/lost_records_11.bin", file_of(written));
  EXPECT_EQ(file, file_of(written));
  const auto stored = entries_in(file);
  EXPECT_TRUE(cmdlog::decode_entry<Command>(cmdlog::Service::stream, stored.at(0)) == command);
  EXPECT_TRUE(decode_group_record(stored.at(1)) == opening);

  ASSERT_EQ(run(command).verdict, Verdict::applied);
  SnapshotWriter writer(std::make_shared<const View>(state), 1'000);
  ASSERT_TRUE(writer.step(100));
  const std::string snapshot = file_of(std::move(writer).finish());
  const auto read =
      decode_snapshot(entries_in(tests::golden("streams/snapshot_2_lost_records.bin", snapshot)));
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_EQ(read->find(id)->extents, row(id).extents);
}

TEST(LostCommitsTest, AbandonedOffsetsMatterOnlyUntilTheyWouldHaveExpired) {
  EXPECT_FALSE(LostCommits{}.may_lack_offsets(core::PlausibleTime::exact(50), 100));
  LostCommits lost{.abandoned_ms = 10};
  EXPECT_TRUE(lost.may_lack_offsets(core::PlausibleTime::exact(110), 100));
  EXPECT_FALSE(lost.may_lack_offsets(core::PlausibleTime::exact(111), 100));
  lost.unreadable.emplace_back();
  EXPECT_TRUE(lost.may_lack_offsets(core::PlausibleTime::exact(111), 100));
}

TEST(ObjectPageTest, APageEndsAtEitherLimitAndSkipsObjectsWithoutLiveRecords) {
  using Ids = std::vector<ObjectId>;
  View view;
  for (std::uint64_t id = 1; id <= 5; ++id) {
    view.objects.put(
        ObjectId{id},
        ObjectRow{.state = ObjectState::committed, .life = {}, .bytes = 10, .live = id % 2});
  }
  for (const ObjectPage& page :
       {page_of_objects(view, ObjectId{}, 2), page_of_objects(view, ObjectId{}, 9, 11)}) {
    EXPECT_EQ(page.objects, (Ids{ObjectId{1}, ObjectId{3}}));
    EXPECT_EQ(page.next, ObjectId{5});
  }
  const ObjectPage last = page_of_objects(view, ObjectId{2}, 2);
  EXPECT_EQ(last.objects, (Ids{ObjectId{3}, ObjectId{5}}));
  EXPECT_FALSE(last.next);
}

}  // namespace
}  // namespace stream
