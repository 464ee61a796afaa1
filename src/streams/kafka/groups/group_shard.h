#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/core/random.h"
#include "base/ports/signal.h"
#include "streams/engine/append_line.h"
#include "streams/model/groups/consumer_group.h"
#include "streams/model/groups/group.h"
#include "streams/model/groups/group_ledger.h"
#include "streams/model/loss/lost_commits.h"
#include "streams/model/rewind/evicted_members.h"
#include "streams/model/topic.h"
#include "streams/protocol/kafka/errors.h"

namespace drivers {

/// The client ID and address of a member's connection.
struct GroupClient {
  std::string id;
  std::string host{};
};

/// The live membership of a group. Its offsets are in the shard's ledger.
struct GroupEntry {
  GroupEntry(std::string name, ports::asio::any_io_executor executor)
      : group(std::move(name)), moved(std::move(executor)) {}

  /// Switches an empty group to the KIP-848 protocol. `stored` is its stored state, or null.
  void become_consumers(const stream::DurableGroup* stored, core::Time session, core::Time now);
  /// Returns Kafka's name for the group's state, such as "Stable".
  const char* state_name() const;
  std::size_t member_count() const {
    return consumers ? consumers->members().size() : group.members().size();
  }
  bool has_members() const { return member_count() > 0; }
  /// Whether the group has no members, no pending joins and no commits in flight.
  bool is_deserted() const {
    return !has_members() && !group.has_pending() && commits_in_flight == 0 &&
           group.state() == stream::GroupState::empty;
  }
  /// Whether a classic group has become empty since it was last stored.
  bool has_become_empty() const {
    return !consumers && group.state() == stream::GroupState::empty &&
           group.generation() != stored_generation;
  }

  stream::Group group;
  std::shared_ptr<stream::ConsumerGroup> consumers;  // Null: the classic `group` applies.
  core::Time topics_look{};  // When to resolve the subscriptions of `consumers` again.
  std::size_t commits_in_flight = 0;
  core::WallMs used_ms = 0;
  std::int32_t stored_generation = 0;
  bool is_storing = false;
  ports::Signal moved;
};
using GroupEntryPtr = std::shared_ptr<GroupEntry>;

/// The groups of one internal stream, while this node owns the stream at one epoch.
struct GroupShard {
  GroupShard(std::string name, ports::asio::any_io_executor executor)
      : stream(std::move(name)), line(executor), changed(std::move(executor)) {}

  /// False once the group is removed, even if another group has taken its name.
  bool contains(const GroupEntry& entry) const {
    const auto found = entries.find(entry.group.name());
    return found != entries.end() && found->second.get() == &entry;
  }
  /// Marks the shard as gone, and wakes the requests that wait on it.
  void drop();

  const std::string stream;
  core::Epoch epoch{};
  std::size_t rewinds = 0;       // The count at the load. A further rewind needs a new load.
  bool has_corrections = false;  // The load corrected records, and no rewrite has stored that.
  bool is_loaded = false;
  bool is_gone = false;       // The stream has moved or must be reloaded, so this state is invalid.
  std::size_t in_flight = 0;  // Records that are being appended.
  std::size_t pending_in_flight = 0;  // Transactional commits that are being stored.
  bool is_rewriting = false;
  std::uint64_t records = 0;              // Since the start of the last snapshot.
  std::optional<std::uint64_t> removals;  // Deleted streams at the last search for stale offsets.
  core::Time leftovers_look{};            // The earliest time of the next search.
  std::map<std::string, GroupEntryPtr> entries;
  stream::GroupLedger ledger;
  stream::LostCommits lost;
  std::set<std::string> lost_groups;  // See note_if_lost().
  stream::EvictedMembers evicted;
  AppendLine line;  // Keeps the records that wait for a rewrite in order.
  ports::Signal changed;
};
using GroupShardPtr = std::shared_ptr<GroupShard>;

struct FoundGroup {
  kafka::ErrorCode error = kafka::ErrorCode::none;
  GroupShardPtr shard{};  // Null after an error.
  GroupEntryPtr entry{};  // Null if the group does not exist.
};

/// Call for a request of a member. If its group does not exist, a rewind has lost the whole group.
void note_if_lost(const FoundGroup& found, const std::string& group);

/// Returns the partition of a committed offset. Its `row` is null if the topic was deleted, even if
/// it has been recreated.
stream::Partition committed_partition(const stream::View& view, const stream::StoredOffset& offset);

std::string new_member_id(core::Random& random, const std::string& client);

kafka::ErrorCode error_of(stream::GroupError error);

}  // namespace drivers
