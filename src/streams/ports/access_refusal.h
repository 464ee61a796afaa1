#pragma once

#include "base/core/result.h"

// A node retries a refused key like any outage, so both have the code `unavailable`. A command that
// gives up data must distinguish them: a store that refuses access still has its content.

namespace ports {

/// Marks an error as caused by missing or refused credentials, permissions or client settings.
inline core::Error as_access_refusal(core::Error error) {
  error.cause = core::Cause::access_refused;
  return error;
}

inline bool is_access_refusal(const core::Error& error) {
  return error.cause == core::Cause::access_refused;
}

inline constexpr const char* kAccessRefusalRemedy =
    "A store that refuses access is not gone. Run the command as the node's user and with its "
    "AWS_* and PG* variables, or correct the permissions";

}  // namespace ports
