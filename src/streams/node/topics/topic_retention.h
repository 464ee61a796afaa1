#pragma once

#include "streams/engine/local_node.h"
#include "streams/model/plan/retention_plan.h"

namespace drivers {

/// Has the log forget what topics need not keep (`retention.ms`, `retention.bytes`). Each node sees
/// to the partitions that it owns, in rounds that do not grow with their number: each looks at the
/// view and does what is missing.
class TopicRetention {
 public:
  explicit TopicRetention(const LocalNode& local) : local_(local) {}

  /// Until it is cancelled: one round every `sweep_interval`.
  ports::Task<void> run();

  ports::Task<void> round();

 private:
  const LocalNode& local_;
  stream::RetentionPlace from_;
};

}  // namespace drivers
