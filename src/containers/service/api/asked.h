#pragma once

#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/log/verdict.h"
#include "containers/model/compose/limits.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// What the bodies of requests have in common.

/// A compose file, 1 MiB of single files and 4 MiB of binds, with a third added by base64.
inline constexpr std::size_t kMaxApiBodyBytes = 10 << 20;
/// A deploy can also have read-only directories.
inline constexpr std::size_t kMaxDeployBodyBytes =
    kMaxApiBodyBytes + container::compose::kMaxReadOnlyUploadBytes / 3 * 4;

/// A request's JSON object; an empty body counts as `{}`. invalid: it is something else.
core::Result<ApiJson> body_object(const std::string& body,
                                  std::size_t max_bytes = kMaxApiBodyBytes);

/// A number in a query; none if it is absent. invalid: it is not a number from 0 to `most`.
core::Result<std::optional<std::uint64_t>> number_in(const std::string& query, const char* name,
                                                     std::uint64_t most);

/// A refusal of the log in words. `what` begins them.
core::Error refusal(cmdlog::Verdict verdict, const std::string& what);

}  // namespace drivers
