#pragma once

#include <optional>
#include <string>

#include "base/core/result.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// The stack's current version, in the form that its history uses.
StackVersion current_version(const StackRow& row);

/// The stack, unless it does not exist (not_found) or belongs to a one-off run (invalid).
core::Result<const StackRow*> find_changeable_stack(const State& state, const std::string& stack);

/// The command that returns a stack to `version`, without its timestamp. The default is the newest
/// earlier version that differs from the current one and was not rolled back automatically.
core::Result<DeployStack> plan_rollback(const State& state, const std::string& stack,
                                        std::optional<core::Index> version);

/// Names the services that do not run after `rollback`, and the settings that it does not restore.
Words rollback_warnings(const StackRow& row, const DeployStack& rollback);

/// The newest version that a deploy or an operator's rollback created; 0: the history has none.
std::uint64_t requested_version(const StackRow& row);

/// The services that were rolled back automatically while the stack's compose file, or one of its
/// variables, still has the definition that failed.
Words services_behind_their_file(const StackRow& row);

}  // namespace container
