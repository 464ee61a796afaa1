#pragma once

#include "base/core/ids.h"
#include "streams/model/archive/archive_format.h"

namespace drivers {

/// Supplies the command log entries that a WAL must store together with its records, so that the
/// records stay meaningful if the command log is lost (docs/internals/recovery.md).
class LogCarrier {
 public:
  virtual ~LogCarrier() = default;

  /// Whether records may depend on an entry that is after `carried` and not archived.
  virtual bool has_entries_after(core::Index carried) const = 0;

  /// Those entries, and the unarchived ones between `carried` and them.
  virtual stream::LogSegment entries_after(core::Index carried) const = 0;

  /// The WAL has stored all unarchived entries up to `index`.
  virtual void on_carried(core::Index index) = 0;

  /// A write to the WAL has failed.
  virtual void on_carry_failed() = 0;
};

}  // namespace drivers
