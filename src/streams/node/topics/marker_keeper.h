#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "streams/engine/local_node.h"
#include "streams/model/plan/transaction_plan.h"

namespace drivers {

/// Has the streams of this node say how Kafka's transactions ended, and tells the command log that
/// they do. Looks at the view and does what is missing (rule P24), so it does not matter who
/// decided a transaction, nor where a stream was then.
class MarkerKeeper {
 public:
  /// Returns once what it says is durable. It may be called again for what it did before.
  using Write = std::function<ports::Task<core::Result<void>>(stream::MarkerDebt debt)>;

  MarkerKeeper(const LocalNode& local, stream::MarkerKind kind, Write write)
      : local_(local), kind_(kind), write_(std::move(write)) {}

  /// Until it is cancelled.
  ports::Task<void> run();

 private:
  struct Round;
  ports::Task<void> write_one(stream::MarkerDebt debt, std::shared_ptr<Round> round);
  ports::Task<bool> pay(std::vector<stream::MarkerDebt> debts);

  const LocalNode& local_;
  const stream::MarkerKind kind_;
  const Write write_;
};

}  // namespace drivers
