#pragma once

#include <string>

#include "streams/model/repository/repair_plan.h"
#include "streams/node/repository/repository.h"

namespace drivers {

/// One backup as a source of replacements for damaged objects. A replacement is verified and has
/// the target's name. It is empty if the backup has none. corrupt: a needed copy is damaged.
class RepairSource {
 public:
  explicit RepairSource(BackupRepository& repository) : repository_(repository) {}

  ports::Task<core::Result<void>> load(std::string id);
  const stream::BackupSummary& backup() const { return manifest_.summary; }

  /// Returns the damaged object as it was written.
  ports::Task<core::Result<std::string>> copy_of(stream::RepairTarget target);

  /// Returns a new object with the records of damaged extents that the backup has in other objects.
  ports::Task<core::Result<std::string>> rebuild(stream::RepairTarget target);

 private:
  struct Piece;
  ports::Task<core::Result<void>> read_pieces(core::ObjectId id, std::vector<Piece*> pieces);

  BackupRepository& repository_;
  stream::BackupManifest manifest_;
  stream::View view_;
  BackupRepository::Copies copies_;
};

}  // namespace drivers
