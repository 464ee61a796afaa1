#include "streams/kafka/transactions/transaction_coordinator.h"

#include <algorithm>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/model/features.h"
#include "streams/model/topic.h"

namespace drivers {

using kafka::ErrorCode;
using stream::TransactionRow;

namespace {

// A producer goes on while its last transaction gets its markers: sooner than by asking again.
constexpr core::Time kPatience = std::chrono::seconds(1);

}  // namespace

/// Older nodes would not understand what is said of transactions (rule P10).
bool TransactionCoordinator::is_served() const {
  return view()->nodes.cluster.supports(stream::feature::kTransactions);
}

ports::Task<bool> TransactionCoordinator::wait_for_news(core::Index seen, core::Time deadline) {
  ports::Timers& timers = engine_.timers();
  if (timers.now() >= deadline || engine_.is_stopping()) co_return false;
  co_await ports::first_of(engine_.proposer().changed(seen), timers.sleep_until(deadline));
  co_return true;
}

/// Success once the applied entries would survive the loss of the command log. Clients retry the
/// other result.
ports::Task<ErrorCode> TransactionCoordinator::once_durable() {
  const auto durable = co_await engine_.make_durable();
  co_return durable ? ErrorCode::none : ErrorCode::coordinator_not_available;
}

ports::Task<kafka::ProducerIdAnswer> TransactionCoordinator::once_durable(
    kafka::ProducerIdAnswer answer) {
  kafka::ProducerIdAnswer failure;
  failure.error = co_await once_durable();
  co_return failure.error == ErrorCode::none ? answer : failure;
}

/// Whether there can be such a producer.
ErrorCode TransactionCoordinator::check(const kafka::ProducerIdRequest& request) const {
  // Clients take this for final, and say it to their users.
  if (!is_served()) return ErrorCode::transactional_id_authorization_failed;
  const std::size_t name = request.transactional_id.value_or("").size();
  if (name == 0 || name > stream::kMaxNameBytes) return ErrorCode::invalid_request;
  const bool is_timely =
      request.timeout_ms > 0 && std::chrono::milliseconds(request.timeout_ms) <= max_timeout_;
  return is_timely ? ErrorCode::none : ErrorCode::invalid_transaction_timeout;
}

/// What the log has to take next for the producer to begin: the end of the transaction that is open
/// under its name, or its epoch.
stream::Command TransactionCoordinator::next_step(const stream::View& view,
                                                  const kafka::ProducerIdRequest& request) {
  std::uint64_t id = 0;
  const TransactionRow* row = find_producer(view, *request.transactional_id, id);
  const bool goes_on = request.id >= 0;
  if (row != nullptr && row->state == stream::TransactionState::ongoing) {
    return stream::EndTransaction{.life = engine_.life(),
                                  .producer = id,
                                  .epoch = row->epoch,
                                  .number = row->number,
                                  .commits = false,
                                  .fences = !goes_on,
                                  .at_ms = engine_.now().date_ms()};
  }
  return stream::BeginProducer{.life = engine_.life(),
                               .name = *request.transactional_id,
                               .producer = id,
                               .epoch = row == nullptr ? 0 : row->epoch,
                               .goes_on = goes_on,
                               .timeout_ms = static_cast<std::uint64_t>(request.timeout_ms),
                               .at_ms = engine_.now().date_ms()};
}

ports::Task<kafka::ProducerIdAnswer> TransactionCoordinator::begin(
    kafka::ProducerIdRequest request) {
  kafka::ProducerIdAnswer answer;
  answer.error = check(request);
  if (answer.error != ErrorCode::none) co_return answer;
  const kafka::TransactionalProducer producer{*request.transactional_id, request.id, request.epoch};
  const core::Time deadline = engine_.timers().now() + kPatience;
  // Another node may have heard of the producer a moment ago.
  if (!co_await engine_.proposer().sync()) {
    answer.error = ErrorCode::coordinator_not_available;
    co_return answer;
  }
  for (;;) {
    const stream::ViewPtr now = view();
    std::uint64_t id = 0;
    const TransactionRow* row = find_producer(*now, producer.transactional_id, id);
    const TransactionVerdict verdict = judge_beginning(*now, producer);
    answer.error = verdict.error;
    if (verdict.action == TransactionAction::answer) {
      if (answer.error != ErrorCode::none) co_return answer;
      answer.id = static_cast<std::int64_t>(id);
      answer.epoch = static_cast<std::int16_t>(row->epoch);
      co_return co_await once_durable(answer);
    }
    if (verdict.action == TransactionAction::wait) {
      const bool has_time = co_await wait_for_news(now->applied, deadline);
      if (has_time) continue;
      answer.error = ErrorCode::concurrent_transactions;
      co_return answer;
    }
    const stream::Command command = next_step(*now, request);
    const auto outcome = co_await engine_.proposer().propose(command);
    if (!outcome || outcome->verdict == cmdlog::Verdict::not_live) {
      answer.error = ErrorCode::coordinator_not_available;
      co_return answer;
    }
    if (!outcome->holds() || verdict.action == TransactionAction::abort) continue;
    answer.id = static_cast<std::int64_t>(outcome->value);
    const bool is_same = outcome->value == id;
    answer.epoch = is_same ? static_cast<std::int16_t>(row->epoch + 1) : std::int16_t{0};
    co_return co_await once_durable(answer);
  }
}

ports::Task<ErrorCode> TransactionCoordinator::join_streams(kafka::TransactionalProducer producer,
                                                            std::vector<core::StreamId> streams) {
  const core::Time deadline = engine_.timers().now() + kPatience;
  std::sort(streams.begin(), streams.end());
  bool has_asked = !engine_.options().is_log_shared;
  for (;;) {
    const stream::ViewPtr now = view();
    const TransactionVerdict verdict = judge_joining(*now, producer, streams);
    if (verdict.action == TransactionAction::answer) {
      // What this view has as open may be an earlier transaction, which another node has ended.
      if (has_asked && verdict.error != ErrorCode::none) co_return verdict.error;
      if (has_asked) co_return co_await once_durable();
      has_asked = true;
      if (!co_await engine_.proposer().sync()) co_return ErrorCode::coordinator_not_available;
      continue;
    }
    if (verdict.action == TransactionAction::wait) {
      const bool has_time = co_await wait_for_news(now->applied, deadline);
      if (has_time) continue;
      co_return ErrorCode::concurrent_transactions;
    }
    const stream::Command command =
        stream::JoinTransaction{.life = engine_.life(),
                                .producer = static_cast<std::uint64_t>(producer.id),
                                .epoch = static_cast<std::uint32_t>(producer.epoch),
                                .streams = streams,
                                .at_ms = engine_.now().date_ms()};
    const auto outcome = co_await engine_.proposer().propose(command);
    if (!outcome) co_return ErrorCode::coordinator_not_available;
    if (outcome->holds()) co_return co_await once_durable();
    switch (outcome->verdict) {
      case cmdlog::Verdict::changed_since: break;  // Look again.
      case cmdlog::Verdict::not_found: co_return ErrorCode::unknown_topic_or_partition;
      case cmdlog::Verdict::invalid: co_return ErrorCode::invalid_request;
      default: co_return ErrorCode::coordinator_not_available;
    }
  }
}

/// All of them or none.
ports::Task<std::vector<kafka::OffsetCommitAnswer::Topic>> TransactionCoordinator::join(
    kafka::AddPartitionsRequest request) {
  std::vector<kafka::OffsetCommitAnswer::Topic> answer;
  std::vector<core::StreamId> streams;
  bool is_whole = true;
  const stream::ViewPtr now = view();
  for (const auto& topic : request.topics) {
    auto& told = answer.emplace_back();
    told.name = topic.name;
    for (const std::int32_t index : topic.partitions) {
      const stream::Partition partition = stream::partition_of(*now, topic.name, index);
      const bool is_there = partition.row != nullptr;
      is_whole = is_whole && is_there;
      if (is_there) streams.push_back(partition.id);
      told.partitions.emplace_back(index, is_there ? ErrorCode::operation_not_attempted
                                                   : ErrorCode::unknown_topic_or_partition);
    }
  }
  if (!is_whole) co_return answer;
  const ErrorCode error = co_await join_streams(std::move(request.producer), std::move(streams));
  for (auto& topic : answer) {
    for (auto& [index, outcome] : topic.partitions) outcome = error;
  }
  co_return answer;
}

ports::Task<ErrorCode> TransactionCoordinator::join_offsets(kafka::AddOffsetsRequest request) {
  const auto stream = co_await groups_.shards.stream_of(request.group);
  if (!stream) co_return ErrorCode::coordinator_not_available;
  std::vector<core::StreamId> streams{*stream};
  co_return co_await join_streams(std::move(request.producer), std::move(streams));
}

ports::Task<ErrorCode> TransactionCoordinator::end(kafka::EndTransactionRequest request) {
  bool has_asked = !engine_.options().is_log_shared;
  for (;;) {
    const stream::ViewPtr now = view();
    const TransactionVerdict verdict = judge_ending(*now, request.producer, request.commits);
    if (verdict.action == TransactionAction::answer) {
      // What this view has as ended may be the transaction before one that another node began.
      if (has_asked && verdict.error != ErrorCode::none) co_return verdict.error;
      if (has_asked) co_return co_await once_durable();
      has_asked = true;
      if (!co_await engine_.proposer().sync()) co_return ErrorCode::coordinator_not_available;
      continue;
    }
    std::uint64_t id = 0;
    const TransactionRow* row = find_producer(*now, request.producer.transactional_id, id);
    const stream::Command command = stream::EndTransaction{.life = engine_.life(),
                                                           .producer = id,
                                                           .epoch = row->epoch,
                                                           .number = row->number,
                                                           .commits = request.commits,
                                                           .at_ms = engine_.now().date_ms()};
    const auto outcome = co_await engine_.proposer().propose(command);
    if (!outcome) co_return ErrorCode::coordinator_not_available;
    if (outcome->holds()) co_return co_await once_durable();
    if (outcome->verdict == cmdlog::Verdict::not_live) {
      co_return ErrorCode::coordinator_not_available;
    }
  }
}

}  // namespace drivers
