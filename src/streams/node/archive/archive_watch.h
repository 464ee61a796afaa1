#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "streams/model/state/view.h"
#include "streams/node/fsck/archive_audit.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Finds missing and corrupt objects among those that a recovery would need. It lists the archive
/// once per `interval`. It reads an object when it is new, and again after a day.
class ArchiveWatch {
 public:
  ArchiveWatch(ports::ObjectStore& store, core::Time interval)
      : store_(store), interval_(interval) {}

  /// Sends a few requests at most. Returns a description of the damage, or an empty string. It
  /// reports no further damage until the view has a newer archived snapshot.
  ports::Task<core::Result<std::string>> step(stream::ViewPtr view, core::Time now);

  /// Whether the archive needs a snapshot that is newer than `state.snapshot`.
  bool needs_snapshot(const stream::ArchiveState& state) const {
    return is_damaged_ && state.snapshot == listed_.snapshot;
  }

  /// The objects that were found corrupt.
  const std::set<std::string>& corrupt() const { return corrupt_; }

 private:
  void enqueue(const stream::View& view, const std::vector<stream::ArchiveName>& names,
               core::Time now);
  ports::Task<core::Result<void>> read(stream::ArchiveName name);

  ports::ObjectStore& store_;
  const core::Time interval_;
  core::Time next_listing_{0};
  core::Time next_restart_{0};
  stream::ArchiveState listed_;  // According to the command log, before the last listing.
  std::optional<ArchiveAudit> audit_;
  std::set<std::string> known_;  // Added to `audit_`, or queued.
  std::deque<stream::ArchiveName> queue_;
  std::set<std::string> corrupt_;
  std::string damage_;  // Not reported yet.
  bool is_damaged_ = false;
};

}  // namespace drivers
