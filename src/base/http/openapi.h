#pragma once

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "base/core/result.h"
#include "base/http/route_table.h"

namespace http {

/// Builds the OpenAPI 3.1 document of the documented rows. The first table provides the title. Each
/// operation has `x-grant`, and `x-max-body-bytes` if the route has a body limit of its own.
/// invalid: a row has a malformed schema, or repeats the method and pattern of another row.
core::Result<nlohmann::ordered_json> openapi_document(const std::vector<const RouteTable*>& tables);

}  // namespace http
