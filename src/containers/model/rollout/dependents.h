#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "containers/model/state/state.h"

namespace container {

// The effects of `depends_on` on the update of a dependent service.

/// The services that `service` depends on, directly or through others.
std::set<std::string> dependencies_of(const StackSpec& stack, const std::string& service);

/// Whether the change from `before` to `after` replaces a dependency with `restart: true`.
bool restarts_with_dependency(const StackSpec& before, const StackSpec& after,
                              const std::string& service);

/// Whether the service's containers from `before` may keep running until its dependencies in
/// `after` are met. They must not hold a port, a name, a network or data that the update needs.
bool may_outlast_dependencies(const State& state, const std::string& stack, const StackSpec& before,
                              const StackSpec& after, const std::string& service);

/// Why an outdated run is not replaced yet, such as "waiting for shop.db.1 to be healthy"; empty if
/// no dependency holds it up.
std::string find_update_hold(const State& state, const InstanceKey& key, const InstanceRow& row);

/// The failure of a direct or indirect dependency that the instance waits for, such as "depends on
/// shop.migrate.1, which exited with code 1". Runs up to the epoch `since` do not count, because a
/// deploy retries them just after its update has begun.
std::string find_dependency_failure(const State& state, const InstanceKey& key,
                                    std::uint64_t since);

}  // namespace container
