#include <limits>

#include "streams/model/features.h"
#include "tests/streams/model/cleaner/cleaner_world.h"

namespace stream {
namespace {
namespace cleaner_rules_test {

class CleanerRulesTest : public CleanerWorld {
 protected:
  void downgrade() { state.nodes.cluster.format_level = feature::kKeyCompaction.level - 1; }
  void upgrade() {
    EXPECT_EQ(
        run(cluster::SetFormatLevel{.by = kLife, .level = feature::kKeyCompaction.level}).verdict,
        Verdict::applied);
  }
};

TEST_F(CleanerRulesTest, OnlyPartitionsOfACompactedTopicAreCompacted) {
  EXPECT_EQ(compaction_of(state, create_compacted("t/0")), Compaction::on);
  EXPECT_EQ(compaction_of(state, create("t/1")), Compaction::on);
  EXPECT_EQ(compaction_of(state, create_compacted("both", {{"cleanup.policy", "compact,delete"}})),
            Compaction::on);
  EXPECT_EQ(compaction_of(state, create("t/notes")), Compaction::off);
  EXPECT_EQ(compaction_of(state, create("plain/0")), Compaction::off);
  EXPECT_EQ(compaction_of(state, create_compacted("kept", {{"cleanup.policy", "delete"}})),
            Compaction::off);
  EXPECT_EQ(compaction_of(state, StreamId{99}), Compaction::off);
}

TEST_F(CleanerRulesTest, AnOlderTopicIsCompactedOnlyAfterItIsEnabled) {
  downgrade();
  const StreamId old = create_compacted("old/0");
  const StreamId other = create_compacted("other/0");
  EXPECT_EQ(compaction_of(state, old), Compaction::not_enabled);
  EXPECT_FALSE(is_new_topic(state, "old"));
  upgrade();
  EXPECT_EQ(compaction_of(state, create_compacted("new/0")), Compaction::on);
  EXPECT_TRUE(is_new_topic(state, "new"));
  EXPECT_FALSE(is_new_topic(state, "old"));
  EXPECT_FALSE(is_new_topic(state, "missing"));

  const StreamId added = create("old/1");
  EXPECT_EQ(compaction_of(state, old), Compaction::not_enabled);
  EXPECT_EQ(compaction_of(state, added), Compaction::not_enabled);
  EXPECT_FALSE(plan_cleaning(state, old, core::PlausibleTime::exact(0)).has_value());
  EXPECT_TRUE(run(EnableCompaction{.life = kLife, .topic = old}).holds());
  EXPECT_EQ(compaction_of(state, old), Compaction::on);
  EXPECT_EQ(compaction_of(state, added), Compaction::on);
  EXPECT_EQ(compaction_of(state, other), Compaction::not_enabled);
  EXPECT_TRUE(run(EnableCompaction{.life = kLife}).holds());
  EXPECT_EQ(compaction_of(state, other), Compaction::on);
}

TEST_F(CleanerRulesTest, AnOlderStreamIsNotCompactedBecauseANewTopicHasItsName) {
  downgrade();
  const StreamId old = create("t/1");
  upgrade();
  EXPECT_EQ(compaction_of(state, create_compacted("t/0")), Compaction::on);
  EXPECT_EQ(compaction_of(state, old), Compaction::not_enabled);
}

TEST_F(CleanerRulesTest, TheDefaultsAreKafkasAndEachSettingIsRead) {
  const CleanerRules defaults{.delete_retention_ms = 86'400'000,
                              .min_lag_ms = 0,
                              .max_lag_ms = std::numeric_limits<core::WallMs>::max(),
                              .segment_ms = 604'800'000,
                              .segment_bytes = 1'073'741'824,
                              .min_dirty_ratio = 0.5};
  EXPECT_EQ(cleaner_rules({}), defaults);
  const TopicSettings settings{
      {"delete.retention.ms", "1"},   {"min.compaction.lag.ms", "2"},
      {"max.compaction.lag.ms", "3"}, {"segment.ms", "4"},
      {"segment.bytes", "5000000"},   {"min.cleanable.dirty.ratio", "1.0E-4"}};
  EXPECT_EQ(cleaner_rules(settings), (CleanerRules{1, 2, 3, 4, 5'000'000, 0.0001}));
}

TEST_F(CleanerRulesTest, TheFloorIsTheLatestForkPointThatIsStillInherited) {
  const StreamId id = create_compacted("t/0");
  write(id, 20);
  EXPECT_EQ(fork_floor(state, id), 0U);
  const StreamId late = fork("late", id, 15);
  const StreamId early = fork("early", id, 5);
  EXPECT_EQ(fork_floor(state, id), 15U);
  EXPECT_EQ(fork_floor(state, early), 5U) << "a fork does not clean the records of its parent";

  const StreamId grandchild = fork("grandchild", late, 15);
  remove(late);
  EXPECT_EQ(fork_floor(state, id), 15U) << "the deleted fork still passes its records on";
  remove(grandchild);
  EXPECT_EQ(fork_floor(state, id), 5U);
  trim(early, 5);
  EXPECT_EQ(fork_floor(state, id), 0U);
}

}  // namespace cleaner_rules_test
}  // namespace
}  // namespace stream
