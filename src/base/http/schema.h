#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "base/core/result.h"

namespace http {

/// Translates a route's query parameters or headers to the JSON Schema of an object:
///
///     {name:T, limit?:T}    a required and an optional parameter
///     str  int  uint  bool  the basic types
///     1..100                an integer in this range
///     'all'                 this string
///     T|U                   either type
///
/// invalid: the text is malformed.
core::Result<nlohmann::ordered_json> parameter_schema(std::string_view text);

}  // namespace http
