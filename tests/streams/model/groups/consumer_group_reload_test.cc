#include <gtest/gtest.h>

#include <set>

#include "base/core/random.h"
#include "streams/model/groups/consumer_group.h"
#include "tests/base/support/golden.h"

// A KIP-848 group that is restored from its records equals the live one.

namespace stream {
namespace {

using std::chrono::seconds;

const TopicId kJobs{7, 1};
const TopicId kMails{7, 2};

GroupParts jobs(const std::vector<std::int32_t>& indexes) {
  GroupParts all;
  for (const std::int32_t index : indexes) all.insert({kJobs, index});
  return all;
}

/// A live group, its records, and the topics that it sees.
struct StoredWorld {
  void store() {
    const std::string bytes = encode_group_record(live.changes(5));
    records.push_back(std::get<StoredConsumers>(decode_group_record(bytes).value()));
    live.note_stored(live.version());
  }
  ConsumerGroup reload() const {
    ConsumerGroup group("g");
    for (const StoredConsumers& record : records) group.restore(record, now);
    return group;
  }
  ConsumerGroup::FindTopics finder() const {
    return [this](const TopicWishes& wishes) {
      FoundTopics found;
      for (const std::string& name : wishes.names) found.shapes[name] = topics.at(name);
      for (const TopicPattern& pattern : wishes.patterns) {
        found.matches[pattern] = {"mails"};
        found.shapes["mails"] = topics.at("mails");
      }
      return found;
    };
  }

