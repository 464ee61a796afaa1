#include "containers/service/api/redeploy.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "containers/model/compose/compose.h"
#include "containers/model/secret/environment.h"
#include "containers/model/spec/memory_reservation.h"
#include "containers/model/spec/parts.h"

namespace drivers {
namespace {

using container::HealthCheck;
using container::ServiceSpec;
using container::StackRow;
using container::StackSpec;
using container::compose::kProjectVariable;

/// The stored service as the parser returns one: with a plain environment and no image digest.
std::optional<ServiceSpec> stored_service(const std::string& stack, const StackRow& before,
                                          const container::SecretBox& secrets,
                                          const std::string& name) {
  const auto found = before.spec.services.find(name);
  if (found == before.spec.services.end()) return std::nullopt;
  auto environment = environment_of(secrets, stack, found->second);
  if (!environment) return std::nullopt;
  ServiceSpec service = found->second;
  service.environment = std::move(*environment);
  service.sealed_environment.clear();
  service.digest.clear();
  service.image_revision = 0;
  return service;
}

HealthCheck with_old_defaults(HealthCheck health) {
  if (health.test.empty()) return health;
  if (health.interval_ms == 0) health.interval_ms = 30'000;
  if (health.timeout_ms == 0) health.timeout_ms = 30'000;
  if (health.retries == 0) health.retries = 3;
  return health;
}

bool mentions_project_name(const std::string& text) {
  return text.find(kProjectVariable) != std::string::npos;
}

/// The first port that the service publishes before and after, but in another mode; null: none.
const container::PublishedPort* find_changed_mode(const ServiceSpec& before,
                                                  const ServiceSpec& after) {
  for (const container::PublishedPort& port : after.ports) {
    for (container::PublishedPort old : before.ports) {
      if (std::exchange(old.mode, port.mode) != port.mode && old == port) return &port;
    }
  }
  return nullptr;
}

}  // namespace

bool was_deployed_without_project_name(const std::string& stack, const StackRow& before,
                                       const container::SecretBox& secrets) {
  const container::Texts& variables = before.inputs ? before.inputs->variables : before.variables;
  if (variables.contains(kProjectVariable)) return false;
  if (mentions_project_name(before.source)) return true;
  if (!before.inputs) return false;
  return std::ranges::any_of(before.inputs->files, [&](const auto& entry) {
    const auto& [path, file] = entry;
    // Files with variables (env_file) are always sealed, and inline if they mention this one.
    if (!file.is_sealed || !file.stored.empty()) return false;
    const auto text = secrets.open(container::place_of_file(stack, path), file.content);
    return !text || mentions_project_name(*text);
  });
}

void keep_health_defaults(const std::string& stack, const StackRow& before,
                          const container::SecretBox& secrets,
                          const std::function<StackSpec()>& parse_before, StackSpec& spec) {
  std::optional<StackSpec> written;
  for (auto& [name, service] : spec.services) {
    if (!service.health) continue;
    ServiceSpec kept = service;
    kept.health = with_old_defaults(*service.health);
    if (kept.health == service.health) continue;
    const auto stored = stored_service(stack, before, secrets, name);
    if (!stored || !makes_same_containers(*stored, kept)) continue;
    if (!written) written = parse_before();
    const auto found = written->services.find(name);
    const bool is_edited =
        found != written->services.end() && found->second.health != service.health;
    if (!is_edited) service.health = kept.health;
  }
}

std::vector<std::string> deferred_change_warnings(const container::State& state,
                                                  const std::string& stack,
                                                  const container::SecretBox& secrets,
                                                  const StackSpec& spec) {
  const StackRow& before = state.stacks.at(stack);
  std::vector<std::string> warnings;
  const auto warn = [&](const std::string& service, const std::string& change) {
    warnings.push_back(fmt::format(
        "warning: services.{}: {} applies only to containers that are created from now on; to "
        "replace the running ones, also change a label of the service",
        service, change));
  };
  for (const auto& [name, service] : spec.services) {
    const auto stored = stored_service(stack, before, secrets, name);
    if (!stored || !makes_same_containers(*stored, service)) continue;
    if (is_on_cluster_network(before.spec, *stored) != is_on_cluster_network(spec, service))
      continue;
    if (docker_memory_reservation(*stored) != docker_memory_reservation(service)) {
      warn(name, "the changed memory reservation");
    }
    if (state.cluster.supports(container::feature::kVolumeRows)) continue;
    for (const container::Mount& mount : service.mounts) {
      if (mount.kind != container::MountKind::volume) continue;
      const std::string volume = volume_name(spec, stack, mount.source);
      if (volume == volume_name(before.spec, stack, mount.source)) continue;
      warn(name, fmt::format("the new name {} of volume {}", volume, mount.source));
    }
  }
  return warnings;
}

bool has_cluster_service(const StackSpec& spec) {
  return std::ranges::any_of(
      spec.services, [&](const auto& one) { return is_on_cluster_network(spec, one.second); });
}

std::vector<std::string> network_move_warnings(const std::string& stack, const StackSpec& before,
                                               const StackSpec& spec) {
  if (const bool is_on = has_cluster_service(spec); is_on != has_cluster_service(before)) {
    return {fmt::format(
        "warning: stack {} {} the cluster network, so all containers on its networks are replaced; "
        "old and new containers cannot reach each other during the update",
        stack, is_on ? "moves to" : "leaves")};
  }
  std::vector<std::string> warnings;
  for (const auto& [key, network] : spec.networks) {
    const auto old = before.networks.find(key);
    if (old == before.networks.end() || old->second.is_cluster == network.is_cluster) continue;
    warnings.push_back(fmt::format(
        "warning: network {} is {} a cluster network, so the stack's containers on it are replaced",
        network_name(spec, stack, key), network.is_cluster ? "now" : "no longer"));
  }
  for (const auto& [name, service] : spec.services) {
    const auto old = before.services.find(name);
    if (old == before.services.end()) continue;
    const container::PublishedPort* port = find_changed_mode(old->second, service);
    if (port == nullptr) continue;
    warnings.push_back(
        fmt::format("warning: port {} of service {} changes to {} mode, so the service's "
                    "containers are replaced",
                    host_port_text(*port), name,
                    port->mode == container::PortMode::ingress ? "ingress" : "host"));
  }
  return warnings;
}

}  // namespace drivers
