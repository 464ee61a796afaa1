#include "streams/kafka/topics/batch_preparer.h"

#include <utility>

#include "base/ports/concurrency.h"

namespace drivers {
namespace {

ports::Task<ProducedBatch> prepare_on_worker(ProducedBatch batch, BatchRules rules) {
  durable::JsonSplitter splitter;
  apply_batch_rules(batch, rules, splitter);
  co_return batch;
}

}  // namespace

BatchPreparer::BatchPreparer(ports::asio::any_io_executor logic,
                             std::optional<ports::asio::any_io_executor> workers)
    : workers_(std::move(workers)), line_(std::move(logic)) {}

ports::Task<ProducedBatch> BatchPreparer::prepare(const std::string& stream, ProducedBatch batch,
                                                  BatchRules rules) {
  const bool uses_worker = workers_ && is_expensive(batch, rules);
  if (!uses_worker) {
    apply_batch_rules(batch, rules, splitter_);
    if (in_line_ == 0) co_return batch;
  }
  AppendLine::Place place(line_, stream);
  ++in_line_;
  if (uses_worker) {
    auto work = prepare_on_worker(std::move(batch), rules);
    batch = co_await ports::run_on(*workers_, std::move(work));
  }
  co_await place.turn();
  --in_line_;
  co_return batch;
}

}  // namespace drivers
