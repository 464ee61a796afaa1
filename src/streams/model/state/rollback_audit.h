#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "streams/model/object/data_object.h"
#include "streams/model/state/view.h"
#include "streams/model/wal/batch.h"

namespace stream {

// Decides whether stored data is ahead of the command log, which proves that the log was rolled
// back (docs/internals/stream-safety.md). A verdict is valid only if the view was read to the log's
// end after the data was seen. An older view may merely be lagging.

/// Something in the stores that depends on an entry which the command log lacks.
struct RollbackEvidence {
  std::string what;    // "object", "the write-ahead log".
  std::string place;   // Its name or location.
  std::string reason;  // What it contains that the command log does not know.
  bool operator==(const RollbackEvidence&) const = default;
};

/// Ends each message about a command log that is older than the stores.
inline constexpr const char* kRollbackRemedy =
    "Restore the newest command log, or rebuild it with `clouduler admin recover` (format level 8 "
    "or later)";

/// The `corrupt` error that stops a node. `evidence` must not be empty.
core::Error rollback_error(core::Index log_end, const std::vector<RollbackEvidence>& evidence);

/// Evidence about the WAL of `life`. An empty `url` is left out.
RollbackEvidence wal_evidence(core::Life life, const std::string& url, std::string reason);

/// Whether the command log has ever registered `life`.
bool is_registered(const cluster::Nodes& nodes, core::Life life);

/// Whether `life` began before the recovery that started `generation`. That recovery may have
/// dropped entries about the life, so its leftover WALs and objects are no evidence.
inline bool predates_generation(core::Life life, std::uint64_t generation) {
  return generation > 0 && raw(life.epoch) <= generation * kEpochsPerGeneration;
}

/// Why `writer` cannot have written to `stream` at `epoch` under this log. Empty if it can have.
std::string why_entry_is_ahead(const View& view, core::Life writer, core::StreamId stream,
                               core::Epoch epoch);

/// Evidence if the command log never reserved this object for the life in its name.
std::optional<RollbackEvidence> check_object_name(const View& view, const DataObject& object);

/// Whether the command log has assigned the object's ID and no longer has a row for it.
inline bool is_orphan(const View& view, const DataObject& object) {
  return object.id < view.next_object && !view.objects.contains(object.id);
}

/// One stream's records in a data object, from `base` to before `end`.
struct ObjectRun {
  core::StreamId stream{};
  core::Epoch epoch{};
  core::Offset base = 0;
  core::Offset end = 0;
};

/// Whether the run has records that are still wanted and that no committed object contains.
bool has_uncommitted_records(const View& view, const ObjectRun& run);

/// The committed objects that contain records of these runs.
std::set<core::ObjectId> committed_copies(const View& view, const std::vector<ObjectRun>& runs);

/// An entry of the command log that a WAL carries, and the log's running checksum at that entry.
struct CarriedEnd {
  core::Index index{};
  std::uint64_t checksum = 0;
  bool operator==(const CarriedEnd&) const = default;
};

/// Collects observations of the stores and checks them against a later view.
///
/// Add uncommitted objects before WAL entries: such an object is normal as long as a WAL has
/// the same records, and only the streams of those objects are tracked.
class RollbackAudit {
 public:
  /// Adds evidence that does not depend on a view.
  void add(RollbackEvidence evidence) { certain_.push_back(std::move(evidence)); }

  /// An object was listed. It is remembered only if `view` does not explain it.
  void add_object_name(const View& view, const DataObject& object);

  /// An object exists that is only reserved, or has no row (an orphan). `missing` lists those of
  /// its `committed_copies` that the store does not have.
  void add_uncommitted_object(const DataObject& object, std::vector<ObjectRun> runs,
                              std::set<core::ObjectId> missing);

  /// A WAL was listed at `url`, or the marker that its removal left.
  void add_wal(core::Life life, const std::string& url, bool is_removed);

  /// The WAL of `life` has this entry. It is remembered only if `view` does not explain it.
  void add_entry(const View& view, core::Life life, const WalEntry& entry);

  /// The WAL of `life` has this record. A log segment in it is ignored if it is corrupt or of an
  /// earlier generation than `view`.
  void add_carried(const View& view, core::Life life, const ParsedWalBatch& batch);

  /// The newest entry that the WAL of `life` carries. Its checksum covers all earlier entries.
  std::optional<CarriedEnd> carried_end(core::Life life) const;

  /// The command log lacks `carried_end(life)`, or has a different history up to it.
  void note_carried_lost(core::Life life) { wals_[life].is_carried_lost = true; }

  /// Every entry in the WAL of `life` was added.
  void complete_wal(core::Life life) { wals_[life].is_complete = true; }

  bool has_uncommitted_objects() const { return !uncommitted_.empty(); }

  /// Everything that is ahead of `view`.
  std::vector<RollbackEvidence> evidence(const View& view) const;

 private:
  struct Wal {
    std::string url{};
    bool is_removed = false;
    bool has_entries = false;
    bool is_complete = false;
    bool is_carried_lost = false;
    std::optional<CarriedEnd> carried{};
    std::set<std::pair<core::StreamId, core::Epoch>> unexplained{};
  };
  struct Uncommitted {
    DataObject object;
    std::vector<ObjectRun> runs;
    std::set<core::ObjectId> missing;
  };
  using Ranges = std::vector<std::pair<core::Offset, core::Offset>>;

  static std::string why_ahead(const View& view, core::Life life, const Wal& wal);
  std::string why_ahead(const View& view, const Uncommitted& uncommitted) const;
  bool is_missing_from_wals(const View& view, const ObjectRun& run) const;

  std::vector<RollbackEvidence> certain_;
  std::vector<DataObject> unexplained_;
  std::vector<Uncommitted> uncommitted_;
  std::map<core::Life, Wal> wals_;
  std::map<core::StreamId, Ranges> in_wals_;  // Only for the streams in `uncommitted_`.
};

/// Whether a missing source of an uncommitted merge indicates a rollback. With a log archive it
/// does not: a merge is archived before its sources are deleted, so the archive shows such a
/// rollback. Once false, it stays false in later views.
bool are_missing_copies_evidence(const View& view);

}  // namespace stream
