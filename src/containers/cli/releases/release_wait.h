#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "containers/cli/await_instances.h"
#include "containers/model/api/deploys.h"

namespace app {

/// The flags of the commands that change a stack and wait for the result.
std::vector<FlagSpec> release_flags();

/// Prints a response's `warnings`, which have their prefix, on stderr.
void print_release_warnings(const api::Strings& warnings);

/// A wait for a stack, or for the service STACK.SERVICE, after the change with the entry `index`.
InstanceWait wait_for_change(const std::string& name, std::uint64_t index,
                             std::chrono::steady_clock::time_point deadline);

/// Selects the instances of STACK.SERVICE.
InstanceFilter instances_of_service(const std::string& service_id);

/// `--force` of a deploy or a rollback.
FlagSpec force_flag();

/// Like AdminCall::show(), and then prints the line of `survival` to stderr.
int show_with_survival(AdminCall& call, const ApiJson& response,
                       const std::optional<api::Survival>& survival, const std::string& text);

}  // namespace app
