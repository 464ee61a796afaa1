#include "streams/kafka/kafka_service.h"

#include <algorithm>
#include <utility>

#include "base/core/encoding/number.h"
#include "base/core/identity.h"
#include "base/ports/concurrency.h"
#include "streams/kafka/leader_epochs.h"
#include "streams/model/leadership/leaders.h"

namespace drivers {

using kafka::ErrorCode;
using kafka::MetadataAnswer;
using kafka::TopicOutcome;

namespace {

constexpr std::uint32_t kProducersAtOnce = 1000;

/// HOST:PORT, the host perhaps in brackets. None: it says nothing.
std::optional<kafka::Broker> broker_at(core::NodeId id, std::string_view address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto port = core::parse_number<std::int32_t>(address.substr(colon + 1));
  if (!port) return std::nullopt;
  return kafka::Broker{static_cast<std::int32_t>(raw(id)), std::string(host), *port};
}

/// Returns `self` if it is among `brokers`, else the first broker; -1 if there is none.
std::int32_t nearest_of(const std::vector<kafka::Broker>& brokers, core::NodeId self) {
  const auto id = static_cast<std::int32_t>(raw(self));
  const bool is_listed = std::any_of(brokers.begin(), brokers.end(),
                                     [id](const kafka::Broker& one) { return one.id == id; });
  if (is_listed) return id;
  return brokers.empty() ? -1 : brokers.front().id;
}

}  // namespace

ErrorCode kafka_error(const core::Error& error) {
  switch (error.code) {
    case core::Errc::elsewhere:
    case core::Errc::fenced:
    case core::Errc::unavailable: return ErrorCode::not_leader_or_follower;
    case core::Errc::unknown: return ErrorCode::request_timed_out;
    case core::Errc::not_found: return ErrorCode::unknown_topic_or_partition;
    case core::Errc::limit: return ErrorCode::message_too_large;
    case core::Errc::conflict:
    case core::Errc::invalid:
    case core::Errc::corrupt:
    case core::Errc::full: return ErrorCode::kafka_storage_error;
  }
  return ErrorCode::kafka_storage_error;
}

ErrorCode change_error(const core::Error& error) {
  const bool is_outage = error.code == core::Errc::unavailable || error.code == core::Errc::unknown;
  return is_outage ? ErrorCode::not_leader_or_follower : ErrorCode::request_timed_out;
}

KafkaService::KafkaService(Engine& engine, KafkaOptions options)
    : engine_(engine),
      outcomes_(engine),
      times_(engine),
      options_(options),
      ending_(engine.context().ports.executor) {}

void KafkaService::end_waits() {
  is_ending_ = true;
  ending_.notify_all();
}

std::vector<kafka::Broker> KafkaService::brokers(const stream::View& view) {
  std::vector<kafka::Broker> found;
  for (const auto& [id, row] : view.nodes.rows) {
    if (row.fenced) continue;
    if (auto broker = broker_at(id, row.kafka)) found.push_back(std::move(*broker));
  }
  return found;
}

kafka::Leader KafkaService::leader_of(const stream::View& view, const stream::StreamRow& row) {
  const auto live = [&view](core::NodeId id) {
    const cluster::NodeRow* node = view.nodes.find(id);
    return node != nullptr && !node->fenced;
  };
  kafka::Leader leader;
  leader.epoch = current_leader_epoch(row);
  // Older releases name a transfer's target, and all nodes of a cluster must name the same leader.
  if (!stream::opens_ahead(view) && row.transfer && live(*row.transfer)) {
    leader.id = static_cast<std::int32_t>(raw(*row.transfer));
  } else if (view.nodes.is_live(row.owner)) {
    leader.id = static_cast<std::int32_t>(raw(row.owner.node));
  }
  return leader;
}

kafka::Leader KafkaService::reported_leader(const stream::View& view,
                                            const stream::StreamRow& row) {
  const kafka::Leader owner = leader_of(view, row);
  if (owner.id >= 0) return owner;
  const std::optional<core::NodeId> broker = stream::first_broker(view);
  if (!broker) return owner;
  if (!stream::opens_ahead(view)) return {static_cast<std::int32_t>(raw(*broker)), owner.epoch};
  const stream::StreamLeader stand_in = stream::leader_of(view, row);
  return {static_cast<std::int32_t>(raw(stand_in.node)),
          static_cast<std::int32_t>(raw(stand_in.epoch))};
}

ports::Task<void> KafkaService::await_transfer(core::StreamId id) {
  EngineContext& context = engine_.context();
  const core::Time deadline = context.ports.timers.now() + context.options.transfer_patience;
  while (!is_ending_ && context.ports.timers.now() < deadline) {
    const stream::ViewPtr now = view();
    const stream::StreamRow* row = now->find(id);
    if (row == nullptr || !context.owns(*row) || !stream::opens_ahead(*now)) break;
    if (stream::route_to(*now, context.life, *row).kind == stream::RouteKind::here) break;
    co_await ports::first_of(context.ports.proposer.changed(now->applied), ending_.wait(),
                             context.ports.timers.sleep_until(deadline));
  }
}

MetadataAnswer::Topic KafkaService::describe(const stream::View& view,
                                             const std::string& topic) const {
  MetadataAnswer::Topic told;
  told.name = topic;
  if (const auto id = stream::id_of_topic(view, topic)) told.id = {id->first, id->second};
  for (const stream::Partition& partition : stream::partitions_of(view, topic)) {
    const kafka::Leader leader = reported_leader(view, *partition.row);
    MetadataAnswer::Partition one;
    one.index = static_cast<std::int32_t>(told.partitions.size());
    one.leader = leader.id;
    one.leader_epoch = leader.epoch;
    if (one.leader < 0) one.error = ErrorCode::leader_not_available;
    told.partitions.push_back(one);
  }
  if (told.partitions.empty()) told.error = ErrorCode::unknown_topic_or_partition;
  return told;
}

MetadataAnswer KafkaService::head(const stream::View& view) const {
  MetadataAnswer answer;
  answer.brokers = brokers(view);
  answer.cluster_id = core::text_of(view.nodes.cluster.identity);
  // Any node does what a controller does; the one that is asked, so that nobody has to go
  // elsewhere.
  answer.controller = nearest_of(answer.brokers, engine_.context().life.node);
  return answer;
}

ports::Task<MetadataAnswer::Topic> KafkaService::describe_or_create(std::string topic,
                                                                    bool may_create) {
  MetadataAnswer::Topic told = describe(*view(), topic);
  if (told.error == ErrorCode::none) co_return told;
  if (!stream::is_topic_name(topic)) {
    told.error = ErrorCode::invalid_topic;
    co_return told;
  }
  if (!may_create || !options_.creates_topics || stream::is_kafka_internal(topic)) co_return told;
  TopicOutcome outcome;
  stream::TopicSettings none;
  co_await make_partitions(topic, 0, options_.default_partitions, std::move(none), outcome);
  told = describe(*view(), topic);
  const bool may_retry = outcome.error == ErrorCode::request_timed_out ||
                         outcome.error == ErrorCode::not_leader_or_follower;
  if (told.error != ErrorCode::none && may_retry) {
    told.error = ErrorCode::leader_not_available;  // Not now: ask again.
  }
  co_return told;
}

ports::Task<MetadataAnswer> KafkaService::metadata(kafka::MetadataRequest request) {
  MetadataAnswer answer;
  const stream::ViewPtr before = view();
  if (!request.topics) {
    for (const std::string& topic : stream::topics(*before)) {
      answer.topics.push_back(describe(*before, topic));
    }
  } else {
    for (const auto& wanted : *request.topics) {
      std::optional<std::string> name = wanted.name;
      if (!name) name = stream::topic_with_id(*view(), {wanted.id.high, wanted.id.low});
      if (!name) {
        MetadataAnswer::Topic unknown;
        unknown.error = ErrorCode::unknown_topic_id;
        unknown.id = wanted.id;
        answer.topics.push_back(std::move(unknown));
        continue;
      }
      const bool may_create = request.may_create && wanted.may_create;
      answer.topics.push_back(co_await describe_or_create(*name, may_create));
    }
  }
  // Creating a topic takes time. Leaders and brokers must come from one view, or a leader could be
  // a node that was fenced meanwhile.
  const stream::ViewPtr now = view();
  for (MetadataAnswer::Topic& topic : answer.topics) {
    if (now != before && topic.error == ErrorCode::none) topic = describe(*now, *topic.name);
  }
  MetadataAnswer whole = head(*now);
  whole.topics = std::move(answer.topics);
  co_return whole;
}

ports::Task<MetadataAnswer> KafkaService::describe_cluster() {
  co_return head(*view());
}

/// Whom to ask instead; none if it is this node, or nobody.
std::optional<kafka::Leader> KafkaService::other_leader(const std::string& topic,
                                                        std::int32_t index) const {
  const stream::ViewPtr now = view();
  const stream::Partition partition = stream::partition_of(*now, topic, index);
  if (partition.row == nullptr) return std::nullopt;
  const kafka::Leader leader = leader_of(*now, *partition.row);
  const auto self = static_cast<std::int32_t>(raw(engine_.context().life.node));
  if (leader.id < 0 || leader.id == self) return std::nullopt;
  return leader;
}

ports::Task<core::Result<void>> KafkaService::reserve_producer_ids() {
  if (next_producer_ != last_producer_) co_return core::Result<void>{};
  CO_TRY(const std::uint64_t first, co_await engine_.reserve_producers(kProducersAtOnce));
  next_producer_ = first;
  last_producer_ = first + kProducersAtOnce;
  co_return core::Result<void>{};
}

ports::Task<kafka::ProducerIdAnswer> KafkaService::producer_id() {
  kafka::ProducerIdAnswer answer;
  const auto reserved = co_await reserve_producer_ids();
  if (!reserved) {
    answer.error = ErrorCode::coordinator_not_available;
    co_return answer;
  }
  answer.id = static_cast<std::int64_t>(next_producer_++);
  answer.epoch = 0;
  co_return answer;
}

}  // namespace drivers
