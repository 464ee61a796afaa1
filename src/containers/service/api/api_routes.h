#pragma once

#include <cstdint>
#include <vector>

#include "base/http/route_table.h"

namespace drivers {

/// All routes of a container node's API.
const http::RouteTable& container_routes();

/// The grant that the request's row requires; empty for a public route.
std::vector<permit::Need> api_needs(const core::HttpRequest& request);

/// The largest body that is read for the request: kMaxApiBodyBytes, unless its row allows more.
std::uint64_t api_body_limit(const core::HttpRequest& request);

}  // namespace drivers
