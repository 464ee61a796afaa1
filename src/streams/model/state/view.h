#pragma once

#include <compare>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/cluster/nodes.h"
#include "base/core/ids.h"
#include "base/core/rare.h"
#include "base/core/table.h"
#include "streams/model/state/command.h"
#include "streams/model/state/transaction.h"

namespace stream {

/// Records that an operator gave up with a write-ahead log.
struct Loss {
  core::Life life;          // Whose log it was.
  core::Offset offset = 0;  // What was acknowledged from here on, if anything, is gone.
  core::WallMs at_ms = 0;
  /// Whether the stored producer state is known to cover no lost record. Releases before
  /// kRecordedLoss could store state beyond an object's records.
  bool has_exact_producers = false;
  static constexpr std::size_t kFieldsAtFirst = 3;
  bool operator==(const Loss&) const = default;
};

/// From which record on the stream was written at an epoch.
struct EpochStart {
  core::Epoch epoch{};
  core::Offset start = 0;
  bool operator==(const EpochStart&) const = default;
};

/// Records before `end` were appended by `at_ms`.
struct StreamAge {
  core::WallMs at_ms = 0;
  core::Offset end = 0;
  bool operator==(const StreamAge&) const = default;
};

struct StreamRow {
  std::string name;
  StreamConfig config{};
  core::Life owner;
  core::Epoch epoch{};  // Goes up with every opening and change of owner, so that what an earlier
                        // owner writes is refused.
  core::Life opened_by{};  // Opened it last: a life opens a stream once.
  bool open = false;       // The owner may have records that are only in its write-ahead log.
  bool deleted = false;    // Soft-deleted: kept, name and all, for the data that forks inherit.
  bool awaits_content = false;  // Created with a body: as long as nothing was ever appended, the
                                // creation is unfinished and a repeat of it brings the body again.
  core::Offset start = 0;       // First record that readers may have.
  core::Offset kept = 0;  // First record that anybody may have, forks included: the minimum of
                          // `start` (if not deleted) and of what forks read below their fork
                          // points. Extents before it are dropped, but for the
                          // newest of a stream that is not deleted. See retention.h.
  core::Offset end = 0;   // End of what data objects hold (for a fork: at least the fork point).
  core::Rare<StreamEnd> ended{};
  core::WallMs created_ms = 0;
  core::WallMs touched_ms = 0;  // Last known use, for the TTL; see drivers/expiry.
  core::Rare<ForkPoint> fork{};
  std::uint32_t forks = 0;        // Rows (soft-deleted ones too) that name this one as parent.
  std::vector<Extent> extents{};  // In order, without gaps, up to `end`; from >= fork point. May
                                  // begin before `start`: forks may still read those records.
  core::Rare<Loss> loss{};        // The newest one.
  // Epochs that may have records, both ascending; those that have none any more are dropped.
  std::vector<EpochStart> epochs{};
  core::Rare<core::NodeId> transfer{};  // The node that it is to belong to, once it is closed.
  // Since kTopicConfigs; never empty if there:
  core::Rare<TopicSettings> topic{};          // Of the topic whose first stream this is.
  core::Rare<std::vector<StreamAge>> ages{};  // Both ascending.
  std::optional<core::NodeId> pinned_to{};    // See PinStream. Since kLogArchive.
  core::Rare<CleanerRow> cleaner{};           // Since kKeyCompaction.
  // Marks before `loss` with lower offsets, oldest first; never empty. Since kRecordedLoss.
  core::Rare<std::vector<Loss>> earlier_losses{};
  core::Rare<StreamRetention> retention{};  // Never empty. Since kStreamRetention.
  static constexpr std::size_t kFieldsAtFirst = 20;
  bool operator==(const StreamRow&) const = default;
};

enum class ObjectState : std::uint8_t {
  reserved,   // An upload may be under way.
  committed,  // Streams have extents in it.
  doomed,     // Nothing refers to it: delete it from the store, then ForgetObjects.
};

struct ObjectRow {
  ObjectState state = ObjectState::reserved;
  core::Life life;  // Who reserved it; part of its name in the store.
  std::uint64_t bytes = 0;
  std::uint32_t extents = 0;  // Live ones.
  core::WallMs reserved_ms = 0;
  std::uint64_t live = 0;   // Bytes of those extents: what of it is not garbage.
  core::Index doomed_at{};  // The entry that doomed it.
  bool operator==(const ObjectRow&) const = default;

  /// Whether the store must have the object: it is committed, and not all its extents are lost.
  bool is_needed() const { return state == ObjectState::committed && live > 0; }
};

/// A fork that reads its parent's records from `from` on (up to its fork point). Ordered so that
/// the first one of a parent says how much of the parent must be kept, however many forks it has.
struct Inheritance {
  core::StreamId parent{};
  core::Offset from = 0;
  core::StreamId fork{};
  auto operator<=>(const Inheritance&) const = default;
};

struct Nothing {
  bool operator==(const Nothing&) const = default;
};

/// What a life owns, soft-deleted streams included.
struct Owned {
  std::uint64_t streams = 0;
  std::uint64_t open = 0;
  bool operator==(const Owned&) const = default;
};

/// The whole state of the stream service after applying the log up to `applied`. Published views
/// are never modified. Rows are shared between versions (see table.h).
struct View {
  core::Index applied{0};
  cluster::Nodes nodes;
  core::Table<core::StreamId, StreamRow> streams;
  core::Table<std::string, core::StreamId> names;  // Of soft-deleted streams too.
  core::Table<core::ObjectId, ObjectRow> objects;
  core::Table<std::uint64_t, TransactionRow> transactions;  // By the ids of producers.
  ArchiveState archive;
  BackupState backups;
  BalanceState balance;
  CleanerState cleaner;
  core::Table<std::string, GroupSettings> group_configs;  // By group; no row is empty.
  std::vector<StandIn> stand_ins;                         // Since kRecordedLoss.
  RetentionDefaults retention_defaults;
  ErasureState erasure;
  // These follow from the rows, and are not in snapshots:
  core::Table<Inheritance, Nothing> inheritances;
  core::Table<core::StreamId, Nothing> transfers;     // Pending ones.
  core::Table<core::StreamId, Nothing> topics;        // First streams of topics that have settings.
  core::Table<core::StreamId, Nothing> retained;      // Streams whose row has a retention.
  std::map<core::Life, Owned> owned;                  // Of lives that own something.
  core::Table<std::string, std::uint64_t> producers;  // Those that have a name, by it.
  core::Table<Participation, Nothing> participations;  // Of transactions that are not over.
  core::Table<std::uint64_t, Nothing> endings;  // Producers whose transaction is decided, not over.
  core::StreamId next_stream{1};
  core::ObjectId next_object{1};
  std::uint64_t next_producer = 1;
  bool operator==(const View&) const = default;

  const StreamRow* find(core::StreamId id) const { return streams.find(id); }

  /// The stream of that name; null if there is none. It may be soft-deleted (`row.deleted`): then
  /// the name stays taken until the last fork is gone.
  const StreamRow* find(std::string_view name) const {
    const core::StreamId* id = names.find(name);
    return id == nullptr ? nullptr : streams.find(*id);
  }
};

using ViewPtr = std::shared_ptr<const View>;

}  // namespace stream
