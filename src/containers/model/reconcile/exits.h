#pragma once

#include <string>

#include "containers/model/reconcile/reconcile_plan.h"

namespace container {

// The decisions about a container that has exited: how it is reported, and whether it runs again.

/// Whether the instance's container stays stopped after `docker stop`.
bool keeps_manual_stops(const State& state, const InstanceKey& instance);

/// Whether a user has stopped the container, and may start it again.
bool awaits_user(const State& state, const Found& found);

/// The report of such a container.
Seen stopped_by_user(const Run& run, const std::string& container);

/// The report of a container that exited by itself. Its state is `waiting` if the service's restart
/// policy starts the run again.
Seen describe_exit(const ServiceSpec& service, const InstanceRow& row, const Found& found,
                   const Tries::Row& tried);

/// Fills in the crashes of the report `seen`, which follows the report `before`.
void add_crashes(const Seen& before, const Tries::Row& tried, Seen& seen);

/// Whether the run's container starts again with its files and its host name, as under compose.
bool may_rerun(const ReconcileFacts& facts, const Run& run);

/// Whether may_rerun() can have been true for an exited container of the instance.
bool may_have_rerun(const State& state, const InstanceKey& instance);

}  // namespace container
