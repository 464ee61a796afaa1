#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "streams/model/loss/loss_state.h"

namespace stream {

// The contents of a backup repository's objects (docs/internals/formats/backup.md). Each decoder
// fails with `corrupt` if the bytes fail their checksum or a newer release wrote them.

struct BackupSummary {
  std::string id;
  core::ClusterIdentity cluster{};
  std::string label{};  // The source's --cluster-id.
  core::WallMs began_ms = 0;
  core::Index index{};  // The command log entry at which the backup began.
  std::uint64_t streams = 0;
  std::uint64_t bytes = 0;  // Of the snapshot and all data objects, shared ones included.
  bool is_partial = false;  // The backup lacks records that the source could not read.
  static constexpr std::size_t kFieldsAtFirst = 7;
  bool operator==(const BackupSummary&) const = default;
};

enum class CopyState : std::uint8_t {
  intact,    // Any copy with the object's key serves.
  salvaged,  // The source was corrupt. This backup has its own copy, for the intact blocks.
  missing,   // No record of the source was readable, and there is no copy.
};

/// A data object that a backup needs.
struct ManifestObject {
  core::ObjectId id{};
  core::Life life{};
  core::WallMs reserved_ms = 0;
  std::uint64_t size = 0;
  std::uint32_t crc32c = 0;  // Of the whole object. 0 in the manifest of a pending backup.
  CopyState state = CopyState::intact;
  static constexpr std::size_t kFieldsAtFirst = 5;
  bool operator==(const ManifestObject&) const = default;
};

struct BackupManifest {
  BackupSummary summary;
  std::uint32_t snapshot_crc32c = 0;  // Of the whole snapshot object.
  std::vector<ManifestObject> objects{};
  std::vector<ExtentLoss> losses{};         // Records of missing and salvaged objects.
  std::vector<core::StreamId> truncated{};  // Streams that may lack records at their end.
  static constexpr std::size_t kFieldsAtFirst = 3;
  bool operator==(const BackupManifest&) const = default;
};

/// Writes version 2, which earlier releases refuse, only if the source was damaged.
std::string encode_manifest(const BackupManifest& manifest);
core::Result<BackupManifest> decode_manifest(std::string_view bytes);

/// A checksummed list of byte strings: the parts of a snapshot, or the names in a prune notice.
std::string encode_string_list(const std::vector<std::string>& items);
core::Result<std::vector<std::string>> decode_string_list(std::string_view bytes);

}  // namespace stream
