#pragma once

#include <string>

#include "containers/model/api/deploys.h"
#include "containers/service/api/api_call.h"

namespace drivers {

/// Asks the nodes about the stack's local images, and returns the `survival` of a response.
/// `settled` is a settled_state(). The services `unbuilt` are assumed to get a sent image.
ports::Task<api::Survival> forecast_survival(const ApiCall& call, container::StatePtr settled,
                                             std::string stack, container::Words unbuilt);

/// The same for the deployed stack. not_found: it does not exist.
ports::Task<core::Result<api::Survival>> deployed_survival(const ApiCall& call, std::string stack);

/// Applies the deploy to a copy of `view`, off the logic thread, and returns its settled_state().
/// Unless `is_forced`, it fails as check_replacements() does.
ports::Task<core::Result<container::StatePtr>> settle_deploy(const ApiCall& call,
                                                             container::StatePtr view,
                                                             const container::DeployStack& command,
                                                             bool is_forced);

inline ports::Task<core::Result<api::Survival>> show_stack_survival(ApiCall& call) {
  return deployed_survival(call, call.name);
}

}  // namespace drivers
