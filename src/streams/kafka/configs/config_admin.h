#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/engine/engine.h"
#include "streams/kafka/configs/resource_error.h"
#include "streams/kafka/kafka_options.h"
#include "streams/kafka/topics/config_refusals.h"
#include "streams/model/topic_settings.h"
#include "streams/protocol/kafka/configs.h"
#include "streams/protocol/kafka/topics.h"

namespace drivers {

/// Describes and changes the configurations of topics, groups, brokers and broker loggers.
class ConfigAdmin {
 public:
  ConfigAdmin(Engine& engine, const KafkaOptions& options)
      : engine_(engine), options_(options), config_refusals_(engine) {}

  ports::Task<kafka::DescribeConfigsAnswer> describe_configs(kafka::DescribeConfigsRequest request);
  ports::Task<std::vector<kafka::AlteredResource>> alter_configs(
      kafka::AlterConfigsRequest request);

  /// Validates the configuration of a new topic, and logs a refusal. Fails with `invalid` for a
  /// wrong value, and with `conflict` if the cluster's format level is too low.
  core::Result<stream::TopicSettings> initial_settings(const std::string& topic,
                                                       const std::vector<kafka::Setting>& configs);
  /// Returns a topic's configuration including the defaults. `settings` is null if nothing is set.
  /// `inherited` is the default retention that the topic has received.
  std::vector<kafka::ConfigEntry> entries_of(const stream::TopicSettings* settings,
                                             const stream::Retention& inherited,
                                             bool with_synonyms) const;

 private:
  core::Result<void> may_keep(const stream::TopicSettings& settings) const;
  std::optional<ResourceError> check_broker(const std::string& name) const;
  std::optional<ResourceError> describe_resource(const stream::View& view,
                                                 kafka::DescribeConfigsAnswer::Resource& resource,
                                                 bool with_synonyms) const;
  ports::Task<std::optional<ResourceError>> alter_resource(
      kafka::AlterConfigsRequest::Resource resource, bool replaces, bool validate_only);
  ports::Task<core::Result<void>> alter_topic(kafka::AlterConfigsRequest::Resource resource,
                                              bool replaces, bool validate_only);

  Engine& engine_;
  const KafkaOptions& options_;
  ConfigRefusals config_refusals_;
};

}  // namespace drivers