  ConsumerGroup live{"g"};
  std::vector<StoredConsumers> records;
  std::map<std::string, TopicShape> topics{{"jobs", {kJobs, 1}}, {"mails", {kMails, 3}}};
  core::Time now = seconds(100);
};

class ConsumerReloadTest : public testing::Test, protected StoredWorld {
 protected:
  /// A heartbeat at the member's current epoch; an unknown member joins. With the range assignor,
  /// the smallest IDs get the first partitions.
  ConsumerVerdict beat(ConsumerGroup& group, const std::string& member, GroupParts owned = {}) {
    const auto known = group.members().find(member);
    const ConsumerBeat request{.member = member,
                               .epoch = known == group.members().end() ? 0 : known->second.epoch,
                               .rebalance_timeout = seconds(60),
                               .topics = std::vector<std::string>{"jobs"},
                               .assignor = "range",
                               .owned = std::move(owned)};
    return group.beat(request, finder(), now);
  }
};

TEST_F(ConsumerReloadTest, APartitionKeepsItsNewOwnerWhenOneRecordHasTheWholeHandover) {
  (void)beat(live, "m");
  (void)beat(live, "c");
  (void)beat(live, "m", jobs({0}));
  store();
  (void)beat(live, "m");
  ASSERT_EQ(beat(live, "c").assigned, jobs({0}));
  store();
  ConsumerGroup next = reload();
  EXPECT_EQ(beat(next, "a").assigned, GroupParts()) << "c has not released it";
}

TEST_F(ConsumerReloadTest, TheEpochRisesWhenTheFirstHeartbeatAfterAReloadIsANewMembers) {
  const std::int32_t epoch = beat(live, "m").epoch;
  store();
  ConsumerGroup next = reload();
  (void)beat(next, "a");
  (void)beat(next, "m", jobs({0}));
  EXPECT_GT(beat(next, "m").epoch, epoch);
  EXPECT_EQ(beat(next, "a").assigned, jobs({0}));
  EXPECT_EQ(next.check("m", epoch), GroupError::stale_epoch);
  EXPECT_FALSE(next.has_owned_since("m", epoch, jobs({0})));
}

TEST_F(ConsumerReloadTest, TheEpochRisesWhenTopicsChangedWhileNoCoordinatorRan) {
  (void)beat(live, "a");
  topics["jobs"].partitions = 2;
  const std::int32_t epoch = beat(live, "b").epoch;
  ASSERT_EQ(live.members().at("b").assigned, jobs({1}));
  store();
  topics["jobs"].partitions = 4;  // Partition 1 now belongs to a.
  ConsumerGroup next = reload();
  (void)beat(next, "b", jobs({1}));
  EXPECT_GT(beat(next, "b").epoch, epoch);
}

TEST_F(ConsumerReloadTest, RevokedPartitionsStayOwnedUntilTheMembersEpochEnds) {
  topics["jobs"].partitions = 4;
  const std::int32_t epoch = beat(live, "m").epoch;
  (void)beat(live, "a");
  ASSERT_EQ(beat(live, "m", jobs({0, 1, 2, 3})).assigned, jobs({2, 3}));
  EXPECT_EQ(beat(live, "m", jobs({1, 2, 3})).epoch, epoch);
  EXPECT_EQ(beat(live, "a").assigned, GroupParts()) << "a late commit of m would be accepted";
  EXPECT_GT(beat(live, "m", jobs({2, 3})).epoch, epoch);
  EXPECT_EQ(beat(live, "a").assigned, jobs({0, 1}));
}

// Earlier releases stored this after they had restored a group wrongly.
TEST_F(ConsumerReloadTest, AStoredPartitionWithTwoOwnersIsFreeOnceBothHaveReleasedIt) {
  StoredConsumers record{.group = "g", .epoch = 4};
  for (const char* id : {"b", "c"}) {
    StoredConsumer& member = record.members.emplace_back();
    member.id = id;
    member.rebalance_ms = 60'000;
    member.topics = {"jobs"};
    member.assignor = "range";
    member.epoch = 4;
    member.assigned = {{kJobs.first, kJobs.second, {0}}};
  }
  records = {record};
  ConsumerGroup alone = reload();
  EXPECT_EQ(beat(alone, "b", jobs({0})).assigned, jobs({0}));
  EXPECT_EQ(beat(alone, "c", jobs({0})).assigned, GroupParts());
  EXPECT_GT(beat(alone, "c").epoch, 4);
  EXPECT_FALSE(alone.has_owned_since("c", 4, jobs({0})));

  ConsumerGroup joined = reload();
  (void)beat(joined, "a");
  for (const char* id : {"b", "c"}) {
    EXPECT_EQ(beat(joined, "a").assigned, GroupParts()) << id << " has not released it";
    (void)beat(joined, id, jobs({0}));
    (void)beat(joined, id);
  }
  EXPECT_EQ(beat(joined, "a").assigned, jobs({0}));
}

TEST_F(ConsumerReloadTest, ExtensionEntriesKeepTheirFormatAndOwnNothing) {
  topics["jobs"].partitions = 2;
  (void)beat(live, "a");
  (void)beat(live, "b");
  (void)beat(live, "a", jobs({0, 1}));
  (void)beat(live, "a", jobs({0}));
  const StoredConsumers record = live.whole(5);
  const std::string bytes = encode_group_record(record);
  EXPECT_EQ(tests::golden("streams/group_records_1_consumer_extensions.bin", bytes), bytes);
  // Earlier releases read each entry as a member and replace it with the next one of that ID.
  ASSERT_EQ(record.members.size(), 4U);
  for (const std::size_t i : {0U, 2U}) {
    const StoredConsumer& entry = record.members[i];
    EXPECT_EQ(entry.id, record.members[i + 1].id);
    EXPECT_TRUE(entry.assigned.empty() && entry.revoking.empty() && !entry.instance);
  }
}

/// Sends one random history to the live group and to its latest reloaded copy.
class ConsumerHistory : public StoredWorld {
 public:
  explicit ConsumerHistory(std::uint64_t seed) : random_(seed) { topics["jobs"].partitions = 5; }

  void step() {
    const std::uint64_t kind = random_.below(100);
    if (kind < 2) {
      topics[random_.chance(50) ? "jobs" : "mails"].partitions += 1;
    } else if (kind < 6) {
      live.look_at_topics(finder());
      if (copy_) copy_->look_at_topics(finder());
    } else if (kind < 8) {
      expire_some();
    } else if (kind < 14) {
      reload_copy();
    } else {
      send(draw_beat());
    }
    if (random_.chance(20)) store();
    if (copy_) expect_equal();
    check_owners();
  }

  std::size_t handovers = 0;

 private:
  std::string draw_id() { return std::string(1, static_cast<char>('a' + random_.below(5))); }

  ConsumerBeat draw_beat() {
    ConsumerBeat beat{.member = draw_id(), .client_id = "c"};
    const auto known = live.members().find(beat.member);
    if (known == live.members().end() || known->second.epoch < 0 || random_.chance(4)) {
      if (random_.chance(40)) beat.instance = "i" + std::to_string(random_.below(2));
      beat.rebalance_timeout = seconds(30);
      subscribe(beat);
      return beat;
    }
    const Consumer& member = known->second;
    beat.instance = member.instance;
    beat.epoch = random_.chance(5) ? member.previous_epoch : member.epoch;
    if (random_.chance(8)) beat.epoch = random_.chance(50) ? -1 : -2;
    if (random_.chance(5)) subscribe(beat);
    if (random_.chance(20)) return beat;
    beat.owned = member.assigned;
    for (const GroupPart& part : member.revoking) {
      if (random_.chance(15)) beat.owned->insert(part);
    }
    return beat;
  }

