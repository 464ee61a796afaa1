#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/core/random.h"
#include "base/core/result.h"
#include "base/ports/signal.h"
#include "streams/engine/append_line.h"
#include "streams/engine/engine.h"
#include "streams/kafka/groups/group_options.h"
#include "streams/model/groups/consumer_group.h"
#include "streams/model/groups/group.h"
#include "streams/model/groups/group_ledger.h"
#include "streams/model/groups/group_record.h"
#include "streams/model/loss/lost_commits.h"
#include "streams/model/rewind/evicted_members.h"
#include "streams/model/rewind/group_replay.h"
#include "streams/model/topic.h"
#include "streams/node/topics/marker_keeper.h"
#include "streams/protocol/kafka/groups/consumer_groups.h"
#include "streams/protocol/kafka/groups/group_admin.h"
#include "streams/protocol/kafka/groups/group_members.h"
#include "streams/protocol/kafka/groups/group_offsets.h"
#include "streams/protocol/kafka/transactions/transactions.h"

namespace drivers {

/// What a member's connection says of it.
struct GroupClient {
  std::string id;
  std::string host{};
};

/// How far a group is behind in a partition.
struct GroupLag {
  std::string group;
  std::string topic;
  std::int32_t partition = 0;
  std::uint64_t records = 0;
};

/// A group as operators look at it.
struct GroupStanding {
  std::string name;
  std::string state;  // As Kafka calls it: Stable, Empty ...
  std::size_t members = 0;
  struct Position {
    std::string topic;
    std::int32_t partition = 0;
    core::Offset committed = 0;
    core::Offset end = 0;
  };
  std::vector<Position> positions{};
};

/// Where a partition ends as far as this node knows: of another node's, that is what is in data
/// objects.
core::Offset known_end(const EngineContext& context, const stream::Partition& partition);

/// The groups of consumers whose internal streams this node owns (P25). A group's stream is chosen
/// by its name; the owner of the stream is the coordinator. What it tells members to rely on is
/// durable in the stream first, so that another node goes on with the same members and generation.
///
/// Lives on the logic thread; outlives its callers.
class GroupCoordinator {
 public:
  static constexpr std::size_t kStreams = 16;  // Stored: groups are found by it.

  GroupCoordinator(Engine& engine, GroupOptions options, core::Random random);

  /// Looks after sessions and retention until end().
  ports::Task<void> run();
  /// Who waits is answered now (S32).
  void end();

  ports::Task<std::vector<kafka::Coordinator>> find(kafka::FindCoordinatorRequest request);
  ports::Task<kafka::JoinGroupAnswer> join(kafka::JoinGroupRequest request, std::int16_t version,
                                           GroupClient client);
  ports::Task<kafka::SyncGroupAnswer> sync(kafka::SyncGroupRequest request);
  ports::Task<kafka::ErrorCode> heartbeat(kafka::HeartbeatRequest request);
  ports::Task<kafka::LeaveGroupAnswer> leave(kafka::LeaveGroupRequest request);
  ports::Task<kafka::ConsumerHeartbeatAnswer> beat(kafka::ConsumerHeartbeatRequest request,
                                                   GroupClient client);
  ports::Task<kafka::OffsetCommitAnswer> commit(kafka::OffsetCommitRequest request);
  ports::Task<kafka::OffsetFetchAnswer> offsets(kafka::OffsetFetchRequest request);
  ports::Task<kafka::OffsetDeleteAnswer> forget_offsets(kafka::OffsetDeleteRequest request);
  ports::Task<std::vector<kafka::DescribedGroup>> describe(kafka::GroupNames request,
                                                           std::int16_t version);
  ports::Task<std::vector<kafka::DescribedConsumerGroup>> describe_consumers(
      kafka::GroupNames request);
  ports::Task<kafka::ListedGroups> list(kafka::ListGroupsRequest request);
  ports::Task<std::vector<kafka::DeletedGroup>> remove(kafka::GroupNames request);

