#include "streams/model/features.h"
#include "streams/model/plan/retention_plan.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/model/state/snapshot.h"
#include "tests/base/support/golden.h"
#include "tests/streams/model/cleaner/stored_batches.h"
#include "tests/streams/model/state/apply_world.h"
#include "tests/streams/model/state/entry_file.h"

namespace stream {
namespace {
namespace stream_retention_test {

constexpr std::int64_t kDay = 86'400'000;
constexpr Retention kWeek{.max_age_ms = 7 * kDay};
constexpr Retention kSmall{.max_bytes = 4};

RetentionPlan plan_afresh(const View& view, core::Life owner, RetentionPlace from, std::size_t most,
                          core::WallMs now) {
  RetentionMemory memory;
  return plan_retention(view, owner, from, most, core::PlausibleTime::exact(now), memory);
}

class StreamRetentionTest : public ApplyTest {
 protected:
  StreamRetentionTest() { state.nodes.cluster.format_level = feature::kStreamRetention.level; }

  void set_default(std::optional<std::string> prefix, Retention retention) {
    EXPECT_EQ(run(SetRetentionDefault{kLife, std::move(prefix), retention}).verdict,
              Verdict::applied);
  }
  StreamId partition(const std::string& name, TopicSettings topic = {}) {
    return create(name, {.life = kLife,
                         .name = "",
                         .config = {"application/octet-stream"},
                         .placed = true,
                         .topic = std::move(topic)});
  }
  Retention limits(StreamId id) { return effective_retention(state, row(id)); }
};

TEST_F(StreamRetentionTest, ADefaultReachesAnExistingStreamOnlyWhenItIsApplied) {
  const StreamId old = create("chat/1");
  set_default("chat/", kWeek);
  const StreamId first = create("chat/0");  // The two are now partitions of a topic.
  EXPECT_EQ(limits(first), kWeek);
  EXPECT_EQ(limits(old), Retention{});
  EXPECT_EQ(refused(ApplyRetentionDefaults{kLife, 0, {old}}), Verdict::changed_since);
  EXPECT_EQ(run(ApplyRetentionDefaults{kLife, 1, {old}}).verdict, Verdict::applied);
  EXPECT_EQ(limits(old), kWeek);
  set_default("chat/", {});
  EXPECT_EQ(limits(old), kWeek);
  run(ApplyRetentionDefaults{kLife, 2, {old}});
  EXPECT_FALSE(row(old).retention);
}

TEST_F(StreamRetentionTest, TheLongestPrefixWinsAndInternalStreamsHaveNoDefault) {
  set_default("", kWeek);
  set_default("a/", kSmall);
  set_default("a/keep/", {.max_bytes = kUnlimitedRetention});
  EXPECT_EQ(limits(create("b")), kWeek);
  EXPECT_EQ(limits(create("a/x")), kSmall);
  EXPECT_EQ(limits(create("a/keep/x")), Retention{});
  EXPECT_EQ(limits(partition("t/0")), Retention{});
  set_default(std::nullopt, kWeek);
  for (const char* name : {"__groups/0", "__access/tokens/a", "__consumer_offsets/0"}) {
    const StreamId id = partition(name);
    EXPECT_EQ(refused(ApplyRetentionDefaults{kLife, 4, {id}}), Verdict::redundant);
    EXPECT_EQ(refused(SetRetention{kLife, id, kWeek}), Verdict::invalid);
    EXPECT_FALSE(row(id).retention) << name;
  }
}

TEST_F(StreamRetentionTest, ATopicsConfigurationOverridesTheDefaultAndAStreamOverridesBoth) {
  partition("old/0");
  set_default(std::nullopt, {7 * kDay, 100});
  EXPECT_EQ(limits(partition("old/1")), Retention{}) << "a new partition follows its topic";
  EXPECT_EQ(limits(partition("table/0", {{"cleanup.policy", "compact"}})), Retention{});
  const StreamId second = partition("t/1");
  partition("t/0", {{"retention.ms", "-1"}});
  EXPECT_EQ(limits(second), Retention{.max_bytes = 100});
  run(SetRetention{kLife, second, {kDay, kUnlimitedRetention}});
  EXPECT_EQ(limits(second), Retention{.max_age_ms = kDay});
}

TEST_F(StreamRetentionTest, LimitsOutOfRangeAndLowerLevelsAreRefused) {
  const StreamId id = create("a");
  for (const Retention& bad :
       {Retention{999}, Retention{kMaxRetentionMs + 1}, Retention{{}, 0}, Retention{{}, -2}}) {
    EXPECT_EQ(refused(SetRetention{kLife, id, bad}), Verdict::invalid);
  }
  for (std::size_t i = 0; i < kMaxRetentionPrefixes; ++i) set_default(std::to_string(i), kWeek);
  EXPECT_EQ(refused(SetRetentionDefault{kLife, "more", kWeek}), Verdict::invalid);
  state.nodes.cluster.format_level -= 1;
  EXPECT_EQ(refused(SetRetention{kLife, id, kWeek}), Verdict::invalid);
  EXPECT_EQ(refused(CreateStream{.life = kLife, .name = "b", .retention = kWeek}),
            Verdict::invalid);
}

TEST_F(StreamRetentionTest, ASmallLimitCutsWithinAnExtentAndThePreviewExpectsThat) {
  const StreamId id = create_open("chat/x");
  write(id, 10);
  write(id, 20);  // Ten bytes each.
  EXPECT_EQ(estimate_retention(state, row(id), {.own = kSmall}, core::PlausibleTime::exact(0)),
            (RetentionEffect{16, 16}));
  run(SetRetention{kLife, id, kSmall});
  const RetentionPlan plan = plan_afresh(state, kLife, {}, 100, 0);
  EXPECT_EQ(plan.trims, (std::vector<RetentionPlan::Trim>{{id, 10}}));
  EXPECT_EQ(plan.cuts, (std::vector<ExtentCut>{{id, row(id).extents.back(), 4, 4}}));
  EXPECT_EQ(plan_afresh(state, kOther, {}, 100, 0), RetentionPlan{});
  trim(id, 15);
  EXPECT_EQ(plan_afresh(state, kLife, {}, 100, 0), RetentionPlan{}) << "within the tolerance";
}

TEST_F(StreamRetentionTest, APlanContinuesWhereThePreviousOneStopped) {
  set_default("", kWeek);
  const StreamId first = create_open("x/a");
  const StreamId second = create_open("x/b");
  write(first, 1);
  write(second, 1);
  const RetentionPlan plan = plan_afresh(state, kLife, {}, 1, 0);
  EXPECT_EQ(plan.undated, std::vector{first});
  EXPECT_EQ(plan_afresh(state, kLife, plan.next, 1, 0), (RetentionPlan{{}, {second}, {}}));
}

TEST(StartOfNewestTest, KeepsTheFewestBatchesThatHaveTheBytes) {
  StoredBatches stored;
  for (int batch = 0; batch < 3; ++batch) stored.add({"a=1", "b=2"});
  const std::uint64_t size = stored.bytes.size() / 3;
  EXPECT_EQ(start_of_newest(stored.bytes, 1), 4U);
  EXPECT_EQ(start_of_newest(stored.bytes, size), 4U);
  EXPECT_EQ(start_of_newest(stored.bytes, size + 1), 2U);
  EXPECT_EQ(start_of_newest(stored.bytes, 3 * size), 0U);
}

TEST_F(StreamRetentionTest, TheStoredFormsOfRetentionAndErasureAreStable) {
  using entry_file::entries_in;
  using entry_file::file_of;
  const std::vector<Command> commands{
      CreateStream{.life = kLife, .name = "chat/a", .retention = kSmall},
      CreateStream{.life = kLife, .name = "gone"},
      SetRetentionDefault{kLife, "chat/", {kDay, kUnlimitedRetention}},
      SetRetentionDefault{kLife, std::nullopt, kWeek},
      SetRetention{kLife, StreamId{2}, kWeek},
      ApplyRetentionDefaults{kLife, 2, {StreamId{1}}},
      BeginErasure{kLife, 10},
      FinishErasure{kLife, 1},
      BeginErasure{kLife, 20},
      ReportErasedWal{kOther, 2},
      DeleteStream{kLife, StreamId{2}},
      ScheduleErasure{kLife, 30}};
  std::vector<std::string> written;
  written.reserve(commands.size());
  for (const Command& command : commands) {
    written.push_back(cmdlog::encode_entry(cmdlog::Service::stream, command));
  }
  const std::string file = tests::golden("streams/commands_2_retention.bin", file_of(written));
  EXPECT_EQ(file, file_of(written));
  for (const std::string& entry : entries_in(file)) {
    const auto command = cmdlog::decode_entry<Command>(cmdlog::Service::stream, entry);
    EXPECT_EQ(run(command.value()).verdict, Verdict::applied);
  }
  SnapshotWriter writer(std::make_shared<const View>(state), 1'000);
  ASSERT_TRUE(writer.step(100));
  const std::string snapshot = file_of(std::move(writer).finish());
  const auto read =
      decode_snapshot(entries_in(tests::golden("streams/snapshot_2_retention.bin", snapshot)));
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_EQ(read->retention_defaults, state.retention_defaults);
  EXPECT_EQ(read->erasure, (ErasureState{true, 30, 2, 1, 20, 20, {kOther.node}}));
  EXPECT_EQ(retention_of(*read->find("chat/a")),
            (StreamRetention{kSmall, {kDay, kUnlimitedRetention}}));
}

}  // namespace stream_retention_test
}  // namespace
}  // namespace stream
