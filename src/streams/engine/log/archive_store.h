#pragma once

#include <string>
#include <vector>

#include "streams/model/archive/archive_format.h"
#include "streams/model/state/view.h"
#include "streams/ports/object_store.h"

namespace drivers {

// Reads and writes the objects of the log archive. A read fails with `corrupt`, naming the object,
// if the content is unreadable or does not match the name. Other errors are the store's.

/// The segments and snapshots below `prefix`, ordered by cluster, generation, kind and index.
ports::Task<core::Result<std::vector<stream::ArchiveName>>> list_archive(ports::ObjectStore& store,
                                                                         std::string prefix);

ports::Task<core::Result<stream::LogSegment>> read_segment(ports::ObjectStore& store,
                                                           stream::ArchiveName name);

ports::Task<core::Result<stream::ArchivedSnapshot>> read_snapshot(ports::ObjectStore& store,
                                                                  stream::ArchiveName name);

/// conflict: a segment that starts at the same entry exists.
ports::Task<core::Result<void>> write_segment(ports::ObjectStore& store,
                                              stream::LogSegment segment);

/// Archives `view`, at which the log's running checksum is `checksum`. A snapshot that exists
/// already counts as written if it has the same checksum, and is `corrupt` otherwise.
ports::Task<core::Result<void>> write_snapshot(ports::ObjectStore& store, stream::ViewPtr view,
                                               std::uint64_t checksum);

/// A second reserve object, which is deleted only for a segment that a deletion of data waits for.
inline std::string deletion_reserve_name(core::ClusterIdentity cluster) {
  return stream::archive_prefix(cluster) + "deletion-reserve";
}

inline stream::LogIdentity log_identity(const stream::View& view) {
  return {view.nodes.cluster.identity, view.archive.generation};
}

}  // namespace drivers
