#include "streams/model/groups/group_ledger.h"

#include <gtest/gtest.h>

#include "base/core/random.h"

namespace stream {
namespace {

const GroupOffsets::Place kPlace{"t", 0};

StoredCommit commit_of(std::int64_t offset, std::uint64_t stream_id = 0) {
  return {"g", {{"t", 0, offset, -1, "", stream_id}}, 5};
}

std::int64_t offset_after(const std::vector<GroupRecord>& records) {
  GroupLedger ledger;
  for (const GroupRecord& record : records) ledger.apply(record);
  const auto& committed = ledger.offsets("g").committed();
  return committed.contains(kPlace) ? committed.at(kPlace).offset : StoredOffset::kNone;
}

TEST(GroupLedgerTest, TheOffsetThatWasWrittenLastWins) {
  const StoredPending first{1, commit_of(10)};
  const StoredPending second{2, commit_of(7)};
  const StoredOutcome first_commits{1, true};
  EXPECT_EQ(offset_after({first, commit_of(20), first_commits}), 20);
  EXPECT_EQ(offset_after({commit_of(20), first, first_commits}), 10);
  EXPECT_EQ(offset_after({first, second, StoredOutcome{2, true}, first_commits}), 7);
  EXPECT_EQ(offset_after({first, second, StoredOutcome{2, false}, first_commits}), 10);
  EXPECT_EQ(offset_after({first, commit_of(StoredOffset::kNone), first_commits}), -1);
}

TEST(GroupLedgerTest, DeletingTheOffsetOfADeletedTopicKeepsThoseOfItsSuccessor) {
  const StoredCommit deletion = commit_of(StoredOffset::kNone, 3);
  EXPECT_EQ(offset_after({commit_of(10, 4), deletion}), 10);
  EXPECT_EQ(offset_after({StoredPending{1, commit_of(10, 4)}, deletion, StoredOutcome{1, true}}),
            10);
}

/// Kafka's rule, stated independently: every write has a number, and the highest number wins.
class OffsetModel {
 public:
  void apply(const GroupRecord& record) {
    if (const auto* commit = std::get_if<StoredCommit>(&record)) {
      for (const StoredOffset& one : commit->offsets) {
        visible_[{commit->group, one.partition}] = {++writes_, one.offset};
      }
    } else if (const auto* pending = std::get_if<StoredPending>(&record)) {
      for (const StoredOffset& one : pending->commit.offsets) {
        staged_[pending->producer][{pending->commit.group, one.partition}] = {++writes_,
                                                                              one.offset};
      }
    } else if (const auto* outcome = std::get_if<StoredOutcome>(&record)) {
      for (const auto& [key, write] : std::exchange(staged_[outcome->producer], {})) {
        if (outcome->commits) visible_[key] = std::max(visible_[key], write);
      }
    } else if (const auto* removal = std::get_if<StoredRemoval>(&record)) {
      for (const std::int32_t partition : {0, 1}) {
        visible_[{removal->group, partition}] = {++writes_, StoredOffset::kNone};
      }
    }
  }

  void expect_matches(const GroupLedger& ledger) const {
    for (const auto& [key, write] : visible_) {
      const auto& committed = ledger.offsets(key.first).committed();
      const auto found = committed.find({"t", key.second});
      EXPECT_EQ(found == committed.end() ? StoredOffset::kNone : found->second.offset,
                write.second);
    }
  }

 private:
  /// By group and partition: the write's number and its offset.
  using Writes = std::map<std::pair<std::string, std::int32_t>, std::pair<int, std::int64_t>>;

  int writes_ = 0;
  Writes visible_;
  std::map<std::uint64_t, Writes> staged_;
};

GroupRecord draw_record(core::Random& random, core::WallMs now) {
  const std::string group = "g" + std::to_string(random.below(3));
  StoredCommit commit{group, {}, now};
  for (std::uint64_t i = random.below(2) + 1; i > 0; --i) {
    const auto partition = static_cast<std::int32_t>(random.below(2));
    const std::int64_t offset = random.chance(10) ? StoredOffset::kNone : now + partition;
    commit.offsets.push_back({"t", partition, offset, 3, "metadata"});
  }
  const std::uint64_t kind = random.below(100);
  if (kind < 20) return commit;
  if (kind < 65) return StoredPending{random.below(3), commit};
  if (kind < 85) return StoredOutcome{random.below(3), random.chance(70)};
  if (kind < 87) return StoredRemoval{group};
  const auto epoch = static_cast<std::int32_t>(now);
  if (kind < 91) return StoredGroup{group, epoch, "consumer", "", "", {}, now};
  StoredConsumers consumers{.group = group, .epoch = epoch, .at_ms = now};
  consumers.members.emplace_back().id = std::to_string(random.below(3));
  consumers.gone = {std::to_string(random.below(3))};
  return consumers;
}

void expect_equal(const GroupLedger& copy, const GroupLedger& live) {
  ASSERT_EQ(copy.groups().size(), live.groups().size());
  for (const auto& [name, group] : live.groups()) {
    const DurableGroup& other = copy.groups().at(name);
    EXPECT_TRUE(other.offsets == group.offsets) << name;
    EXPECT_TRUE(other.classic == group.classic) << name;
    EXPECT_EQ(other.used_ms, group.used_ms) << name;
    ASSERT_EQ(other.consumers.has_value(), group.consumers.has_value()) << name;
    if (group.consumers) {
      EXPECT_TRUE(other.consumers->whole(0) == group.consumers->whole(0)) << name;
    }
  }
}

/// Appends a snapshot to `stored`. A crash may stop it after any batch, or before the trim.
void rewrite(const GroupLedger& live, core::Random& random, std::vector<std::string>& stored) {
  auto batches = live.snapshot(random.below(4) + 1);
  if (random.chance(50)) {
    stored.clear();
  } else {
    batches.resize(random.below(batches.size() + 1));
  }
  for (const auto& batch : batches) stored.insert(stored.end(), batch.begin(), batch.end());
}

TEST(GroupLedgerTest, AReloadedLedgerEqualsTheLiveOneAndBehavesTheSame) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    core::Random random(seed);
    GroupLedger live;
    std::optional<GroupLedger> copy(live);
    OffsetModel model;
    std::vector<std::string> stored;
    for (core::WallMs now = 1; now <= 200; ++now) {
      const GroupRecord record = draw_record(random, now);
      stored.push_back(encode_group_record(record));
      live.apply(record);
      copy->apply(record);
      model.apply(record);
      if (random.chance(10)) {
        rewrite(live, random, stored);
        copy.emplace();
        for (const std::string& bytes : stored) copy->apply(decode_group_record(bytes).value());
      }
      expect_equal(*copy, live);
      model.expect_matches(*copy);
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", record " << now;
    }
  }
}

}  // namespace
}  // namespace stream