  // Positions of transactions, group_transactions.cc.
  /// The internal stream that has the group; none: they cannot be made now.
  ports::Task<std::optional<core::StreamId>> stream_of(std::string group);
  ports::Task<kafka::OffsetCommitAnswer> commit_in_transaction(
      kafka::TransactionOffsetsRequest request);

  /// Of the groups that this node keeps and somebody has asked for since its start; at most `most`.
  std::vector<GroupLag> lags(std::size_t most) const;

  /// All groups that this node keeps, by name, until they have `most` positions. unavailable: some
  /// are being loaded.
  ports::Task<core::Result<std::vector<GroupStanding>>> standings(std::size_t most);

 private:
  /// The live membership of a group. Its offsets are in the shard's ledger.
  struct Entry {
    Entry(std::string name, ports::asio::any_io_executor executor)
        : group(std::move(name)), moved(std::move(executor)) {}
    /// An empty group is of the kind of who comes next.
    /// `stored` is the group's stored state, or null.
    void become_consumers(const stream::DurableGroup* stored, core::Time session, core::Time now) {
      consumers = std::make_shared<stream::ConsumerGroup>(group.name());
      consumers->set_session(session);
      if (stored != nullptr && stored->consumers) {
        consumers->restore(stored->consumers->whole(stored->used_ms), now);
      }
      group = stream::Group(group.name());
      stored_generation = 0;
    }
    std::size_t member_count() const {
      return consumers ? consumers->members().size() : group.members().size();
    }
    bool has_members() const { return member_count() > 0; }

    stream::Group group;
    std::shared_ptr<stream::ConsumerGroup> consumers;  // Null: it is `group`, of the classic kind.
    core::Time topics_look{};                          // When these look at their topics next.
    std::size_t commits_in_flight = 0;
    core::WallMs used_ms = 0;
    std::int32_t stored_generation = 0;
    bool is_storing = false;
    ports::Signal moved;
  };

  /// One internal stream, as long as this node has it at one epoch.
  struct Shard {
    Shard(std::string name, ports::asio::any_io_executor executor)
        : stream(std::move(name)), line(executor), changed(std::move(executor)) {}
    const std::string stream;
    core::Epoch epoch{};
    std::size_t rewinds = 0;  // That the load took into account. A further one needs a new load.
    bool has_corrections = false;  // The load corrected records, and no rewrite has stored that.
    bool is_loaded = false;
    bool is_gone = false;  // Another node's, or loaded anew: nothing in here counts any more.
    std::size_t in_flight = 0;
    std::size_t pending_in_flight = 0;  // Of those, positions of transactions.
    bool is_rewriting = false;
    std::uint64_t records = 0;              // Since it was begun or written anew.
    std::optional<std::uint64_t> removals;  // So many streams were gone when leftovers were sought.
    core::Time leftovers_look{};            // Not before then again.
    std::map<std::string, std::shared_ptr<Entry>> entries;
    stream::GroupLedger ledger;
    stream::LostCommits lost;
    std::set<std::string> lost_groups;  // See note_if_lost().
    stream::EvictedMembers evicted;
    AppendLine line;  // Keeps the records that wait for a rewrite in order.
    ports::Signal changed;
  };
  using ShardPtr = std::shared_ptr<Shard>;
  using EntryPtr = std::shared_ptr<Entry>;
  /// A group's shard and the group, if it is there.
  struct Found {
    kafka::ErrorCode error = kafka::ErrorCode::none;
    ShardPtr shard{};
    EntryPtr entry{};
  };

  core::Time now() const { return engine_.context().ports.timers.now(); }
  /// The expiry clock, so that a jump of the wall clock deletes no committed offsets.
  core::WallMs wall_now() const { return engine_.context().now_ms(); }
  std::string fresh_id(const std::string& client);

