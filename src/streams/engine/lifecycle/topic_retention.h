#pragma once

#include <map>

#include "streams/engine/local_node.h"
#include "streams/model/plan/retention_plan.h"

namespace drivers {

/// Trims this node's partitions and other streams by age and size. Each round examines a bounded
/// number of streams, and the next round continues after them.
class TopicRetention {
 public:
  explicit TopicRetention(const LocalNode& local) : local_(local) {}

  /// Until it is cancelled: one round every `sweep_interval`.
  ports::Task<void> run();

  ports::Task<void> round();

  /// Runs rounds without a pause until it has looked at every stream. Call it on a new object.
  /// Returns false if the command log or the object store was unavailable for a trim.
  ports::Task<bool> trim_all_due();

 private:
  ports::Task<void> cut(stream::ExtentCut wanted);

  const LocalNode& local_;
  stream::RetentionPlace from_;
  bool has_missed_trim_ = false;
  // The cuts of this pass over all streams and of the previous one. A plan estimates sizes, so it
  // can repeat a cut that is done.
  std::map<core::StreamId, stream::ExtentCut> cuts_;
  std::map<core::StreamId, stream::ExtentCut> earlier_cuts_;
};

}  // namespace drivers
