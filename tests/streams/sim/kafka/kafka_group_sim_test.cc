#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "sim/base/draw.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/kafka/kafka_clients.h"

// Members of both protocols join, consume and leave while coordinators restart and are taken over.
// Each partition has at most one owner, and its committed offset never goes back.
//
// Kafka's protocol cannot order a delayed request against later ones of the same member and epoch,
// so these clients' abandoned requests are dropped. Late commits are sent on purpose instead, after
// the partition has a new owner.

namespace sim {
namespace {
namespace kafka_group_sim_test {

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kSeeds = 3;
#else
constexpr std::uint64_t kSeeds = 40;
#endif
constexpr std::uint64_t kEnoughToReachAll = 20;
constexpr int kMembers = 4;  // Of each group.
// Longer than any fault, so that no member is removed while it still consumes.
constexpr core::Time kSession = seconds(10);
constexpr core::Time kRebalance = seconds(60);

class GroupRun {
 public:
  explicit GroupRun(std::uint64_t seed) : cluster_(seed, false, starting_stream_level(seed)) {}

  void run() {
    ASSERT_EQ(world_.run(kClient, create_topic(cluster_)), ErrorCode::none);
    world_.run_for(seconds(1));
    for (Group& group : groups_) {
      for (int i = 0; i < kMembers; ++i) world_.spawn(kClient, consume(group, std::to_string(i)));
      world_.spawn(kClient, watch(group));
    }
    if (world_.random().chance(70)) cluster_.set_wal_delay(milliseconds(40));
    const core::Time duration = seconds(25);
    if (world_.random().chance(70)) world_.spawn(kClient, move_coordinators(duration));
    cluster_.suffer(duration);
    // Afterwards every partition must find an owner that makes progress.
    for (Group& group : groups_) {
      for (Partition& partition : group.partitions) partition.at_recovery = partition.committed;
    }
    EXPECT_TRUE(world_.run_until([this] { return has_progressed(); }, seconds(120)));
  }

  const std::map<std::string, std::uint64_t>& reached() const { return cluster_.reached; }

 private:
  struct Partition {
    std::string owner;           // Empty: none.
    std::int64_t committed = 0;  // The highest offset that was acknowledged or fetched.
    std::int64_t at_recovery = 0;
    std::string last_committer;
    kafka::OffsetCommitRequest last_commit;
  };
  struct Group {
    std::string name;
    std::string assignor;  // Empty: the classic protocol.
    std::array<Partition, kPartitions> partitions{};

    Partition& at(std::int32_t index) { return partitions.at(static_cast<std::size_t>(index)); }
  };

  bool has_progressed() const {
    return std::all_of(groups_.begin(), groups_.end(), [](const Group& group) {
      return std::all_of(group.partitions.begin(), group.partitions.end(),
                         [](const Partition& one) { return one.committed > one.at_recovery; });
    });
  }

