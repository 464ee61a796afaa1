#include "tests/streams/sim/kafka/kafka_clients.h"

namespace sim {
namespace {

using Outcomes = std::vector<kafka::OffsetCommitAnswer::Topic>;

/// Of an answer about one thing.
struct ErrorIn {
  ErrorCode operator()(ErrorCode error) const { return error; }
  ErrorCode operator()(const Outcomes& topics) const {
    return topics.at(0).partitions.at(0).second;
  }
  ErrorCode operator()(const kafka::OffsetCommitAnswer& all) const { return (*this)(all.topics); }
  ErrorCode operator()(const kafka::OffsetFetchAnswer& all) const {
    const auto& group = all.groups.at(0);
    return group.error != ErrorCode::none ? group.error : (*this)(group);
  }
  template <class Answer>
  ErrorCode operator()(const Answer& answer) const {
    if constexpr (requires { answer.topics; }) {
      return answer.topics.at(0).partitions.at(0).error;
    } else if constexpr (requires { answer.error; }) {
      return answer.error;
    } else {
      return answer.at(0).error;
    }
  }
};
constexpr ErrorIn error_in;

template <class Ask>
auto insist(KafkaCluster& cluster, KafkaCluster::Connection& connection, Ask ask) {
  using Answer = typename std::invoke_result_t<Ask, KafkaFront&>::value_type;
  return cluster.insist<Answer>(connection, std::move(ask), error_in);
}

}  // namespace

ports::Task<ErrorCode> create_topic(KafkaCluster& cluster) {
  KafkaCluster::Connection any;
  kafka::FindCoordinatorRequest finding;  // The first one makes the streams of groups.
  finding.keys = {"any"};
  const auto find = [finding](KafkaFront& at) { return at.groups.shards.find(finding); };
  (void)co_await insist(cluster, any, find);
  kafka::CreateTopicsRequest request;
  request.topics.push_back({.name = kTopic, .partitions = kPartitions, .configs = {}});
  const auto ask = [request](KafkaFront& at) { return at.service.topics.create_topics(request); };
  co_return error_in(co_await insist(cluster, any, ask));
}

ports::Task<kafka::FetchAnswer::Partition> fetch_from(KafkaCluster& cluster,
                                                      KafkaCluster::Connection& leader,
                                                      std::int32_t partition, std::int64_t offset) {
  kafka::FetchRequest request = fetch_of(kTopic, offset, true);
  request.topics[0].partitions[0].index = partition;
  const auto ask = [request](KafkaFront& at) { return at.service.reader.fetch(request); };
  const kafka::FetchAnswer answer = co_await insist(cluster, leader, ask);
  co_return answer.topics.at(0).partitions.at(0);
}

ports::Task<void> follow_partition(KafkaCluster& cluster, std::int32_t partition,
                                   std::vector<std::string>& values) {
  KafkaCluster::Connection leader;
  for (std::int64_t next = 0;;) {
    const auto fetched = co_await fetch_from(cluster, leader, partition, next);
    EXPECT_EQ(kafka::name_of(fetched.error), kafka::name_of(ErrorCode::none)) << "of a fetch";
    for (std::string& value : committed_in(fetched, next)) values.push_back(std::move(value));
    co_await cluster.world.pass(milliseconds(fetched.records.empty() ? 100 : 1));
  }
}

ports::Task<kafka::JoinGroupAnswer> SimMember::ask_to_join() {
  kafka::JoinGroupRequest request;
  request.group = group_;
  request.session_ms = static_cast<std::int32_t>(session_ / milliseconds(1));
  request.rebalance_ms = static_cast<std::int32_t>(rebalance_ / milliseconds(1));
  request.member = id_;
  request.protocol_type = "consumer";
  request.protocols = {{"turns", ""}};
  return insist(cluster_, coordinator_, [request](KafkaFront& at) {
    return at.groups.classic.join(request, 9, {"client"});
  });
}

ports::Task<kafka::SyncGroupAnswer> SimMember::sync(const kafka::JoinGroupAnswer& joined) {
  kafka::SyncGroupRequest request;
  request.group = group_;
  request.member = id_;
  request.generation = generation_;
  for (const auto& member : joined.members) request.assignments.emplace_back(member.id, "");
  for (char partition = 0; partition < kPartitions && !joined.members.empty(); ++partition) {
    const std::size_t turn = static_cast<std::size_t>(partition + generation_);
    request.assignments[turn % joined.members.size()].second += partition;
  }
  return insist(cluster_, coordinator_,
                [request](KafkaFront& at) { return at.groups.classic.sync(request); });
}

ports::Task<std::vector<std::int32_t>> SimMember::join() {
  is_classic_ = true;
  for (;;) {
    co_await cluster_.world.pass(milliseconds(5));
    const kafka::JoinGroupAnswer joined = co_await ask_to_join();
    if (!joined.member.empty()) id_ = joined.member;
    if (joined.error == ErrorCode::unknown_member_id) id_.clear();
    if (joined.error != ErrorCode::none) continue;
    generation_ = joined.generation;
    const kafka::SyncGroupAnswer share = co_await sync(joined);
    if (share.error != ErrorCode::none) continue;
    cluster_.note("a share", fmt::format("{} of {}", id_, generation_));
    co_return std::vector<std::int32_t>(share.assignment.begin(), share.assignment.end());
  }
}

ports::Task<ErrorCode> SimMember::beat() {
  if (is_classic_) {
    const kafka::HeartbeatRequest request{group_, generation_, id_, std::nullopt};
    const auto ask = [request](KafkaFront& at) { return at.groups.classic.heartbeat(request); };
    co_return co_await insist(cluster_, coordinator_, ask);
  }
  id_ = "member";
  kafka::ConsumerHeartbeatRequest request{.group = group_, .member = id_, .epoch = generation_};
  if (generation_ == 0) {
    request.rebalance_ms = 60'000;
    request.topics = {kTopic};
  }
  const auto ask = [request](KafkaFront& at) {
    return at.groups.consumers.beat(request, {"client"});
  };
  const kafka::ConsumerHeartbeatAnswer answer = co_await insist(cluster_, coordinator_, ask);
  if (generation_ == 0) generation_ = answer.epoch;
  EXPECT_EQ(answer.epoch, generation_) << "nobody came or went";
  co_return answer.error;
}

ports::Task<std::vector<std::int32_t>> SimMember::reconcile(std::string id, std::string assignor,
                                                            std::vector<std::int32_t> owned) {
  id_ = std::move(id);
  kafka::ConsumerHeartbeatRequest request{.group = group_, .member = id_, .epoch = generation_};
  request.rebalance_ms = static_cast<std::int32_t>(rebalance_ / milliseconds(1));
  request.topics = {kTopic};
  request.assignor = std::move(assignor);
  request.owned.emplace();
  if (!owned.empty()) request.owned->push_back({topic_, owned});
  const auto ask = [request](KafkaFront& at) {
    return at.groups.consumers.beat(request, {"client"});
  };
  const kafka::ConsumerHeartbeatAnswer answer = co_await insist(cluster_, coordinator_, ask);
  // Lost responses can leave a member behind its epoch, but no failover removes a member.
  EXPECT_TRUE(answer.error == ErrorCode::none || answer.error == ErrorCode::fenced_member_epoch)
      << kafka::name_of(answer.error);
  generation_ = answer.error == ErrorCode::none ? answer.epoch : 0;
  if (!answer.assigned || answer.assigned->empty()) co_return std::vector<std::int32_t>();
  topic_ = answer.assigned->at(0).topic;
  co_return answer.assigned->at(0).partitions;
}

ports::Task<void> SimMember::leave() {
  if (is_classic_) {
    const kafka::LeaveGroupRequest request{group_, {{id_, std::nullopt}}};
    const auto ask = [request](KafkaFront& at) { return at.groups.classic.leave(request); };
    (void)co_await insist(cluster_, coordinator_, ask);
  } else {
    const kafka::ConsumerHeartbeatRequest request{.group = group_, .member = id_, .epoch = -1};
    const auto ask = [request](KafkaFront& at) {
      return at.groups.consumers.beat(request, {"client"});
    };
    (void)co_await insist(cluster_, coordinator_, ask);
  }
  id_.clear();
  generation_ = 0;
}

kafka::OffsetCommitRequest SimMember::commit_of(std::int32_t partition, std::int64_t offset) const {
  return {group_, generation_, id_, std::nullopt, {{kTopic, {{partition, offset, -1, ""}}}}};
}

ports::Task<ErrorCode> SimMember::commit(std::int32_t partition, std::int64_t offset) {
  return commit(commit_of(partition, offset));
}

ports::Task<ErrorCode> SimMember::commit(kafka::OffsetCommitRequest request) {
  const auto ask = [request](KafkaFront& at) { return at.groups.commits.commit(request); };
  co_return error_in(co_await insist(cluster_, coordinator_, ask));
}

ports::Task<std::int64_t> SimMember::position(std::int32_t partition) {
  kafka::OffsetFetchRequest request;
  request.groups.push_back({group_, std::vector<kafka::TopicPartitions>{{kTopic, {partition}}}});
  request.wants_stable = true;
  const auto ask = [request](KafkaFront& at) { return at.groups.commits.offsets(request); };
  const kafka::OffsetFetchAnswer answer = co_await insist(cluster_, coordinator_, ask);
  co_return std::max<std::int64_t>(answer.groups.at(0).topics.at(0).partitions.at(0).offset, 0);
}

ports::Task<ErrorCode> SimProducer::begin() {
  const kafka::ProducerIdRequest request{who_.transactional_id, 5'000};
  const auto ask = [request](KafkaFront& at) {
    return request.transactional_id->empty() ? at.service.producers.producer_id()
                                             : at.transactions.begin(request);
  };
  const kafka::ProducerIdAnswer answer = co_await insist(cluster_, coordinator_, ask);
  who_.id = answer.id;
  who_.epoch = answer.epoch;
  sequences_.clear();
  coordinator_.has_strays = group_.has_strays = false;
  co_return answer.error;
}

ports::Task<ErrorCode> SimProducer::send(std::int32_t partition, std::string value) {
  const kafka::AddPartitionsRequest request{who_, {{kTopic, {partition}}}};
  const auto add = [request](KafkaFront& at) { return at.transactions.join(request); };
  const bool is_named = !who_.transactional_id.empty();
  if (is_named) {
    const ErrorCode added = error_in(co_await insist(cluster_, coordinator_, add));
    if (added != ErrorCode::none) co_return added;
  }
  const std::string batch = transactional_batch(who_, sequences_[partition]++, value, is_named);
  const auto produce = [batch, partition](KafkaFront& at) {
    return at.service.writer.produce(
        {drivers::check_produced(kTopic, partition, batch, 9, 1u << 20)});
  };
  const ErrorCode sent = error_in(co_await insist(cluster_, leaders_[partition], produce));
  co_return sent == ErrorCode::duplicate_sequence ? ErrorCode::none : sent;
}

ports::Task<ErrorCode> SimProducer::send_position(kafka::OffsetCommitRequest commit) {
  const kafka::AddOffsetsRequest adding{who_, commit.group};
  const auto add = [adding](KafkaFront& at) { return at.transactions.join_offsets(adding); };
  const ErrorCode added = co_await insist(cluster_, coordinator_, add);
  if (added != ErrorCode::none) co_return added;
  const kafka::TransactionOffsetsRequest request{who_, std::move(commit)};
  const auto ask = [request](KafkaFront& at) {
    return at.groups.commits.commit_in_transaction(request);
  };
  co_return error_in(co_await insist(cluster_, group_, ask));
}

ports::Task<ErrorCode> SimProducer::end(bool commits) {
  const kafka::EndTransactionRequest request{who_, commits};
  return insist(cluster_, coordinator_,
                [request](KafkaFront& at) { return at.transactions.end(request); });
}

bool SimProducer::is_fenced() const {
  const auto* row = cluster_.view().transactions.find(static_cast<std::uint64_t>(who_.id));
  return row != nullptr && static_cast<std::int64_t>(row->epoch) > who_.epoch;
}

}  // namespace sim
