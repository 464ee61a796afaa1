#pragma once

#include <vector>

#include "streams/engine/local_node.h"
#include "streams/kafka/kafka_options.h"
#include "streams/protocol/kafka/configs.h"

namespace drivers {

/// Returns this node's settings under the names of Kafka's broker configurations, sorted by name.
/// `topic_defaults` are the entries of a topic without a configuration, with their synonyms.
std::vector<kafka::ConfigEntry> broker_config_entries(
    const LocalNode& local, const KafkaOptions& options,
    const std::vector<kafka::ConfigEntry>& topic_defaults);

}  // namespace drivers
