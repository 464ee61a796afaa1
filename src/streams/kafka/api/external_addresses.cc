#include "streams/kafka/api/external_addresses.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "streams/kafka/partition_leaders.h"

namespace drivers {
namespace {

std::optional<kafka::Broker> external_broker(const stream::View& view, std::int32_t broker) {
  const auto id = static_cast<core::NodeId>(broker);
  const cluster::NodeRow* row = view.nodes.find(id);
  return row == nullptr ? std::nullopt : broker_at(id, row->kafka_external);
}

void replace_brokers(const stream::View& view, std::vector<kafka::Broker>& brokers) {
  for (const kafka::Broker& broker : std::exchange(brokers, {})) {
    if (auto external = external_broker(view, broker.id)) brokers.push_back(std::move(*external));
  }
}

}  // namespace

void set_external_addresses(const stream::View& view, kafka::MetadataAnswer& response) {
  replace_brokers(view, response.brokers);
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      if (std::ranges::count(response.brokers, partition.leader, &kafka::Broker::id) > 0) continue;
      partition.leader = -1;
      partition.error = kafka::ErrorCode::leader_not_available;
    }
  }
}

void set_external_addresses(const stream::View& view, kafka::ProduceAnswer& response) {
  replace_brokers(view, response.leaders);
}

void set_external_addresses(const stream::View& view, kafka::FetchAnswer& response) {
  replace_brokers(view, response.leaders);
}

void set_external_addresses(const stream::View& view, kafka::Quorum& response) {
  replace_brokers(view, response.nodes);
}

void set_external_addresses(const stream::View& view, std::vector<kafka::Coordinator>& response) {
  for (kafka::Coordinator& one : response) {
    if (one.error != kafka::ErrorCode::none) continue;
    if (auto external = external_broker(view, one.node.id)) {
      one.node = std::move(*external);
    } else {
      one = {one.key, kafka::ErrorCode::coordinator_not_available,
             "the coordinator has no external listener; set --kafka-external-listen on all nodes"};
    }
  }
}

}  // namespace drivers
