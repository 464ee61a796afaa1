#pragma once

#include <string_view>

namespace adapters {

/// Returns whether `host` is `localhost` or a loopback address. An IPv6 address has no brackets.
bool is_loopback_host(std::string_view host);

}  // namespace adapters
