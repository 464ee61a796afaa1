#pragma once

#include <map>
#include <string>
#include <vector>

#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"
#include "containers/model/state/node_facts.h"
#include "containers/model/state/state.h"

namespace container {

struct UnmetDependency {
  InstanceKey instance;
  AwaitUntil until = AwaitUntil::started;
  const InstanceRow* row = nullptr;  // Null: the service has no instances.
};

/// The instances whose `depends_on` condition keeps a new container of `instance` from starting.
std::vector<UnmetDependency> unmet_dependencies(const State& state, const InstanceKey& instance);

/// The first of those, such as "waiting for shop.db.1 to be healthy"; empty: there is none.
std::string find_awaited_dependency(const State& state, const InstanceKey& instance);

/// A failure that a retry or two have not ended, such as "exited with code 1"; empty: none.
std::string lasting_failure(const Seen& seen);

/// Why a run cannot begin on a node at this moment, in a sentence; empty: it can.
///
/// `waits_for_others`: depends_on counts, judged from the cluster's state wherever the other
/// instance runs (rule Q14). Only for the first start of a run, as in compose.
std::string find_obstacle(const State& state, const Run& run,
                          const std::map<std::string, Drive>& drives, bool has_guard,
                          bool waits_for_others);

}  // namespace container
