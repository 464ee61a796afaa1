#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/ports/signal.h"
#include "streams/engine/engine.h"
#include "streams/kafka/configs/resource_error.h"
#include "streams/kafka/kafka_options.h"
#include "streams/kafka/produced_batch.h"
#include "streams/kafka/time_search.h"
#include "streams/kafka/topics/batch_preparer.h"
#include "streams/kafka/topics/config_refusals.h"
#include "streams/model/topic.h"
#include "streams/model/topic_settings.h"
#include "streams/node/topics/outcome_reader.h"
#include "streams/protocol/kafka/cluster.h"
#include "streams/protocol/kafka/configs.h"
#include "streams/protocol/kafka/fetch.h"
#include "streams/protocol/kafka/leader_epoch.h"
#include "streams/protocol/kafka/list_offsets.h"
#include "streams/protocol/kafka/log_dirs.h"
#include "streams/protocol/kafka/metadata.h"
#include "streams/protocol/kafka/produce.h"
#include "streams/protocol/kafka/topics.h"
#include "streams/protocol/kafka/transactions/producer_id.h"
#include "streams/protocol/kafka/transactions/transaction_admin.h"

namespace drivers {

/// What Kafka's protocol asks of a stream node, without its bytes: topics are streams
/// (docs/reference/kafka.md), and who owns a stream leads its partition. Lives on the logic thread;
/// outlives its callers.
class KafkaService {
 public:
  KafkaService(Engine& engine, KafkaOptions options);

  ports::Task<kafka::MetadataAnswer> metadata(kafka::MetadataRequest request);

  /// All batches at once; answered when all are durable, or `acks` wants no answer.
  ports::Task<kafka::ProduceAnswer> produce(std::vector<ProducedBatch> batches);

  /// Waits for as many bytes, and as long, as the request says.
  ports::Task<kafka::FetchAnswer> fetch(kafka::FetchRequest request);

  ports::Task<kafka::ListOffsetsAnswer> list_offsets(kafka::ListOffsetsRequest request);
  ports::Task<kafka::LeaderEpochAnswer> leader_epoch(kafka::LeaderEpochRequest request);
  /// Of a producer without a name: an id that nobody has had.
  ports::Task<kafka::ProducerIdAnswer> producer_id();
  ports::Task<kafka::DescribedProducers> describe_producers(
      kafka::DescribeProducersRequest request);

  ports::Task<std::vector<kafka::TopicOutcome>> create_topics(kafka::CreateTopicsRequest request);
  ports::Task<std::vector<kafka::TopicOutcome>> delete_topics(kafka::DeleteTopicsRequest request);
  ports::Task<std::vector<kafka::TopicOutcome>> create_partitions(
      kafka::CreatePartitionsRequest request);
  ports::Task<kafka::DeleteRecordsAnswer> delete_records(kafka::DeleteRecordsRequest request);
  ports::Task<kafka::MetadataAnswer> describe_cluster();
  ports::Task<kafka::LogDirs> log_dirs(kafka::LogDirsRequest request);
  ports::Task<kafka::DescribeConfigsAnswer> describe_configs(kafka::DescribeConfigsRequest request);
  ports::Task<std::vector<kafka::AlteredResource>> alter_configs(
      kafka::AlterConfigsRequest request);

  stream::ViewPtr view() const { return engine_.context().view(); }

  /// All nodes that take Kafka's connections.
  static std::vector<kafka::Broker> brokers(const stream::View& view);
  /// The node that answers for a stream; -1: nobody does.
  static kafka::Leader leader_of(const stream::View& view, const stream::StreamRow& row);
  /// Returns the leader for Metadata. A partition without an owner has a stand-in, because some
  /// librdkafka versions do not recover from -1. The ID is -1 only if the cluster has no broker.
  static kafka::Leader reported_leader(const stream::View& view, const stream::StreamRow& row);

  /// Reserves producer IDs unless some are left, so that producers can start in a command log
  /// outage.
  ports::Task<core::Result<void>> reserve_producer_ids();

  /// Fetches that wait are answered now, and new ones do not wait (S32).
  void end_waits();

 private:
  class Waiter;
  struct Located {
    stream::Partition partition;
    std::optional<kafka::Leader> leader;
  };

