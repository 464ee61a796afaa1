#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/model/repository/manifest.h"
#include "streams/model/state/view.h"

namespace stream {

/// Records that a partial backup lacks.
struct MissingRecords {
  std::string stream;
  core::Offset base = 0;
  std::optional<core::Offset> end{};  // None: all records from `base` on, if there were any.
  bool operator==(const MissingRecords&) const = default;
};

/// `view` is the backup's snapshot.
std::vector<MissingRecords> missing_records(const View& view, const BackupManifest& manifest);

std::string describe(const MissingRecords& records);

/// Adds a loss mark to the backup's snapshot for everything that the backup lacks, and raises the
/// format level if the marks need that. corrupt: a loss does not match the snapshot.
core::Result<void> mark_backup_losses(View& view, const BackupManifest& manifest);

}  // namespace stream
