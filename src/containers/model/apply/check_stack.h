#pragma once

#include <string>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

/// Whether a stack of that name and spec may be deployed now, or again. invalid: the line names the
/// service, the value and the rule; apply refuses it for the same reason.
core::Result<void> check(const State& state, const std::string& stack, const StackSpec& spec);

/// The part of check() that allows only one writer of a path on a replicated drive, unless all
/// writers set `shared_writers` (rules Q28 and Q44).
core::Result<void> check_writers(const State& state, const std::string& stack,
                                 const StackSpec& spec);

/// conflict: a one-off run writes to data of the service, or of any service if `service` is empty.
core::Result<void> check_start(const State& state, const std::string& stack,
                               const std::string& service);

}  // namespace container