  core::WallMs wall_now() const { return engine_.context().ports.timers.wall_now(); }

  // Metadata.
  kafka::MetadataAnswer::Topic describe(const stream::View& view, const std::string& topic) const;
  ports::Task<kafka::MetadataAnswer::Topic> describe_or_create(std::string topic, bool may_create);
  kafka::MetadataAnswer head(const stream::View& view) const;
  std::optional<kafka::Leader> other_leader(const std::string& topic, std::int32_t index) const;
  /// Waits while this node is transferring the stream, for at most the transfer timeout. Until the
  /// stream has moved, a client that receives an error would retry on this node.
  ports::Task<void> await_transfer(core::StreamId id);

  ports::Task<void> create_one(kafka::CreateTopicsRequest::Topic topic, bool validate_only,
                               kafka::TopicOutcome& outcome);
  std::string obstacle(const std::string& topic, std::int32_t from, std::int32_t upto) const;
  ports::Task<void> make_partitions(std::string topic, std::int32_t from, std::int32_t upto,
                                    stream::TopicSettings settings, kafka::TopicOutcome& outcome);

  // Configurations, kafka_configs.cc. invalid: a value is wrong; conflict: this cluster cannot keep
  // any yet.
  core::Result<stream::TopicSettings> settings_in(const std::vector<kafka::Setting>& configs) const;
  core::Result<void> may_keep(const stream::TopicSettings& settings) const;
  std::vector<kafka::ConfigEntry> entries_of(const stream::TopicSettings* settings,
                                             bool with_synonyms) const;
  std::optional<ResourceError> check_broker(const std::string& name) const;
  std::optional<ResourceError> describe_resource(const stream::View& view,
                                                 kafka::DescribeConfigsAnswer::Resource& resource,
                                                 bool with_synonyms) const;
  ports::Task<std::optional<ResourceError>> alter_resource(
      kafka::AlterConfigsRequest::Resource resource, bool replaces, bool validate_only);
  ports::Task<core::Result<void>> alter_topic(kafka::AlterConfigsRequest::Resource resource,
                                              bool replaces, bool validate_only);

  // Producing.
  struct Producing;
  ports::Task<void> produce_one(ProducedBatch batch, std::size_t index,
                                std::shared_ptr<Producing> all);
  ports::Task<kafka::ProduceAnswer::Partition> append(ProducedBatch batch);

  // Fetching.
  ports::Task<std::size_t> fetch_all(const kafka::FetchRequest& request, kafka::FetchAnswer& answer,
                                     bool& must_answer);
  ports::Task<kafka::FetchAnswer::Partition> fetch_one(Engine::Confirmation confirmed,
                                                       std::string topic,
                                                       kafka::FetchRequest::Partition wanted,
                                                       std::size_t room, bool is_first,
                                                       bool is_committed);
  ports::Task<void> tell_aborted(OutcomeReader::Run run, kafka::FetchAnswer::Partition& told);
  void add_leaders(kafka::FetchAnswer& answer) const;
  void note_damage(const std::string& stream, std::int64_t offset, const core::Error& error);
  ports::Task<core::Result<kafka::ListOffsetsAnswer::Partition>> offset_at(
      Engine::Confirmation confirmed, std::string name, std::int64_t timestamp, bool is_committed);

  Engine& engine_;
  OutcomeReader outcomes_;
  TimeSearch times_;
  const KafkaOptions options_;
  BatchPreparer preparer_{engine_.context().ports.executor, options_.workers};
  ConfigRefusals config_refusals_{engine_.context()};
  std::uint64_t next_producer_ = 0;                        // Of a reserved run.
  std::uint64_t last_producer_ = 0;                        // Its end.
  std::set<std::pair<std::string, std::int64_t>> damage_;  // Places that the log has named.
  bool is_ending_ = false;
  ports::Signal ending_;
};

/// What a client is told of a failure that it may try again, or may not.
kafka::ErrorCode kafka_error(const core::Error& error);

/// The error for a failed change of the command log, such as the creation of a topic.
kafka::ErrorCode change_error(const core::Error& error);

/// The same of a configuration.
kafka::ErrorCode config_error(const core::Error& error);

}  // namespace drivers
