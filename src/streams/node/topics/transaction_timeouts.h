#pragma once

#include <cstdint>
#include <vector>

#include "streams/engine/local_node.h"
#include "streams/model/plan/transaction_plan.h"

namespace drivers {

/// Ends transactions of Kafka's producers that take longer than they may, and forgets producers
/// that are not heard of any more. One node does it for all: two would say the same.
class TransactionTimeouts {
 public:
  explicit TransactionTimeouts(const LocalNode& local) : local_(local) {}

  /// Until it is cancelled.
  ports::Task<void> run();

  ports::Task<void> round();

 private:
  std::vector<stream::Command> look(std::uint64_t& from);

  const LocalNode& local_;
  stream::TransactionClock clock_;
};

}  // namespace drivers
