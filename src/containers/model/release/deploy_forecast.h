#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

enum class ServiceAction : std::uint8_t {
  unchanged,
  created,
  removed,
  scaled,     // No existing instance restarts.
  updated,    // Settings change, and no instance restarts.
  restarted,  // At least one instance gets a new container.
};

const char* name_of(ServiceAction action);

struct ServiceForecast {
  std::string service;
  ServiceAction action = ServiceAction::unchanged;
  std::size_t instances_before = 0;
  std::size_t instances_after = 0;
  Words settings = {};                     // changed_settings().
  std::vector<InstanceKey> restarts = {};  // Includes `retries`.
  std::vector<InstanceKey> retries = {};   // They restart only because they have failed.
  bool is_start_first = false;
  std::string stop_first_reason = {};  // Set if start-first was requested and is not possible.
  std::uint32_t at_once = 1;           // 0: all.
};

/// Whether the instance has completed although its service is meant to keep running: the service
/// publishes ports or has a health check, is not stopped, and is not a job that others wait for.
bool is_exited_server(const State& state, const InstanceKey& key, const InstanceRow& row);

/// Whether a deploy starts the instance again even if its service is unchanged.
bool is_retried_by_deploy(const State& state, const InstanceKey& key, const InstanceRow& row);

/// Applies the command to a copy of the state and reports the effect on each service, ordered by
/// name. Fails if the command would be refused.
core::Result<std::vector<ServiceForecast>> forecast_deploy(const State& state,
                                                           const DeployStack& command,
                                                           const SecretBox& secrets);

}  // namespace container
