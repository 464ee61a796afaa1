#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/wal_place.h"
#include "base/ports/task.h"

namespace ports {

/// Where a record lies in one life's write-ahead log. Only that log's backend can read it.
struct WalLocation {
  std::uint64_t file = 0;      // Segment or object number.
  std::uint64_t position = 0;  // Of the payload's first byte.
  std::uint64_t length = 0;    // Of the payload.
  bool operator==(const WalLocation&) const = default;
};

/// One record as it was appended: the payload of one flush (streams/model/wal/batch.h has its
/// format).
struct WalRecord {
  std::uint64_t sequence = 0;  // 0, 1, 2 ... within a life.
  WalLocation location;
  core::Bytes payload;
  /// Not empty if the stored bytes do not match their checksum: a line that names file and
  /// position. `payload` then holds what is there, for the reader to save what it can.
  std::string damage;
};

/// Who began a log, and how far the command log was then. Kept in it, so that a log of another
/// cluster, and a command log that has gone back in time, are noticed. Rules P08, P09.
struct WalOrigin {
  core::ClusterIdentity cluster;
  core::Life life;
  core::Index log_index{};         // Of the newest entry that its node had applied...
  std::uint64_t log_checksum = 0;  // ...and the log's running checksum there.
  bool operator==(const WalOrigin&) const = default;
};

/// The write-ahead log of the life that is running. One flush is one record.
class Wal {
 public:
  Wal() = default;
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;
  virtual ~Wal() = default;

  /// How many appends may be under way at once; they become durable, and return, in order.
  virtual std::size_t max_in_flight() const = 0;

  /// Appends the concatenation of `parts` as the next record and returns where, once it is durable.
  /// Records are numbered in the order of the calls.
  ///
  /// full: no room; the record is not there and never will be, and neither are those appended
  ///   after it (they fail too); the next append after all have failed may work.
  /// unavailable: likewise, for another reason. fenced: the log was taken over: stop.
  /// A failed sync of the disk ends the process: what is on disk then is not known.
  virtual Task<core::Result<WalRecord>> append(std::vector<core::Bytes> parts) = 0;

  /// Records with a sequence below `first_needed` are no longer needed. Space comes back by
  /// segment, when it can.
  virtual Task<core::Result<void>> trim(std::uint64_t first_needed) = 0;

  /// Makes later records begin a new segment, so that `trim` can delete all earlier ones. A backend
  /// that stores each record by itself has nothing to do. full, unavailable: it may be retried.
  virtual Task<core::Result<void>> end_segment() { co_return core::Result<void>{}; }

  /// A hint that the next record will probably be read soon, and is worth a place in the page
  /// cache.
  virtual void expect_readers() {}
};

/// All write-ahead logs of a node or a cluster: opens a new one, finds and takes over ended ones.
/// `claim` comes first; before it nothing else may be called.
class WalStore {
 public:
  WalStore() = default;
  WalStore(const WalStore&) = delete;
  WalStore& operator=(const WalStore&) = delete;
  virtual ~WalStore() = default;

  /// Whose logs are wanted: makes this place's marker with `fresh` as its id if `may_be_new`, or
  /// checks the one that is there, and says where this is.
  ///
  /// not_found: there is no marker, and it may not be new. conflict: it belongs to another cluster.
  /// corrupt, invalid: what is there is no sound marker. The line says where it was looked for.
  virtual Task<core::Result<core::WalPlace>> claim(core::ClusterIdentity cluster,
                                                   core::StoreId fresh, bool may_be_new) = 0;

  /// Starts the log of a new life. conflict: that life has a log already. full, unavailable:
  /// nothing was made; it may be tried again.
  virtual Task<core::Result<std::unique_ptr<Wal>>> create(WalOrigin origin) = 0;

  /// The lives of `node` that have a log, oldest epoch first; removed ones do not count.
  virtual Task<core::Result<std::vector<core::Life>>> lives(core::NodeId node) = 0;

  /// How the log of `life` began; none if it has no log here, or was removed.
  /// corrupt: there is something and it does not say, or says that it belongs elsewhere.
  virtual Task<core::Result<std::optional<WalOrigin>>> origin(core::Life life) = 0;

  /// Ends the log of `ended` for ever: after this returns, no append of its writer succeeds,
  /// however late. Repeating it is success. corrupt: something is missing in the log, named;
  /// nothing was changed.
  virtual Task<core::Result<void>> take_over(core::Life ended) = 0;

  /// The records of a taken-over log with sequence >= `from`, in order, about `max_bytes` of them
  /// (at least one if there is one); empty at the end. A torn tail, which no acknowledgement can
  /// have depended on, is cut here, with one line in the log. Damage before the end is reported in
  /// the record, see WalRecord; a gap, or damage that hides where records begin, is corrupt.
  virtual Task<core::Result<std::vector<WalRecord>>> replay(core::Life ended, std::uint64_t from,
                                                            std::size_t max_bytes) = 0;

  /// The number of records that precede the first one that `replay` returns, because they were
  /// trimmed or removed. If no record is left, the result may be too high, but is never too low.
  virtual Task<core::Result<std::uint64_t>> trimmed_records(core::Life life) = 0;

  /// Reads payloads, or parts of them, back: one answer for each location, in their order. What
  /// lies close together is read in one go, so ask for many at once; the answers may share memory.
  /// Nothing is checked against a checksum. The life may be the running one.
  /// not_found: what should be there was removed. corrupt: it ends before the end of a location.
  virtual Task<core::Result<std::vector<core::Bytes>>> read(core::Life life,
                                                            std::vector<WalLocation> locations) = 0;

  /// Forgets a taken-over log whose records are all safe elsewhere.
  virtual Task<core::Result<void>> remove(core::Life ended) = 0;
};

}  // namespace ports
