#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/core/json/message_codec.h"
#include "base/drivers/problem_report.h"
#include "containers/model/api/cluster.h"
#include "containers/model/api/settings.h"
#include "containers/service/api/moment.h"

namespace drivers {

// What a container node answers, as docs/reference/container-api.md lists it. Pure. Times are UTC
// as text, durations are texts such as 30s; what is not known is null.

using ApiJson = nlohmann::ordered_json;

api::Readiness readiness_of(const ApiMoment& moment);

api::Cluster describe_cluster(const container::State& state);

api::NodeList list_nodes(const ApiMoment& moment);
/// Includes the host's details and the instances. The node must be a member.
api::Node describe_node(const ApiMoment& moment, core::NodeId id);

/// Oldest first: the `limit` that follow the entry `after`, and the rest of the last one's entry;
/// without `after` the newest.
api::EventList select_events(const ApiMoment& moment, std::optional<core::Index> after,
                             std::size_t limit);
api::FailoverList list_failovers(const container::State& state);
api::JoinTokenList list_join_tokens(const ApiMoment& moment);

api::Settings failover_settings(const container::State& state);
api::VolumeSettings volume_settings(const container::State& state);
api::Settings all_settings(const container::State& state);

/// Null for the empty string.
core::Nullable<std::string> unless_empty(std::string text);

inline core::Nullable<std::uint64_t> unless_zero(std::uint64_t number) {
  return number == 0 ? std::nullopt : std::optional(number);
}

}  // namespace drivers