  void subscribe(ConsumerBeat& beat) {
    beat.topics = std::vector<std::string>{"jobs"};
    if (random_.chance(40)) beat.topics->push_back("mails");
    if (random_.chance(20)) beat.pattern = TopicPattern{"m.*", {""}};
    beat.assignor = random_.chance(35) ? "range" : "uniform";
  }

  void send(const ConsumerBeat& beat) {
    const ConsumerVerdict wanted = live.beat(beat, finder(), now);
    if (!copy_) return;
    const ConsumerVerdict got = copy_->beat(beat, finder(), now);
    EXPECT_EQ(std::tie(got.error, got.epoch, got.assigned, got.is_settled),
              std::tie(wanted.error, wanted.epoch, wanted.assigned, wanted.is_settled));
  }

  /// A reload restarts all timeouts, so this waits until the restarted ones have passed, too.
  void expire_some() {
    now += ConsumerGroup::kSession;
    for (const auto& [id, member] : std::map(live.members())) {
      if (member.epoch < 0 || random_.chance(25)) continue;
      send({.member = id, .epoch = member.epoch, .client_id = "c"});
    }
    live.tick(now);
    if (copy_) copy_->tick(now);
  }

  /// A coordinator looks at the topics every second, and after each load.
  void reload_copy() {
    live.look_at_topics(finder());
    store();
    if (random_.chance(30)) {  // A rewrite, whose trim may not have happened.
      const StoredConsumers snapshot = reload().whole(5);
      if (random_.chance(50)) records.clear();
      records.push_back(snapshot);
    }
    copy_.emplace(reload());
    copy_->look_at_topics(finder());
  }

  void expect_equal() const {
    EXPECT_EQ(copy_->epoch(), live.epoch());
    ASSERT_EQ(copy_->members().size(), live.members().size());
    const auto fields = [](const Consumer& m) {
      return std::tie(m.id, m.instance, m.client_id, m.rebalance_timeout, m.topics, m.pattern,
                      m.assignor, m.epoch, m.previous_epoch, m.assigned, m.revoking, m.target,
                      m.assigned_at);
    };
    for (const auto& [id, member] : live.members()) {
      EXPECT_TRUE(fields(copy_->members().at(id)) == fields(member)) << "member " << id;
    }
  }

  /// No partition has two owners, and no commit of a former owner would be accepted.
  void check_owners() {
    std::map<GroupPart, std::string> owners;
    for (const auto& [id, member] : live.members()) {
      for (const GroupParts* parts : {&member.assigned, &member.revoking}) {
        for (const GroupPart& part : *parts) EXPECT_TRUE(owners.emplace(part, id).second) << id;
      }
    }
    for (const auto& [part, id] : owners) {
      auto& [last, epochs] = tenures_[part];
      if (last != id) {
        for (const std::int32_t epoch : epochs) ended_.insert({part, last, epoch});
        epochs.clear();
        last = id;
        handovers += 1;
      }
      if (const std::int32_t epoch = live.members().at(id).epoch; epoch > 0) epochs.insert(epoch);
    }
    // Only a member's current epoch and its assignment epochs can admit a commit.
    for (const auto& [part, id, epoch] : ended_) {
      const auto member = live.members().find(id);
      if (member == live.members().end()) continue;
      const bool is_accepted =
          live.check(id, epoch) == GroupError::none || live.has_owned_since(id, epoch, {part});
      EXPECT_FALSE(is_accepted) << id << " at epoch " << epoch;
    }
  }

  core::Random random_;
  std::optional<ConsumerGroup> copy_;
  /// Each partition's latest owner, and the epochs at which it has owned the partition.
  std::map<GroupPart, std::pair<std::string, std::set<std::int32_t>>> tenures_;
  std::set<std::tuple<GroupPart, std::string, std::int32_t>> ended_;
};

TEST(ConsumerHistoryTest, AReloadedGroupEqualsTheLiveOneAndBehavesTheSame) {
  constexpr std::uint64_t kSeeds = 100;
  std::size_t handovers = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    ConsumerHistory history(seed);
    for (int i = 0; i < 200; ++i) {
      history.step();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << i;
    }
    handovers += history.handovers;
  }
  EXPECT_GT(handovers, 20 * kSeeds);
}

}  // namespace
}  // namespace stream
