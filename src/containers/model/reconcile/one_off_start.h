#pragma once

#include <optional>

#include "containers/model/reconcile/reconcile_plan.h"

namespace container {

// The rules that start the command of a one-off run at most once.

/// Whether the run may get a container: its command has certainly not run, and attempts are left.
bool may_get_one_off_container(const InstanceRow& row, const Tries::Row& tried);

/// The next action for a container that exists but has not started. At most one field is set.
struct OneOffStart {
  bool starts = false;
  bool removes = false;
  std::optional<Seen> report = {};
  std::optional<core::Time> wait_until = {};
};

/// The command log gets the container's ID before the start, so that no later process of this node
/// creates a second container.
OneOffStart plan_one_off_start(const ReconcileFacts& facts, const Found& found,
                               const InstanceRow& row, const Tries::Row& tried);

}  // namespace container
