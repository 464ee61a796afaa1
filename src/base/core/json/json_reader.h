#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/core/result.h"

namespace core {

/// Copying, comparing and printing a JSON value recurse, so unlimited nesting overflows the stack.
/// This is twice the depth that a compose file may have.
constexpr std::size_t kMaxJsonDepth = 128;

/// Far above the largest documents: the lists of instances and containers of a large cluster.
constexpr std::size_t kMaxJsonBytes = std::size_t{256} << 20;

/// Parses untrusted text in O(n log n). `Json` is nlohmann::json or nlohmann::ordered_json. A
/// repeated key keeps its first position and its last value.
///
/// invalid: the text is malformed, too long or nested too deeply. The message quotes none of the
/// text, which may contain secrets.
template <class Json>
Result<Json> read_json(std::string_view text, std::size_t max_bytes = kMaxJsonBytes);

/// Like read_json, but returns null on an error. For callers that check the value's type anyway.
template <class Json>
Json json_or_null(std::string_view text, std::size_t max_bytes = kMaxJsonBytes) {
  Result<Json> json = read_json<Json>(text, max_bytes);
  return json ? std::move(*json) : Json();
}

/// Parses a request's body, which must be an object. invalid: with a message for the client.
Result<nlohmann::ordered_json> read_json_body(std::string_view body,
                                              std::size_t max_bytes = kMaxJsonBytes);

}  // namespace core
