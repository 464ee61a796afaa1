#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace kafka {

/// What a client says first to a server that asks who it is (SASL's PLAIN): two requests, each with
/// its length in front, the second after the answer to the first.
std::vector<std::string> greeting_of(std::string_view user, std::string_view password);

/// The same two requests for SASL/OAUTHBEARER.
std::vector<std::string> bearer_greeting(std::string_view token);

/// Reads the response to one of those requests. conflict: the server refused the client. Set
/// `is_bearer` after bearer_greeting(), so that the error has the server's reason.
core::Result<void> hear_greeting(std::string_view answer, bool is_bearer);

}  // namespace kafka
