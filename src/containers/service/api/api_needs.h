#pragma once

#include <string_view>
#include <vector>

#include "base/http/http_message.h"
#include "base/permit/grant.h"

namespace drivers {

/// Where the API has the tokens that say who may do what. Those at /v1/tokens let nodes join.
inline constexpr std::string_view kAccessPath = "/v1/access";

/// What a request to a container node's API asks for (docs/reference/container-api.md).
/// Nothing: anybody may.
std::vector<permit::Need> api_needs(const core::HttpRequest& request);

}  // namespace drivers