  // Shards, group_shards.cc.
  static std::size_t index_of(const std::string& group);
  static std::string stream_name(std::size_t index);
  ports::Task<bool> make_streams();
  bool is_mine(const Shard& shard) const;
  ports::Task<core::Result<ShardPtr>> shard(std::size_t index);
  ports::Task<core::Result<std::vector<ShardPtr>>> own_shards();
  ports::Task<core::Result<void>> load(ShardPtr shard);
  core::Result<void> take_in(Shard& shard, stream::GroupReplay& replay,
                             const stream::ReadReply& read);
  void restore_entries(Shard& shard);
  /// False once the group is removed, even if another group has taken its name.
  static bool is_listed(const Shard& shard, const Entry& entry);
  ports::Task<core::Result<void>> store(ShardPtr shard, stream::GroupRecord record);
  ports::Task<core::Result<core::Offset>> append(const Shard& shard,
                                                 std::vector<std::string> values);
  ports::Task<void> rewrite(ShardPtr shard);
  void drop(Shard& shard);
  ports::Task<Found> look_up(std::string group, bool may_create);
  ports::Task<void> look_after(ShardPtr shard);
  ports::Task<void> forget_leftovers(ShardPtr shard);
  ports::Task<core::Result<void>> remove_group(ShardPtr shard, std::string name);

  // Missing and corrupt records, group_losses.cc.
  core::Result<core::Offset> skip_unreadable(Shard& shard, core::Offset from,
                                             const core::Result<stream::ReadReply>& read);
  bool needs_reload(const Shard& shard) const;
  static void note_if_lost(const Found& found, const std::string& group);
  static void track_eviction(const Found& found, const kafka::ConsumerHeartbeatRequest& request);
  void prevent_reset(const Shard& shard, const std::string& group, const std::string& topic,
                     kafka::OffsetFetchAnswer::Partition& fetched) const;

  // Groups whose partitions the server shares out, group_consumers.cc.
  stream::ConsumerGroup::FindTopics finder() const;
  stream::ConsumerTimes times_of(const std::string& group) const;
  ports::Task<bool> settle(ShardPtr shard, EntryPtr entry);
  ports::Task<void> look_after_consumers(ShardPtr shard, EntryPtr entry);
  static std::string state_of(const Entry& entry);
  /// Nobody is in it, or about to be.
  static bool is_deserted(const Entry& entry) {
    return !entry.has_members() && !entry.group.has_pending() && entry.commits_in_flight == 0 &&
           entry.group.state() == stream::GroupState::empty;
  }
  static bool wants_topic(const Entry& entry, const std::string& topic);
  kafka::ErrorCode may_commit(Entry& entry, const kafka::OffsetCommitRequest& request) const;
  stream::GroupError check_commit(const stream::ConsumerGroup& group,
                                  const kafka::OffsetCommitRequest& request) const;
  ports::Task<core::Result<void>> store_offsets(Found found, stream::GroupRecord record);

  ports::Task<void> run_groups();
  kafka::ErrorCode standing_of(const Shard& shard, const kafka::TransactionalProducer& who) const;
  ports::Task<core::Result<void>> end_transaction(stream::MarkerDebt debt);

  /// The answer to a commit, and what of it is to be stored, unless there is an error.
  kafka::OffsetCommitAnswer answer_to(const kafka::OffsetCommitRequest& request,
                                      kafka::ErrorCode error,
                                      std::vector<stream::StoredOffset>& offsets) const;
  /// What it is a position in; `row` is null if that is gone, also if its topic was made again
  /// since.
  static stream::Partition partition_of(const stream::View& view,
                                        const stream::StoredOffset& offset);
  static void fail_all(kafka::OffsetCommitAnswer& answer, kafka::ErrorCode error);

  kafka::JoinGroupAnswer joined(const Entry& entry, const std::string& member,
                                bool skips_assignment) const;

  Engine& engine_;
  const GroupOptions options_;
  core::Random random_;
  std::array<ShardPtr, kStreams> shards_;
  bool has_streams_ = false;
  bool is_ending_ = false;
  ports::Signal ending_;
};

const char* name_of(stream::GroupState state);

/// What a client is told of a refusal.
kafka::ErrorCode error_of(stream::GroupError error);

}  // namespace drivers
