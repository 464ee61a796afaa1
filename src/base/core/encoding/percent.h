#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace core {

/// Percent-encodes (RFC 3986) every byte except letters, digits, `-._~` and those in `kept`.
std::string percent_encode(std::string_view text, std::string_view kept = {});

/// Decodes every `%XX`. Returns nothing if a `%` is not followed by two hexadecimal digits.
std::optional<std::string> percent_decode(std::string_view text);

}  // namespace core
