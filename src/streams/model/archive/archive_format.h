#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"

namespace stream {

// Names and contents of the objects of the log archive (docs/internals/formats/log-archive.md).

/// One generation of one cluster's command log.
struct LogIdentity {
  core::ClusterIdentity cluster;
  std::uint64_t generation = 0;
  bool operator==(const LogIdentity&) const = default;
};

/// Consecutive entries of the command log: an archive segment, or the entries that a WAL record
/// carries.
struct LogSegment {
  LogIdentity log;
  core::Index after{};         // The index before the first entry.
  std::uint64_t checksum = 0;  // The log's running checksum at `after`.
  std::vector<std::string> entries{};
  bool operator==(const LogSegment&) const = default;

  core::Index end() const { return core::Index{raw(after) + entries.size()}; }
  /// The log's running checksum at end().
  std::uint64_t end_checksum() const;
};

struct ArchivedSnapshot {
  LogIdentity log;
  core::Index index{};
  std::uint64_t checksum = 0;  // The log's running checksum at `index`.
  std::vector<std::string> parts{};
  bool operator==(const ArchivedSnapshot&) const = default;
};

std::string encode_segment(const LogSegment& segment);
std::string encode_archived_snapshot(const ArchivedSnapshot& snapshot);

/// corrupt: the bytes fail their checksum, or a newer release wrote them.
core::Result<LogSegment> decode_segment(std::string_view bytes);
core::Result<ArchivedSnapshot> decode_archived_snapshot(std::string_view bytes);

/// The name of a segment or of a snapshot.
struct ArchiveName {
  LogIdentity log;
  bool is_snapshot = false;
  core::Index index{};  // The snapshot's index, or the segment's first entry.
  bool operator==(const ArchiveName&) const = default;
};

/// `log/{cluster}/`
std::string archive_prefix(core::ClusterIdentity cluster);

/// `log/{cluster}/{generation}/`
std::string archive_prefix(const LogIdentity& log);

/// `log/{cluster}/{generation}/entries-{index}` or `.../snapshot-{index}`. Both numbers have 16
/// hexadecimal digits, so a listing is in their order.
std::string name_of(const ArchiveName& name);

/// None if `name` is neither a segment nor a snapshot.
std::optional<ArchiveName> parse_archive_name(std::string_view name);

/// `log/{cluster}/reserve`: an object that is deleted to make room for a segment in a full store.
std::string archive_reserve_name(core::ClusterIdentity cluster);

/// The objects among `names` that are obsolete once `newest` is archived. The snapshot before
/// `newest` and the entries after that snapshot remain, in case `newest` becomes unreadable.
std::vector<ArchiveName> obsolete_archive_objects(const std::vector<ArchiveName>& names,
                                                  const ArchiveName& newest);

/// The segments of `log` that start before the returned index have no entry after `snapshot`.
core::Index first_needed_segment(const std::vector<ArchiveName>& names, const LogIdentity& log,
                                 core::Index snapshot);

}  // namespace stream
