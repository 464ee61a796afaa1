#pragma once

#include <string_view>
#include <vector>

#include "base/http/http_message.h"
#include "base/permit/grant.h"
#include "streams/protocol/http/target.h"

namespace drivers {

// What a request asks for: all of it is needed. Nothing: anybody may.

/// To streams below `roots`.
std::vector<permit::Need> stream_needs(const core::HttpRequest& request,
                                       const durable::StreamRoots& roots);

/// Where the admin listener has its tokens.
inline constexpr std::string_view kAdminTokens = "/admin/tokens";

/// To the admin listener, which has the streams too: named as at their own, whose `roots` these
/// are.
std::vector<permit::Need> admin_needs(const core::HttpRequest& request,
                                      const durable::StreamRoots& roots);

}  // namespace drivers
