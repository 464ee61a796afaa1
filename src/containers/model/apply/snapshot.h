#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/log/snapshot_parts.h"
#include "containers/model/state/state.h"

namespace container {

// The whole state as bytes, docs/internals/formats/container-log.md.

inline constexpr std::uint8_t kSnapshotVersion = 1;

/// Encodes a state a piece at a time, so that a large one does not hold up the thread it runs on.
class SnapshotWriter {
 public:
  explicit SnapshotWriter(StatePtr state, std::size_t part_bytes = cmdlog::kSnapshotPartBytes);

  /// Encodes about `rows` more rows. True when all are done.
  bool step(std::size_t rows);

  /// The parts in order, once step() has said that it is done.
  std::vector<std::string> finish() && { return std::move(parts_).take(); }

 private:
  template <class Map>
  bool encode_rows(std::uint8_t kind, const Map& map, typename Map::const_iterator& at,
                   std::size_t& rows);

  StatePtr state_;
  cmdlog::SnapshotParts parts_;
  std::map<std::string, StackRow>::const_iterator stack_;
  std::map<InstanceKey, InstanceRow>::const_iterator instance_;
  std::map<Run, LeavingRow>::const_iterator leaving_;
  std::map<InstanceKey, core::NodeId>::const_iterator home_;
  std::map<FileKey, FileRow>::const_iterator file_;
  VolumeRows::const_iterator volume_;
  Texts::const_iterator alias_;
};

/// corrupt: damaged, incomplete, contradicting itself, or of another version; the line says which
/// part.
core::Result<State> decode_snapshot(const std::vector<std::string>& parts);

}  // namespace container
