#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"
#include "containers/adapters/docker/docker_call.h"

namespace adapters::docker {

/// Percent-encodes a path segment or a query value.
std::string encoded(std::string_view text);

/// The encoded `filters` value that selects objects by label. An empty `value` matches any.
std::string filters(const std::string& label, const std::string& value);

/// The error for a response that is not a success, with Docker's message.
core::Error error_of(const DockerAnswer& answer);

/// Whether an error message of the `docker` program means that an image does not exist.
bool reports_missing_image(std::string_view message);

}  // namespace adapters::docker
