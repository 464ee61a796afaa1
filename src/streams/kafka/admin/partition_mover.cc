#include "streams/kafka/admin/partition_mover.h"

#include <fmt/format.h>

#include <limits>
#include <map>
#include <numeric>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/kafka/admin/partition_refusal.h"
#include "streams/kafka/admin/topic_scan.h"
#include "streams/kafka/admin/transfer_plan.h"
#include "streams/model/topic.h"
#include "streams/protocol/kafka/admin/limits.h"

namespace drivers {
namespace {

/// Keeps a proposal well below the proposer's batch limit.
constexpr std::size_t kTransfersPerProposal = 500;

template <class Topic>
std::size_t count_named_partitions(const std::vector<Topic>& topics) {
  std::size_t count = 0;
  for (const Topic& topic : topics) count += topic.partitions.size();
  return count;
}

/// As in Kafka, the target of a pending reassignment already counts as a replica.
kafka::ErrorCode log_dir_error(const stream::View& view, core::NodeId self,
                               const kafka::LogDirMove& move, std::int32_t index) {
  if (!move.is_known_directory) return kafka::ErrorCode::log_dir_not_found;
  const stream::StreamRow* row = stream::partition_of(view, move.name, index).row;
  if (row == nullptr) return kafka::ErrorCode::unknown_topic_or_partition;
  const bool is_replica = row->owner.node == self || row->transfer == self;
  return is_replica ? kafka::ErrorCode::none : kafka::ErrorCode::replica_not_available;
}

}  // namespace

/// Collects the results of one request, and proposes their commands in batches.
class PartitionMover::Batch {
 public:
  explicit Batch(const LocalNode& local) : local_(local), slice_(local.executor()) {}

  void begin_topic(const std::string& name) { results_.topics.push_back({name, {}}); }

  void add(TransferPlan plan) {
    auto& partitions = results_.topics.back().partitions;
    if (!plan.commands.empty()) {
      pending_.push_back({results_.topics.size() - 1, partitions.size(), commands_.size()});
      for (stream::Command& command : plan.commands) commands_.push_back(std::move(command));
    }
    partitions.push_back(std::move(plan.result));
  }

  /// Call once for each partition that was examined. True: it is time to call flush().
  bool is_full() { return slice_.is_full() || pending_.size() >= kTransfersPerProposal; }

  ports::Task<void> flush() {
    co_await slice_.pause();
    if (pending_.empty()) co_return;
    std::vector<stream::Command> commands = std::exchange(commands_, {});
    const auto outcomes = co_await local_.proposer().propose_all(std::move(commands));
    for (const Pending& pending : pending_) {
      auto& result = results_.topics[pending.topic].partitions[pending.partition];
      if (!outcomes) {
        result.error = kafka::ErrorCode::not_leader_or_follower;
        result.message = "the command log did not confirm the change: " + outcomes.error().context;
      } else if (const cmdlog::Outcome& outcome = (*outcomes)[pending.command]; !outcome.holds()) {
        report_rejected_transfer(outcome.verdict, result);
      }
    }
    pending_.clear();
  }

  kafka::PartitionResults take() { return std::move(results_); }

 private:
  /// Indexes of a result, and of the command that decides it.
  struct Pending {
    std::size_t topic;
    std::size_t partition;
    std::size_t command;
  };

