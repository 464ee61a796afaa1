#pragma once

#include <string_view>

#include "base/core/result.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

// Passwords are in environments more often than in secrets: they come from .env, an env_file or a
// variable. So the log has a service's environment only sealed, as a whole.

/// Seals those of all services. `before`: what the stack is now, or null.
void seal_environments(const SecretBox& secrets, const StackRow* before, DeployStack& command);

/// What containers of the service get. corrupt: this node cannot open it.
core::Result<Texts> environment_of(const SecretBox& secrets, std::string_view stack,
                                   const ServiceSpec& service);

}  // namespace container
