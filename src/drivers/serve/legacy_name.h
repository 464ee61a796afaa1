#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/http_message.h"
#include "drivers/serve/serve_thread.h"
#include "ports/task.h"

namespace drivers {

/// The response to a request for a reserved name.
core::HttpResponse answer_reserved();

/// Returns the refusal for a request that names a stream by a legacy name (durable/stored_name.h),
/// or none if such a stream exists.
ports::Task<std::optional<core::HttpResponse>> refuse_unless_stored(ServeThread& thread,
                                                                    std::string name,
                                                                    std::string_view target);

}  // namespace drivers
