#pragma once

#include <compare>
#include <cstdint>
#include <string>

#include "base/core/ids.h"
#include "containers/model/volume_jobs/tree_digest.h"
#include "containers/model/volumes/storage.h"

namespace drivers {

// The requests of volume jobs. Sent between nodes: fields and enumerators are only ever appended.

/// One volume in one attempt of a job.
struct TransferId {
  core::Index job{};
  std::uint32_t attempt = 1;
  std::uint32_t transfer = 0;
  auto operator<=>(const TransferId&) const = default;
};

struct JobCall {
  enum class Kind : std::uint8_t {
    inspect,   // Returns the state of `storage`.
    progress,  // Of the job, on this node.
    write,     // Passes `bytes` at the offset `position` to an import. No bytes end the archive.
    // The following go to the node that has the data, as NodeRequest::volume_archives.
    open,    // Begins to archive the transfer's volume.
    read,    // Returns the chunk with the number `position`, which is empty after the end.
    digest,  // Returns the digest of the volume as it is after the last chunk.
  };
  Kind kind = Kind::inspect;
  TransferId id = {};
  std::uint64_t position = 0;
  container::Storage storage = {};
  std::string bytes = {};
};

struct JobProgress {
  enum class Step : std::uint8_t { waiting, stopping, copying, verifying };
  Step step = Step::waiting;
  std::uint64_t bytes = 0;   // Of archives, in this attempt.
  std::string problem = {};  // What the job waits for, or why its last attempt failed.
};

struct JobReply {
  bool is_ready = true;  // False: the call had no effect yet, and the caller repeats it.
  std::string bytes = {};
  container::StorageState state = {};
  container::TreeDigest digest = {};
  JobProgress progress = {};
};

}  // namespace drivers
