#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string_view>

#include "base/core/result.h"
#include "base/http/route_table.h"

namespace http {

/// Translates the compact notation of route tables to JSON Schema:
///
///     str  int  uint  num  bool  null  any    the basic types
///     1..100                                  an integer in this range
///     'active'                                this string
///     [T]                                     an array
///     {name:T, reason?:T}                     an object with a required and an optional field
///     {*:T}                                   an object with arbitrary keys
///     T|U                                     either type
///     Node                                    an entry of `named`
///
/// An object may have further fields, because later releases add some.
/// invalid: the text is malformed, or uses an unknown name.
core::Result<nlohmann::ordered_json> json_schema(std::string_view text,
                                                 std::span<const NamedSchema> named);

}  // namespace http
