#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// The `network.*` settings in requests and responses. Pure.

/// `GET /v1/settings/network`.
ApiJson network_settings_json(const container::State& state);

/// The current settings with the changes of a request. Booleans and numbers may also be given as
/// strings. invalid: names the setting, its value and the allowed values.
core::Result<container::NetworkSettings> read_network_settings(const container::State& state,
                                                               const ApiJson& request);

/// The response to a change from `before` to the settings in `state`. Its `notes` describe when the
/// change takes effect.
ApiJson changed_network_settings_json(const container::State& state,
                                      const container::NetworkSettings& before);

/// One warning for each node with a route that overlaps the range of an enabled network.
std::vector<std::string> range_warnings(const container::State& state);

}  // namespace drivers