  const LocalNode& local_;
  Slice slice_;
  kafka::PartitionResults results_;
  std::vector<stream::Command> commands_;
  std::vector<Pending> pending_;
};

ports::Task<std::optional<PartitionMover::Refusal>> PartitionMover::sync() {
  const core::Result<void> synced = co_await local_.proposer().sync();
  if (synced) co_return std::nullopt;
  Refusal refusal{kafka::ErrorCode::request_timed_out, "the command log is unavailable; retry"};
  co_return refusal;
}

ports::Task<std::optional<PartitionMover::Refusal>> PartitionMover::admit_change(
    std::size_t partitions) {
  if (partitions > kafka::kMaxChangedPartitions) {
    Refusal refusal{kafka::ErrorCode::policy_violation,
                    fmt::format("the request names {} partitions; send at most {} at a time",
                                partitions, kafka::kMaxChangedPartitions)};
    co_return refusal;
  }
  std::optional<Refusal> refusal = co_await sync();
  if (refusal) refusal->error = kafka::ErrorCode::not_leader_or_follower;
  co_return refusal;
}

ports::Task<kafka::PartitionResults> PartitionMover::reassign(kafka::ReassignRequest request) {
  const auto refusal = co_await admit_change(count_named_partitions(request.topics));
  if (refusal) co_return refuse_partitions(request.topics, refusal->error, refusal->message);
  Batch batch(local_);
  for (const kafka::ReassignRequest::Topic& topic : request.topics) {
    batch.begin_topic(topic.name);
    for (const kafka::ReassignRequest::Partition& partition : topic.partitions) {
      batch.add(plan_reassignment(*local_.view(), local_.life(), topic.name, partition));
      if (batch.is_full()) co_await batch.flush();
    }
  }
  co_await batch.flush();
  co_return batch.take();
}

ports::Task<kafka::PartitionResults> PartitionMover::confirm_log_dirs(
    std::vector<kafka::LogDirMove> moves) {
  const auto refusal = co_await admit_change(count_named_partitions(moves));
  if (refusal) co_return refuse_partitions(moves, refusal->error, refusal->message);
  Batch batch(local_);
  for (const kafka::LogDirMove& move : moves) {
    batch.begin_topic(move.name);
    for (const std::int32_t index : move.partitions) {
      const kafka::ErrorCode error = log_dir_error(*local_.view(), local_.life().node, move, index);
      batch.add({.result = {index, error}});
      if (batch.is_full()) co_await batch.flush();
    }
  }
  co_return batch.take();
}

ports::Task<std::vector<kafka::TopicPartitions>> PartitionMover::all_partitions(
    stream::ViewPtr view) {
  TopicScan scan(*view, "", std::numeric_limits<std::size_t>::max(),
                 [](const std::string&) { return true; });
  Slice slice(local_.executor());
  while (scan.step()) {
    if (slice.is_full()) co_await slice.pause();
  }
  const std::vector<std::string> names = scan.take();
  std::vector<kafka::TopicPartitions> topics;
  for (const std::string& name : names) {
    const std::size_t count = stream::partitions_of(*view, name).size();
    kafka::TopicPartitions& topic = topics.emplace_back();
    topic.name = name;
    topic.partitions.resize(count);
    std::iota(topic.partitions.begin(), topic.partitions.end(), 0);
    if (slice.is_full(count)) co_await slice.pause();
  }
  co_return topics;
}

ports::Task<kafka::PartitionResults> PartitionMover::elect(kafka::ElectRequest request) {
  const bool is_of_all = !request.topics;
  std::vector<kafka::TopicPartitions> topics;
  if (request.topics) topics = std::move(*request.topics);
  const auto refusal = co_await admit_change(count_named_partitions(topics));
  if (refusal) co_return refuse_partitions(topics, refusal->error, refusal->message);
  const kafka::ElectionType type = request.type;
  if (type != kafka::ElectionType::preferred && type != kafka::ElectionType::unclean) {
    const std::string message = fmt::format(
        "invalid election type {}: must be 0 (preferred) or 1 (unclean)", static_cast<int>(type));
    co_return refuse_partitions(topics, kafka::ErrorCode::invalid_request, message);
  }
  if (is_of_all) {
    stream::ViewPtr view = local_.view();
    topics = co_await all_partitions(std::move(view));
  }
  Batch batch(local_);
  for (const kafka::TopicPartitions& topic : topics) {
    batch.begin_topic(topic.name);
    for (const std::int32_t index : topic.partitions) {
      TransferPlan plan = plan_election(*local_.view(), local_.life(), topic.name, index, type);
      const bool is_needed = plan.result.error != kafka::ErrorCode::election_not_needed;
      if (is_needed || !is_of_all) batch.add(std::move(plan));
      if (batch.is_full()) co_await batch.flush();
    }
  }
  co_await batch.flush();
  co_return batch.take();
}

ports::Task<std::vector<kafka::Reassignments::Topic>> PartitionMover::list_all() {
  const stream::ViewPtr view = local_.view();
  std::map<std::string, std::vector<kafka::Reassignments::Partition>> moving;
  Slice slice(local_.executor());
  for (auto next = view->transfers.begin(); next != std::default_sentinel; ++next) {
    if (slice.is_full()) co_await slice.pause();
    const stream::StreamRow& row = *view->find((*next).key);
    const std::optional<std::string> topic = stream::topic_of(*view, row);
    if (row.deleted || !topic) continue;
    if (const auto partition = reassignment_of(row)) moving[*topic].push_back(*partition);
  }
  std::vector<kafka::Reassignments::Topic> topics;
  topics.reserve(moving.size());
  for (auto& [name, partitions] : moving) topics.push_back({name, std::move(partitions)});
  co_return topics;
}

ports::Task<kafka::Reassignments> PartitionMover::list(kafka::ListReassignmentsRequest request) {
  kafka::Reassignments response;
  const auto refusal = co_await sync();
  if (refusal) {
    response.error = refusal->error;
    response.message = refusal->message;
    co_return response;
  }
  if (!request.topics) {
    response.topics = co_await list_all();
    co_return response;
  }
  const stream::ViewPtr view = local_.view();
  Slice slice(local_.executor());
  for (const kafka::TopicPartitions& wanted : *request.topics) {
    kafka::Reassignments::Topic topic{wanted.name, {}};
    for (const std::int32_t index : wanted.partitions) {
      if (slice.is_full()) co_await slice.pause();
      const stream::StreamRow* row = stream::partition_of(*view, wanted.name, index).row;
      if (row != nullptr && row->transfer) topic.partitions.push_back(*reassignment_of(*row));
    }
    if (!topic.partitions.empty()) response.topics.push_back(std::move(topic));
  }
  co_return response;
}

}  // namespace drivers
