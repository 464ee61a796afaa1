#pragma once

#include <string>

#include "streams/engine/engine.h"
#include "streams/kafka/kafka_options.h"
#include "streams/kafka/topics/topic_admin.h"
#include "streams/protocol/kafka/cluster.h"
#include "streams/protocol/kafka/log_dirs.h"
#include "streams/protocol/kafka/metadata.h"

namespace drivers {

/// Describes the brokers, the topics and their leaders.
class MetadataService {
 public:
  MetadataService(Engine& engine, TopicAdmin& topics, const KafkaOptions& options)
      : engine_(engine), topics_(topics), options_(options) {}

  /// Creates missing topics if both the request and the node's options allow it.
  ports::Task<kafka::MetadataAnswer> metadata(kafka::MetadataRequest request);
  ports::Task<kafka::MetadataAnswer> describe_cluster(kafka::DescribeClusterRequest request);
  /// Reports the stored size of each partition that this node leads.
  ports::Task<kafka::LogDirs> log_dirs(kafka::LogDirsRequest request);

 private:
  kafka::MetadataAnswer::Topic describe(const stream::View& view, const std::string& topic) const;
  ports::Task<kafka::MetadataAnswer::Topic> describe_or_create(std::string topic, bool may_create);
  kafka::MetadataAnswer head(const stream::View& view) const;

  Engine& engine_;
  TopicAdmin& topics_;
  const KafkaOptions& options_;
};

}  // namespace drivers
