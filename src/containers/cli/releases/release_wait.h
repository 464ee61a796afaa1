#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "containers/cli/await_instances.h"

namespace app {

/// The flags of the commands that change a stack and wait for the result.
std::vector<FlagSpec> release_flags();

/// Prints a response's `warnings`, which have their prefix, on stderr.
void print_release_warnings(const ApiJson& response);

/// Selects entries of `instances` and `leaving` by their ID.
using InstanceFilter = std::function<bool(const std::string& id)>;

/// Reduces a response of /v1/stacks/NAME to the selected instances and the updates of their
/// services. Updates that ended before the entry `index` of the command log are left out.
/// unavailable: the node has not applied that entry yet.
core::Result<ApiJson> select_changed(const ApiJson& stack, std::uint64_t index,
                                     const InstanceFilter& is_selected);

/// A wait for the selected instances of a stack, after the change with the entry `index`.
InstanceWait wait_for_change(const std::string& stack, std::uint64_t index,
                             const InstanceFilter& is_selected,
                             std::chrono::steady_clock::time_point deadline);

/// Selects the instances of STACK.SERVICE.
InstanceFilter instances_of_service(const std::string& service_id);

/// `--force` of a deploy or a rollback, and its field in the request.
FlagSpec force_flag();
core::Result<void> add_force(const Flags& flags, ApiJson& body);

/// Like AdminCall::show(), and then prints the line of the response's `survival` to stderr.
int show_with_survival(AdminCall& call, const ApiJson& response, const std::string& text);

}  // namespace app
