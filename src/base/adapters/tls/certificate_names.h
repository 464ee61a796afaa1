#pragma once

#include <string>
#include <string_view>

namespace adapters {

/// Whether the first certificate in `pem` is valid for an IP address or a DNS name. False if it is
/// malformed.
bool certificate_has_name(std::string_view pem, const std::string& name);

}  // namespace adapters
