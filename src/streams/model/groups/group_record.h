#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"

namespace stream {

// What is stored of groups, each a record of one of the internal streams `__groups/N`: the newest
// word about a group, or about an offset, counts. docs/internals/formats/consumer-groups.md. Fields
// are only ever added at the end, kinds too.

struct StoredMember {
  std::string id;
  std::optional<std::string> instance{};
  std::string client_id;
  std::string client_host;
  std::uint64_t session_ms = 0;
  std::uint64_t rebalance_ms = 0;
  std::string metadata;  // For the group's protocol.
  std::string assignment;
  bool operator==(const StoredMember&) const = default;
};

/// A generation whose members know their parts; or one without members.
struct StoredGroup {
  std::string name;
  std::int32_t generation = 0;
  std::string protocol_type;
  std::string protocol;
  std::string leader;
  std::vector<StoredMember> members;
  core::WallMs at_ms = 0;
  bool operator==(const StoredGroup&) const = default;
};

struct StoredOffset {
  static constexpr std::int64_t kNone = -1;  // What was committed is forgotten.

  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int32_t leader_epoch = -1;
  std::string metadata;
  /// The stream that it is a position in, since kConsumerGroups; 0: not known. A topic that
  /// is made again is another one.
  std::uint64_t stream = 0;
  static constexpr std::size_t kFieldsAtFirst = 5;
  bool operator==(const StoredOffset&) const = default;
};

struct StoredCommit {
  std::string group;
  std::vector<StoredOffset> offsets;
  core::WallMs at_ms = 0;
  bool operator==(const StoredCommit&) const = default;
};

/// The group and all its offsets are gone.
struct StoredRemoval {
  std::string group;
  bool operator==(const StoredRemoval&) const = default;
};

/// A coordinator has begun to work: nothing but a sign that the stream is its own.
struct StoredOpening {
  std::uint64_t node = 0;         // The node ID in the low 32 bits; see opening_of().
  core::WallMs abandoned_ms = 0;  // See LostCommits. Since kRecordedLoss.
  static constexpr std::size_t kFieldsAtFirst = 1;
  bool operator==(const StoredOpening&) const = default;
};

/// Positions that count once the producer's transaction is committed.
struct StoredPending {
  std::uint64_t producer = 0;
  StoredCommit commit;
  bool operator==(const StoredPending&) const = default;
};

/// The producer's transaction is over: its pending positions count, or are gone.
struct StoredOutcome {
  std::uint64_t producer = 0;
  bool commits = false;
  bool operator==(const StoredOutcome&) const = default;
};

/// Partitions of a topic, by its id.
struct StoredParts {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  std::vector<std::int32_t> partitions;
  bool operator==(const StoredParts&) const = default;
};

struct StoredConsumer {
  std::string id;
  std::optional<std::string> instance{};
  std::string client_id;
  std::uint64_t rebalance_ms = 0;
  std::vector<std::string> topics;
  std::string pattern;
  std::vector<std::string> prefixes;  // Of what the pattern may find.
  std::string assignor;
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = 0;
  std::vector<StoredParts> assigned;
  std::vector<StoredParts> revoking;
  bool operator==(const StoredConsumer&) const = default;
};

/// What changed of a group whose partitions the server shares out: the newest word about a member
/// counts. Since kConsumerGroups.
struct StoredConsumers {
  std::string group;
  std::int32_t epoch = 0;
  std::vector<StoredConsumer> members{};
  std::vector<std::string> gone{};
  core::WallMs at_ms = 0;
  bool operator==(const StoredConsumers&) const = default;
};

/// Calls `visit(member, extension)` for each member of a record. An entry that has the ID of the
/// entry after it is that member's extension entry; `extension` is null if there is none.
template <class Member, class Visit>
void for_each_member(const std::vector<Member>& entries, Visit visit) {
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (i + 1 < entries.size() && entries[i + 1].id == entries[i].id) continue;
    const bool is_extended = i > 0 && entries[i - 1].id == entries[i].id;
    visit(entries[i], is_extended ? &entries[i - 1] : nullptr);
  }
}

using GroupRecord = std::variant<StoredGroup, StoredCommit, StoredRemoval, StoredOpening,
                                 StoredPending, StoredOutcome, StoredConsumers>;

std::string encode_group_record(const GroupRecord& record);

/// corrupt: it makes no sense. invalid: a newer build wrote it.
core::Result<GroupRecord> decode_group_record(std::string_view bytes);

}  // namespace stream