  /// Faults alone make coordinators load their groups only a few times in a run.
  ports::Task<void> move_coordinators(core::Time duration) {
    for (const core::Time until = world_.now() + duration; world_.now() < until;) {
      co_await cluster_.transfer_some();
      co_await world_.pass(draw_time(world_.random(), milliseconds(300), milliseconds(1'500)));
    }
  }

  /// From now on, the member consumes exactly `share`.
  void own(Group& group, const std::string& member, const std::vector<std::int32_t>& share) {
    for (std::int32_t index = 0; index < kPartitions; ++index) {
      std::string& owner = group.at(index).owner;
      if (std::find(share.begin(), share.end(), index) == share.end()) {
        if (owner == member) owner.clear();
      } else if (owner != member) {
        EXPECT_EQ(owner, "") << "at " << world_.now().count() << " us partition " << index << " of "
                             << group.name << " is also assigned to " << member;
        owner = member;
        cluster_.note("assigned", fmt::format("{} of {} to {}", index, group.name, member));
      }
    }
  }

  ports::Task<void> consume(Group& group, std::string name) {
    SimMember member(cluster_, group.name, kSession, kRebalance);
    member.drop_strays();
    core::Random& random = world_.random();
    const std::vector<std::int32_t> nothing;
    for (;;) {
      co_await world_.pass(draw_time(random, milliseconds(1), seconds(2)));
      std::vector<std::int32_t> share;
      bool must_join = true;
      do {
        if (!group.assignor.empty()) {
          share = co_await member.reconcile(name, group.assignor, share);
        } else {
          if (!must_join) {
            const ErrorCode error = co_await member.beat();
            must_join = error != ErrorCode::none;
          }
          if (std::exchange(must_join, false)) {
            own(group, name, nothing);
            share = co_await member.join();
          }
        }
        own(group, name, share);
        if (!share.empty() && random.chance(50)) {
          const std::int32_t index = share[random.below(share.size())];
          co_await advance(group, name, member, index);
        }
        co_await world_.pass(draw_time(random, milliseconds(1), milliseconds(200)));
      } while (!random.chance(group.assignor.empty() ? 3 : 10));
      own(group, name, nothing);
      co_await member.leave();
    }
  }

  /// Commits the partition's next offset, then repeats the last commit of its former owner.
  ports::Task<void> advance(Group& group, std::string name, SimMember& member, std::int32_t index) {
    Partition& partition = group.at(index);
    const std::int64_t next = 1 + co_await fetch(group, member, index);
    const kafka::OffsetCommitRequest request = member.commit_of(index, next);
    const ErrorCode error = co_await member.commit(request);
    if (error != ErrorCode::none) co_return;
    cluster_.note("committed in " + group.name, fmt::format("{} in {} by {}", next, index, name));
    partition.committed = std::max(partition.committed, next);
    const std::string former = std::exchange(partition.last_committer, name);
    const kafka::OffsetCommitRequest late = std::exchange(partition.last_commit, request);
    if (former.empty() || former == name) co_return;
    const ErrorCode refusal = co_await member.commit(late);
    EXPECT_NE(refusal, ErrorCode::none)
        << "at " << world_.now().count() << " us " << group.name << " accepts a commit of "
        << former << ", the former owner of partition " << index;
    cluster_.note("a late commit in " + group.name);
  }

  ports::Task<std::int64_t> fetch(Group& group, SimMember& client, std::int32_t index) {
    const std::int64_t least = group.at(index).committed;
    const std::int64_t offset = co_await client.position(index);
    EXPECT_GE(offset, least) << "at " << world_.now().count() << " us the offset of partition "
                             << index << " of " << group.name << " went back";
    group.at(index).committed = std::max(group.at(index).committed, offset);
    co_return offset;
  }

  ports::Task<void> watch(Group& group) {
    SimMember observer(cluster_, group.name, kSession);
    for (std::int32_t index = 0;; index = (index + 1) % kPartitions) {
      (void)co_await fetch(group, observer, index);
      co_await world_.pass(milliseconds(200));
    }
  }

  // Declared before the cluster, whose destructor ends the clients that use them.
  std::array<Group, 3> groups_{Group{"classic", ""}, Group{"range", "range"},
                               Group{"uniform", "uniform"}};
  KafkaCluster cluster_;
  SimWorld& world_ = cluster_.world;
};

TEST(KafkaGroupSimTest, APartitionHasOneOwnerAndItsOffsetNeverGoesBack) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) {
    GroupRun run(seed);
    run.run();
    for (const auto& [what, times] : run.reached()) counts[what] += times;
  };
  const std::uint64_t seeds = run_seeds(chosen_seeds(kSeeds), reached, run_one);
  if (seeds < kEnoughToReachAll) return;
  for (const std::string group : {"classic", "range", "uniform"}) {
    EXPECT_GT(reached["committed in " + group], 10 * seeds) << group;
    EXPECT_GT(reached["a late commit in " + group], seeds) << group;
  }
  for (const char* what : {"crash", "pause", "stop", "hung WAL", "slow WAL", "cut log"}) {
    EXPECT_GT(reached[what], 0u) << what;
  }
}

}  // namespace kafka_group_sim_test
}  // namespace
}  // namespace sim
