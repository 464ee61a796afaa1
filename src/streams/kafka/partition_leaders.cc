#include "streams/kafka/partition_leaders.h"

#include <utility>

#include "base/core/encoding/number.h"
#include "base/core/url.h"
#include "streams/kafka/leader_epochs.h"
#include "streams/model/leadership/leaders.h"
#include "streams/model/topic.h"

namespace drivers {

std::optional<kafka::Broker> broker_at(core::NodeId id, std::string_view address) {
  const core::AddressParts parts = core::split_address(address);
  const auto port = core::parse_number<std::int32_t>(parts.port.value_or(""));
  if (!port) return std::nullopt;
  return kafka::Broker{static_cast<std::int32_t>(raw(id)), std::string(parts.host), *port};
}

std::vector<kafka::Broker> kafka_brokers(const stream::View& view) {
  std::vector<kafka::Broker> found;
  for (const auto& [id, row] : view.nodes.rows) {
    if (row.fenced) continue;
    if (auto broker = broker_at(id, row.kafka)) found.push_back(std::move(*broker));
  }
  return found;
}

kafka::Leader serving_leader(const stream::View& view, const stream::StreamRow& row) {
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

kafka::Leader reported_leader(const stream::View& view, const stream::StreamRow& row) {
  const kafka::Leader owner = serving_leader(view, row);
  if (owner.id >= 0) return owner;
  const std::optional<core::NodeId> broker = stream::first_broker(view);
  if (!broker) return owner;
  if (!stream::opens_ahead(view)) return {static_cast<std::int32_t>(raw(*broker)), owner.epoch};
  const stream::StreamLeader stand_in = stream::leader_of(view, row);
  return {static_cast<std::int32_t>(raw(stand_in.node)),
          static_cast<std::int32_t>(raw(stand_in.epoch))};
}

std::optional<kafka::Leader> other_leader(const stream::View& view, core::NodeId self,
                                          const std::string& topic, std::int32_t index) {
  const stream::Partition partition = stream::partition_of(view, topic, index);
  if (partition.row == nullptr) return std::nullopt;
  const kafka::Leader leader = serving_leader(view, *partition.row);
  if (leader.id < 0 || leader.id == static_cast<std::int32_t>(raw(self))) return std::nullopt;
  return leader;
}

}  // namespace drivers
