#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/http/http_message.h"
#include "base/ports/task.h"
#include "streams/http/serve_thread.h"

namespace drivers {

/// The response to a request for a reserved name.
core::HttpResponse answer_reserved();

/// Returns the refusal for a request that names a stream by a legacy name
/// (streams/protocol/http/stored_name.h), or none if such a stream exists.
ports::Task<std::optional<core::HttpResponse>> refuse_unless_stored(ServeThread& thread,
                                                                    std::string name,
                                                                    std::string_view target);

}  // namespace drivers
