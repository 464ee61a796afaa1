#pragma once

#include <initializer_list>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/log/verdict.h"
#include "containers/model/compose/limits.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// What the bodies of requests have in common.

/// The text at `name`; none if it is not given. invalid: it is no text.
core::Result<std::optional<std::string>> text_in(const ApiJson& asked, const std::string& name);

/// The boolean field `name`, or `fallback` if it is absent.
core::Result<bool> flag_in(const ApiJson& asked, const char* name, bool fallback);

bool is_text_list(const ApiJson& json);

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

/// invalid: something else than `names` is given. Nobody may believe that it had an effect.
core::Result<void> check_names(const ApiJson& asked, std::initializer_list<const char*> names);

/// A refusal of the log in words. `what` begins them.
core::Error refusal(cmdlog::Verdict verdict, const std::string& what);

}  // namespace drivers
