#pragma once

#include <compare>
#include <cstdint>
#include <string>

#include "base/core/ids.h"
#include "containers/model/volume_jobs/tree_digest.h"
#include "containers/model/volumes/storage.h"
#include "containers/service/node_call.h"

namespace drivers {

// The requests of volume jobs. Sent between nodes: fields and enumerators are only ever appended.

/// One volume in one attempt of a job.
struct TransferId {
  core::Index job{};
  std::uint32_t attempt = 1;
  std::uint32_t transfer = 0;
  auto operator<=>(const TransferId&) const = default;
};

struct JobCallLayout {
  std::uint8_t number = 0;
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

/// Returns `state`.
struct InspectJobStorage {
  container::Storage storage = {};
  using Reply = JobReply;
  static constexpr NodeCall<JobCallLayout> kCall{NodeRequest::volume_jobs, 0};
};

/// Returns the `progress` of the job on that node.
struct ReadJobProgress {
  TransferId id = {};
  using Reply = JobReply;
  static constexpr NodeCall<JobCallLayout> kCall{NodeRequest::volume_jobs, 1};
};

struct WriteImportChunk {
  TransferId id = {};
  std::uint64_t offset = 0;
  std::string bytes = {};  // Empty: the archive has ended.
  using Reply = JobReply;
  static constexpr NodeCall<JobCallLayout> kCall{NodeRequest::volume_jobs, 2};
};

/// Makes the node that has the data begin to archive the transfer's volume.
struct OpenArchive {
  TransferId id = {};
  using Reply = JobReply;
  static constexpr NodeCall<JobCallLayout> kCall{NodeRequest::volume_archives, 3};
};

/// Returns `bytes`, which are empty after the end.
struct ReadArchiveChunk {
  TransferId id = {};
  std::uint64_t chunk = 0;
  using Reply = JobReply;
  static constexpr NodeCall<JobCallLayout> kCall{NodeRequest::volume_archives, 4};
};

/// Returns the `digest` of the volume as it is after the last chunk.
struct DigestArchive {
  TransferId id = {};
  std::uint64_t next_chunk = 0;  // The receiver ignores it.
  using Reply = JobReply;
  static constexpr NodeCall<JobCallLayout> kCall{NodeRequest::volume_archives, 5};
};

}  // namespace drivers
