#pragma once

#include <map>
#include <memory>

#include "containers/service/modules/volume_jobs/job_context.h"

namespace drivers {

/// How many chunks a reader may request at once, so that the link is busy during a round trip.
inline constexpr std::uint64_t kArchiveWindow = 3;

/// Serves the archives of this node's volumes to a job's worker or to an export's client. An
/// archive ends with its attempt. A request for one of the latest chunks may be repeated.
class ArchiveSources {
 public:
  explicit ArchiveSources(JobContext& context);

  /// Waits until a client has read the whole archive, and counts its bytes in `progress`.
  ports::Task<core::Result<void>> await_delivery(TransferId id, JobProgress& progress);

 private:
  struct Session;

  /// not_found: the archive is not open, for example because this daemon has restarted.
  core::Result<std::shared_ptr<Session>> find(TransferId id) const;
  ports::Task<core::Result<JobReply>> open(OpenArchive request);
  ports::Task<core::Result<JobReply>> read(ReadArchiveChunk request);
  ports::Task<core::Result<JobReply>> digest(DigestArchive request);
  ports::Task<void> keep(std::shared_ptr<Session> session);
  ports::Task<core::Result<void>> produce(std::shared_ptr<Session> session);

  JobContext& context_;
  std::map<TransferId, std::weak_ptr<Session>> sessions_;  // The task of keep() owns each one.
};

}  // namespace drivers
