#pragma once

#include <string>
#include <string_view>

#include "base/http/http_message.h"

namespace adapters {

/// The answer of the server's own to a request that never reaches a handler; it ends the
/// connection. `headers`: lines that every answer of the listener carries.
core::HttpResponse make_refusal(std::string_view headers, unsigned status, std::string_view reason);

/// The bytes of an answer that ends its connection, for one that is never read from.
std::string text_of(const core::HttpResponse& response);

}  // namespace adapters
