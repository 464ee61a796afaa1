#include "streams/kafka/kafka_handler.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "base/core/encoding/fixed.h"
#include "streams/kafka/allowed_operations.h"
#include "streams/kafka/kafka_reply.h"
#include "streams/protocol/kafka/api_versions.h"
#include "streams/protocol/kafka/sasl.h"

namespace drivers {

using kafka::ApiKey;
using kafka::ErrorCode;
using kafka::RequestHeader;
using kafka::Writer;
using ports::FrameReply;
using ports::Task;

namespace {

std::size_t place_of(const kafka::Api& api) {
  return static_cast<std::size_t>(&api - kafka::apis().data());
}

/// To a client that wants to say who it is, where nobody is asked: it would try for ever if the
/// connection ended.
FrameReply refuse_words(const RequestHeader& header) {
  Writer out = begin_answer(header);
  if (header.api->key == kafka::kSaslHandshake) {
    kafka::write_sasl_handshake(out, kafka::kIllegalSaslState, {});
  } else {
    kafka::write_sasl_words(
        out, header.version, kafka::kIllegalSaslState,
        "this listener does not use SASL; set security.protocol to PLAINTEXT or SSL", "");
  }
  return reply_of(out);
}

/// As Kafka's brokers write an address.
GroupClient client_of(const RequestHeader& header) {
  return {std::string(header.client_id.value_or("")), "/" + std::string(header.from)};
}

}  // namespace

KafkaHandler::KafkaHandler(Engine& engine, KafkaService& service, GroupCoordinator& groups,
                           TransactionCoordinator& transactions, ports::asio::any_io_executor logic,
                           KafkaOptions options)
    : service_(service),
      groups_(groups),
      transactions_(transactions),
      reports_(engine.context()),
      mover_(engine.context()),
      logic_(std::move(logic)),
      options_(options) {}

bool KafkaHandler::may_overlap(const core::Bytes& frame) const {
  return frame.size() >= 2 && core::load_be<std::int16_t>(frame.data()) == 0;
}

Task<FrameReply> KafkaHandler::handle(core::Bytes frame, const std::string& from) {
  return handle_for(nullptr, std::move(frame), from);
}

Task<FrameReply> KafkaHandler::handle_for(const KafkaSender* sender, core::Bytes frame,
                                          const std::string& from) {
  auto read = kafka::read_header(frame.view());
  if (!read) {
    spdlog::warn("closing a Kafka connection: {}", read.error().context);
    co_return closing_reply();
  }
  read->header.from = from;
  const RequestHeader& header = read->header;
  if (!header.is_supported) {
    FrameReply reply = closing_reply();
    if (header.key == static_cast<std::int16_t>(ApiKey::api_versions)) {
      // It will ask again with a version that this answer names.
      reply = FrameReply{};
      reply.parts.emplace_back(kafka::unknown_api_version(header.correlation));
    } else {
      spdlog::warn("closing a Kafka connection: API {} version {} is not supported", header.key,
                   header.version);
    }
    co_return reply;
  }
  KafkaApiMeter& meter = meters_[place_of(*header.api)];
  meter.requests.fetch_add(1, std::memory_order_relaxed);
  const Asking asking{sender, meter};
  auto reply = co_await answer(header, read->rest, asking);
  if (reply) co_return std::move(*reply);
  meter.malformed.fetch_add(1, std::memory_order_relaxed);
  spdlog::warn("closing a Kafka connection: {} version {}: {}", header.api->name, header.version,
               reply.error().context);
  co_return closing_reply();
}

Task<KafkaHandler::Reply> KafkaHandler::answer(const RequestHeader& header, std::string_view body,
                                               Asking asking) {
  const bool says_who =
      header.api->key == kafka::kSaslHandshake || header.api->key == kafka::kSaslAuthenticate;
  if (says_who) co_return refuse_words(header);
  Writer out = begin_answer(header);
  switch (header.api->key) {
    case ApiKey::api_versions: {
      CO_TRY_VOID(kafka::check_api_versions(body, header));
      kafka::write_api_versions(out, header.version);
      co_return reply_of(out);
    }
    case ApiKey::metadata: {
      CO_TRY(auto request, kafka::read_metadata(body, header));
      const bool of_topics = request.wants_topic_operations;
      const bool of_cluster = request.wants_cluster_operations;
      auto answer = co_await ask(asking, service_, &KafkaService::metadata, std::move(request));
      if (of_topics) tell_topic_operations(asking.sender, answer);
      if (of_cluster) tell_cluster_operations(asking.sender, answer);
      kafka::write_metadata(out, header.version, answer);
      co_return reply_of(out);
    }
    case ApiKey::produce: co_return co_await produce(header, body, asking);
    case ApiKey::fetch: co_return co_await fetch(header, body, asking);
    case ApiKey::list_offsets: {
      CO_TRY(auto request, kafka::read_list_offsets(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::list_offsets, std::move(request));
      kafka::write_list_offsets(out, header.version, answer);
      co_return reply_of(out);
    }
    case ApiKey::offset_for_leader_epoch: {
      CO_TRY(auto request, kafka::read_leader_epoch(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::leader_epoch, std::move(request));
      kafka::write_leader_epoch(out, answer);
      co_return reply_of(out);
    }
    case ApiKey::find_coordinator:
    case ApiKey::join_group:
    case ApiKey::sync_group:
    case ApiKey::heartbeat:
    case ApiKey::leave_group:
    case ApiKey::offset_commit:
    case ApiKey::offset_fetch:
    case ApiKey::offset_delete:
    case ApiKey::describe_groups:
    case ApiKey::list_groups:
    case ApiKey::delete_groups:
    case ApiKey::consumer_group_heartbeat:
    case ApiKey::consumer_group_describe: co_return co_await answer_group(header, body, asking);
    case ApiKey::init_producer_id:
    case ApiKey::add_partitions_to_txn:
    case ApiKey::add_offsets_to_txn:
    case ApiKey::end_txn:
    case ApiKey::txn_offset_commit:
    case ApiKey::describe_producers:
    case ApiKey::describe_transactions:
    case ApiKey::list_transactions: co_return co_await answer_transaction(header, body, asking);
    case ApiKey::describe_topic_partitions:
    case ApiKey::list_config_resources:
    case ApiKey::describe_quorum: co_return co_await answer_report(header, body, asking);
    case ApiKey::alter_partition_reassignments:
    case ApiKey::list_partition_reassignments:
    case ApiKey::alter_replica_log_dirs:
    case ApiKey::elect_leaders: co_return co_await answer_move(header, body, asking);
    case ApiKey::describe_acls:
    case ApiKey::describe_user_scram_credentials:
    case ApiKey::describe_client_quotas: co_return answer_security(header, body, asking);
    default: co_return co_await answer_admin(header, body, asking);
  }
}

Task<KafkaHandler::Reply> KafkaHandler::produce(const RequestHeader& header, std::string_view body,
                                                Asking asking) {
  CO_TRY(const auto request, kafka::read_produce(body, header));
  std::vector<ProducedBatch> batches;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      batches.push_back(check_produced(std::string(topic.name), partition.index, partition.records,
                                       header.version, options_.max_batch));
      const bool is_odd = request.acks < -1 || request.acks > 1;
      if (is_odd) batches.back().error = ErrorCode::invalid_required_acks;
    }
  }
  const auto answer = co_await ask(asking, service_, &KafkaService::produce, std::move(batches));
  FrameReply reply;
  if (request.acks == 0) {
    // Nobody waits for an answer; that something went wrong is told by the end of the connection.
    reply.is_silent = true;
    for (const auto& topic : answer.topics) {
      for (const auto& one : topic.partitions) {
        reply.closes = reply.closes || one.error != ErrorCode::none;
      }
    }
    co_return reply;
  }
  Writer out = begin_answer(header);
  kafka::write_produce(out, header.version, answer);
  co_return reply_of(out);
}

Task<KafkaHandler::Reply> KafkaHandler::fetch(const RequestHeader& header, std::string_view body,
                                              Asking asking) {
  CO_TRY(auto request, kafka::read_fetch(body, header));
  request.max_bytes = fetched_.allow(request.max_bytes);
  auto answer = co_await ask(asking, service_, &KafkaService::fetch, std::move(request));
  FrameReply reply;
  reply.parts = kafka::write_fetch(header, std::move(answer));
  fetched_.charge(reply.parts);
  co_return reply;
}

Task<KafkaHandler::Reply> KafkaHandler::answer_group(const RequestHeader& header,
                                                     std::string_view body, Asking asking) {
  Writer out = begin_answer(header);
  switch (header.api->key) {
    case ApiKey::find_coordinator: {
      CO_TRY(auto request, kafka::read_find_coordinator(body, header));
      std::vector<kafka::Coordinator> answer;
      if (request.is_of_transactions()) {
        answer =
            co_await ask(asking, transactions_, &TransactionCoordinator::find, std::move(request));
      } else {
        answer = co_await ask(asking, groups_, &GroupCoordinator::find, std::move(request));
      }
      kafka::write_find_coordinator(out, header.version, answer);
      break;
    }
    case ApiKey::join_group: {
      CO_TRY(auto request, kafka::read_join_group(body, header));
      GroupClient client = client_of(header);
      const auto answer = co_await ask(asking, groups_, &GroupCoordinator::join, std::move(request),
                                       header.version, std::move(client));
      kafka::write_join_group(out, header.version, answer);
      break;
    }
    case ApiKey::sync_group: {
      CO_TRY(auto request, kafka::read_sync_group(body, header));
      const auto answer =
          co_await ask(asking, groups_, &GroupCoordinator::sync, std::move(request));
      kafka::write_sync_group(out, header.version, answer);
      break;
    }
    case ApiKey::heartbeat: {
      CO_TRY(auto request, kafka::read_heartbeat(body, header));
      const ErrorCode error =
          co_await ask(asking, groups_, &GroupCoordinator::heartbeat, std::move(request));
      kafka::write_heartbeat(out, header.version, error);
      break;
    }
    case ApiKey::leave_group: {
      CO_TRY(auto request, kafka::read_leave_group(body, header));
      const auto answer =
          co_await ask(asking, groups_, &GroupCoordinator::leave, std::move(request));
      kafka::write_leave_group(out, header.version, answer);
      break;
    }
    case ApiKey::offset_commit: {
      CO_TRY(auto request, kafka::read_offset_commit(body, header));
      const auto answer =
          co_await ask(asking, groups_, &GroupCoordinator::commit, std::move(request));
      kafka::write_offset_commit(out, header.version, answer);
      break;
    }
    case ApiKey::offset_fetch: {
      CO_TRY(auto request, kafka::read_offset_fetch(body, header));
      const auto answer =
          co_await ask(asking, groups_, &GroupCoordinator::offsets, std::move(request));
      kafka::write_offset_fetch(out, header.version, answer);
      break;
    }
    case ApiKey::offset_delete: {
      CO_TRY(auto request, kafka::read_offset_delete(body, header));
      const auto answer =
          co_await ask(asking, groups_, &GroupCoordinator::forget_offsets, std::move(request));
      kafka::write_offset_delete(out, answer);
      break;
    }
    case ApiKey::describe_groups: {
      CO_TRY(auto request, kafka::read_describe_groups(body, header));
      const bool of_groups = request.wants_operations;
      auto answer = co_await ask(asking, groups_, &GroupCoordinator::describe, std::move(request),
                                 header.version);
      if (of_groups) tell_operations(asking.sender, answer);
      kafka::write_describe_groups(out, header.version, answer);
      break;
    }
    case ApiKey::consumer_group_heartbeat: {
      CO_TRY(auto request, kafka::read_consumer_heartbeat(body, header));
      GroupClient client = client_of(header);
      const auto answer = co_await ask(asking, groups_, &GroupCoordinator::beat, std::move(request),
                                       std::move(client));
      kafka::write_consumer_heartbeat(out, answer);
      break;
    }
    case ApiKey::consumer_group_describe: {
      CO_TRY(auto request, kafka::read_describe_consumers(body, header));
      const bool of_groups = request.wants_operations;
      auto answer =
          co_await ask(asking, groups_, &GroupCoordinator::describe_consumers, std::move(request));
      if (of_groups) tell_operations(asking.sender, answer);
      kafka::write_describe_consumers(out, header.version, answer);
      break;
    }
    case ApiKey::list_groups: {
      CO_TRY(auto request, kafka::read_list_groups(body, header));
      const auto listed =
          co_await ask(asking, groups_, &GroupCoordinator::list, std::move(request));
      kafka::write_list_groups(out, header.version, listed);
      break;
    }
    case ApiKey::delete_groups: {
      CO_TRY(auto request, kafka::read_delete_groups(body, header));
      const auto answer =
          co_await ask(asking, groups_, &GroupCoordinator::remove, std::move(request));
      kafka::write_delete_groups(out, answer);
      break;
    }
    default: co_return core::fail(core::Errc::invalid, "the server has no handler for this API");
  }
  co_return reply_of(out);
}

Task<KafkaHandler::Reply> KafkaHandler::answer_admin(const RequestHeader& header,
                                                     std::string_view body, Asking asking) {
  Writer out = begin_answer(header);
  switch (header.api->key) {
    case ApiKey::create_topics: {
      CO_TRY(auto request, kafka::read_create_topics(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::create_topics, std::move(request));
      kafka::write_create_topics(out, header.version, answer);
      break;
    }
    case ApiKey::delete_topics: {
      CO_TRY(auto request, kafka::read_delete_topics(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::delete_topics, std::move(request));
      kafka::write_delete_topics(out, header.version, answer);
      break;
    }
    case ApiKey::create_partitions: {
      CO_TRY(auto request, kafka::read_create_partitions(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::create_partitions, std::move(request));
      kafka::write_create_partitions(out, answer);
      break;
    }
    case ApiKey::delete_records: {
      CO_TRY(auto request, kafka::read_delete_records(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::delete_records, std::move(request));
      kafka::write_delete_records(out, answer);
      break;
    }
    case ApiKey::describe_log_dirs: {
      CO_TRY(auto request, kafka::read_log_dirs(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::log_dirs, std::move(request));
      kafka::write_log_dirs(out, header.version, answer);
      break;
    }
    case ApiKey::describe_configs: {
      CO_TRY(auto request, kafka::read_describe_configs(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::describe_configs, std::move(request));
      kafka::write_describe_configs(out, header.version, answer);
      break;
    }
    case ApiKey::alter_configs:
    case ApiKey::incremental_alter_configs: {
      const bool is_incremental = header.api->key == ApiKey::incremental_alter_configs;
      CO_TRY(auto request, is_incremental ? kafka::read_incremental_alter_configs(body, header)
                                          : kafka::read_alter_configs(body, header));
      const auto answer =
          co_await ask(asking, service_, &KafkaService::alter_configs, std::move(request));
      kafka::write_altered(out, answer);
      break;
    }
    case ApiKey::describe_cluster: {
      CO_TRY(const auto request, kafka::read_describe_cluster(body, header));
      auto answer = co_await on_logic(service_.describe_cluster());
      if (request.wants_operations) tell_cluster_operations(asking.sender, answer);
      kafka::write_describe_cluster(out, header.version, answer);
      break;
    }
    default: co_return core::fail(core::Errc::invalid, "the server has no handler for this API");
  }
  co_return reply_of(out);
}

}  // namespace drivers
