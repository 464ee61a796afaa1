#pragma once

#include <cstdint>
#include <vector>

#include "base/http/route_table.h"

namespace drivers {

/// All routes of a container node's API.
const http::RouteTable& container_routes();

/// The grant that the request's row requires; empty for a public route.
std::vector<permit::Need> api_needs(const core::HttpRequest& request);

/// The largest body that is read for a row, or for none: kMaxApiBodyBytes, unless it allows more.
std::uint64_t route_body_limit(const http::RouteSpec* route);

/// route_body_limit() for the listener, which needs it before the request is routed.
std::uint64_t api_body_limit(const core::HttpRequest& request);

}  // namespace drivers
