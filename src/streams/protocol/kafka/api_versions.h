#pragma once

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"

namespace kafka {

/// Whether the request makes sense; nothing in it changes the answer.
core::Result<void> check_api_versions(std::string_view body, const RequestHeader& header);

/// All that is spoken here, for a client that asks in a version that is known.
void write_api_versions(Writer& out, std::int16_t version, std::span<const Api> apis);

/// The answer to a version that is not known, exactly as version 0 has it: every client reads it.
std::string unknown_api_version(std::int32_t correlation, std::span<const Api> apis);

}  // namespace kafka
