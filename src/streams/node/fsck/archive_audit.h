#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "streams/model/archive/archive_format.h"
#include "streams/model/archive/archive_state.h"
#include "streams/node/fsck/findings.h"

namespace drivers {

/// Decides whether one generation of the log archive can rebuild the command log: it needs a base,
/// and entries that continue the base without a gap. Pure, and keeps no entries in memory.
///
/// Add the readable snapshots first and then the readable segments, both in ascending order.
class ArchiveAudit {
 public:
  /// `reported` is the state of the archive according to the command log.
  ArchiveAudit(const stream::LogIdentity& log, const stream::ArchiveState& reported);

  void add(const stream::ArchivedSnapshot& snapshot);
  std::optional<Finding> add(const stream::LogSegment& segment);

  /// An object exists but is corrupt. The gap that it leaves is not reported again.
  void add_corrupt(const stream::ArchiveName& name);

  /// Continues the audit after the command log has listed more entries as archived.
  void expect_upto(core::Index upto) { reported_.upto = upto; }

  /// Reports the parts that the command log lists as archived and that were not added.
  std::vector<Finding> finish() const;

 private:
  bool is_gap_explained(core::Index gap_end) const;
  Finding missing_entries(core::Index last) const;

  stream::LogIdentity log_;
  stream::ArchiveState reported_;
  bool has_base_;
  core::Index newest_snapshot_{};  // It may be corrupt.
  core::Index reached_{};          // The base and the segments cover the log up to here.
  std::uint64_t checksum_ = 0;     // The running checksum at `reached_`.
  std::set<core::Index> corrupt_;
};

}  // namespace drivers
