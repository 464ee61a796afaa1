#pragma once

#include <optional>
#include <string_view>

// These functions split any text, and neither decode nor validate the parts: each caller has its
// own rules and messages. The results refer to the text.

namespace core {

/// `HOST[:PORT]` or `[IPV6][:PORT]`.
struct AddressParts {
  std::string_view host;  // Without brackets, unless the closing one is missing.
  std::optional<std::string_view> port;
  bool operator==(const AddressParts&) const = default;
};

AddressParts split_address(std::string_view text);

/// `[SCHEME://][USER@]ADDRESS[/PATH]`.
struct UrlParts {
  std::string_view scheme;
  std::optional<std::string_view> user;  // With the password, if any.
  std::string_view address;
  std::string_view path;  // From the first slash to the end of the text.
  bool operator==(const UrlParts&) const = default;
};

UrlParts split_url(std::string_view text);

}  // namespace core
