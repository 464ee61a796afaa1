#pragma once

#include <optional>

#include "base/http/http_message.h"
#include "containers/service/api/api_path.h"

namespace drivers {

/// Returns the 404 or 405 response if ContainerApi has no change with this method and path, so that
/// the body of such a request is never parsed. Modules check their own routes.
std::optional<core::HttpResponse> refuse_unknown_change(core::HttpMethod method,
                                                        const ApiPath& path);

}  // namespace drivers
