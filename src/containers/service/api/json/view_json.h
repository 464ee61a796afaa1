#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "containers/service/api/moment.h"

namespace drivers {

// What a container node answers, as docs/reference/container-api.md lists it. Pure. Times are UTC
// as text, durations are texts such as 30s; what is not known is null.

using ApiJson = nlohmann::ordered_json;

ApiJson ready_json(const ApiMoment& moment);

ApiJson cluster_json(const container::State& state);

ApiJson nodes_json(const ApiMoment& moment);
/// None: there is no such node.
std::optional<ApiJson> node_json(const ApiMoment& moment, const std::string& name);

ApiJson stacks_json(const ApiMoment& moment);
std::optional<ApiJson> stack_json(const ApiMoment& moment, const std::string& name);

/// Of one stack, or of all if `stack` is empty; and the runs that are on their way out.
ApiJson instances_json(const ApiMoment& moment, const std::string& stack);
std::optional<ApiJson> instance_json(const ApiMoment& moment, const container::InstanceKey& key);

/// Oldest first: the `limit` that follow the entry `after`, and the rest of the last one's entry;
/// without `after` the newest.
ApiJson events_json(const ApiMoment& moment, std::optional<core::Index> after, std::size_t limit);
ApiJson failovers_json(const ApiMoment& moment);
ApiJson tokens_json(const ApiMoment& moment);

/// The configs or the secrets that the cluster keeps, without their texts.
ApiJson kept_files_json(const ApiMoment& moment, bool is_secret);
/// A config with its text. None: it is not there.
std::optional<ApiJson> kept_file_json(const ApiMoment& moment, const container::FileKey& file);

/// With the warnings of C16, as long as they hold.
ApiJson failover_settings_json(const container::State& state);
ApiJson volume_settings_json(const container::State& state);
/// Those of failover, and the others below `volumes`.
ApiJson settings_json(const container::State& state);

/// Null for the empty string.
ApiJson text_or_null(const std::string& text);

/// `2026-12-17T05:57:25.123Z`; null for 0.
ApiJson time_json(core::WallMs at_ms);

}  // namespace drivers
