#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "streams/model/state/view.h"
#include "streams/protocol/kafka/produce.h"

namespace drivers {

/// Parses HOST:PORT, where the host may be in brackets.
std::optional<kafka::Broker> broker_at(core::NodeId id, std::string_view address);

/// Returns the live nodes that have a Kafka listener.
std::vector<kafka::Broker> kafka_brokers(const stream::View& view);

/// Returns the node that serves a stream. The ID is -1 if no node does.
kafka::Leader serving_leader(const stream::View& view, const stream::StreamRow& row);

/// Returns the leader for Metadata. A partition without an owner has a stand-in, because some
/// librdkafka versions do not recover from -1. The ID is -1 only if the cluster has no broker.
kafka::Leader reported_leader(const stream::View& view, const stream::StreamRow& row);

/// Returns the leader to redirect a client to; empty if the leader is `self` or there is none.
std::optional<kafka::Leader> other_leader(const stream::View& view, core::NodeId self,
                                          const std::string& topic, std::int32_t index);

}  // namespace drivers
