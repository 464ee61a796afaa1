#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/drivers/metrics_text.h"
#include "base/ports/task.h"
#include "streams/protocol/admin/cluster.h"
#include "streams/protocol/admin/damage.h"
#include "streams/protocol/admin/listings.h"
#include "streams/protocol/admin/status.h"
#include "streams/protocol/http/list.h"

namespace drivers {

/// What a node knows of itself and of its cluster, from what is in memory, and what an operator may
/// have the cluster do. Called on the logic thread.
class AdminService {
 public:
  virtual ~AdminService() = default;
  virtual admin::NodeReadiness readiness() = 0;
  virtual admin::Status status() = 0;
  virtual ports::Task<admin::ClusterStatus> cluster() = 0;
  virtual ports::Task<admin::StreamNodeList> nodes() = 0;
  virtual std::optional<admin::StreamStatus> stream(const std::string& name) = 0;
  virtual admin::StreamFailoverList failovers() = 0;
  /// In the order of their first partitions' names.
  virtual ports::Task<admin::TopicPage> topics(durable::ListQuery wanted) = 0;
  virtual std::vector<Sample> samples() = 0;

  /// The stream is to become that node's. not_found: there is no such stream, or node. unavailable:
  /// the node is not live, the stream's owner is not, or the log is away. conflict: the node is
  /// draining. With `pins` the stream is pinned to the node, and otherwise it is unpinned, if the
  /// format level has pins.
  virtual ports::Task<core::Result<void>> transfer(std::string name, core::NodeId to,
                                                   bool pins) = 0;

  /// not_found: there is no such node. invalid: 0 slots.
  virtual ports::Task<core::Result<void>> set_slots(core::NodeId node, std::uint32_t slots) = 0;

  /// From now on this build's newest formats are written, and returns their level; older builds
  /// are refused (rule P10). unavailable: some node, or some log, is of a build that cannot read
  /// them.
  virtual ports::Task<core::Result<std::uint32_t>> finalize_upgrade() = 0;

  /// Streams expire by the wall clock as it is now, although it jumped. Returns by how many
  /// milliseconds it was doubted.
  virtual core::WallMs believe_clock() = 0;

  /// Begins to look at all that is stored, unless that is under way.
  virtual void begin_fsck() = 0;
  virtual admin::StorageCheck fsck() = 0;
};

}  // namespace drivers
