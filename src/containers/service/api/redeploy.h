#pragma once

#include <functional>
#include <string>
#include <vector>

#include "containers/model/secret/secret_box.h"
#include "containers/model/state/state.h"

namespace drivers {

// Deploying over an existing stack. An unchanged file must restart nothing, even if the release
// that deployed it before read it differently. All of this is decided before the command is
// proposed, so nodes of every release apply the command alike.

/// Whether the stack was deployed with COMPOSE_PROJECT_NAME unset although its files refer to it.
/// Setting it now could rename volumes and paths, so it stays unset.
bool was_deployed_without_project_name(const std::string& stack, const container::StackRow& before,
                                       const container::SecretBox& secrets);

/// Earlier releases stored 30s, 30s and 3 for the interval, timeout and retries that a health check
/// left out. Copies those values into `spec` for each service that would otherwise be restarted
/// only because of them. `spec` is not sealed yet. `parse_before` parses the stored compose file,
/// which tells those values from values that the user has just removed from the file.
void keep_health_defaults(const std::string& stack, const container::StackRow& before,
                          const container::SecretBox& secrets,
                          const std::function<container::StackSpec()>& parse_before,
                          container::StackSpec& spec);

/// Returns a warning for each change that does not replace containers and therefore reaches only
/// the next container of an instance. `spec` is not sealed yet.
std::vector<std::string> deferred_change_warnings(const container::State& state,
                                                  const std::string& stack,
                                                  const container::SecretBox& secrets,
                                                  const container::StackSpec& spec);

/// Whether a service of the stack is on the cluster network.
bool has_cluster_service(const container::StackSpec& spec);

/// Returns a warning for each change of networks or port modes that replaces containers. Such a
/// change can come from the cluster's settings, with an unchanged file.
std::vector<std::string> network_move_warnings(const std::string& stack,
                                               const container::StackSpec& before,
                                               const container::StackSpec& spec);

}  // namespace drivers
