#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// The `network.*` settings in requests and responses. Pure.

api::NetworkSettings network_settings(const container::State& state);

/// The current settings with the changes of a request. Booleans and numbers may also be given as
/// strings. invalid: names the setting, its value and the allowed values.
core::Result<container::NetworkSettings> read_network_settings(
    const container::State& state, const api::NetworkSettingsChange& change);

/// The response to a change from `before` to the settings in `state`. Its `notes` describe when the
/// change takes effect.
api::NetworkSettings changed_network_settings(const container::State& state,
                                              const container::NetworkSettings& before);

/// One warning for each node with a route that overlaps the range of an enabled network.
std::vector<std::string> range_warnings(const container::State& state);

}  // namespace drivers
