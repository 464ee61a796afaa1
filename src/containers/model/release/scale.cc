#include "containers/model/release/scale.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "containers/model/apply/check_stack.h"
#include "containers/model/compose/keys/no_effect.h"
#include "containers/model/release/versions.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_groups.h"

namespace container {
namespace {

/// A container joins the network namespace of one other container, on the same node.
std::string shared_namespace_obstacle(const StackSpec& stack, const std::string& name) {
  for (const auto& [joiner, service] : stack.services) {
    const auto owner = stack.services.find(network_owner(service));
    if (owner == stack.services.end() || (joiner != name && owner->first != name)) continue;
    if (stack.services.at(name).replicas > 1) {
      return fmt::format(
          "service {} has `network_mode: service:{}`, which allows only one replica "
          "of each; connect them with a network instead",
          joiner, owner->first);
    }
    if (service.replicas > 0 && owner->second.replicas == 0) {
      return fmt::format(
          "service {0} has `network_mode: service:{1}` and cannot run without {1}; "
          "scale {0} down first and up last, in a separate command",
          joiner, owner->first);
    }
  }
  return "";
}

/// The compose parser's rules about replicas; empty if the service meets them.
std::string scale_obstacle(const StackSpec& stack, const std::string& name) {
  const ServiceSpec& service = stack.services.at(name);
  if (service.is_global) {
    return "a global service runs one instance on every node; change `deploy.mode` in the compose "
           "file";
  }
  if (service.replicas > 1 && !service.container_name.empty()) {
    return "replicas cannot share one container name; remove `container_name` from the compose "
           "file";
  }
  for (const Mount& mount : service.mounts) {
    const bool writes = mount.kind == MountKind::drive && !mount.read_only;
    if (!writes || service.replicas <= 1 || service.may_share_writers) continue;
    return fmt::format(
        "several instances would write to {}:{}; mount it read-only, or allow this "
        "with `x-clouduler: {{shared_writers: true}}`. {}",
        mount.source, mount.path, kSharedWritersRisk);
  }
  return shared_namespace_obstacle(stack, name);
}

Words scale_warnings(const StackSpec& stack, const ServiceSpec& service, const Group& group) {
  Words warnings;
  if (service.replicas <= 1) return warnings;
  for (const PublishedPort& port : service.ports) {
    if (port.host_port == 0 || port.mode == PortMode::ingress) continue;
    warnings.push_back("warning: " + compose::host_port_warning(service.replicas, port.host_port));
    break;
  }
  if (is_tied(service)) {
    warnings.emplace_back(
        "warning: the service has local volumes; replicas on one node share a named volume, and "
        "replicas on other nodes do not see its data");
  }
  const bool has_neighbors = group.services.size() > 1;
  if (has_neighbors && !service.networks.empty() && !is_on_cluster_network(stack, service)) {
    warnings.emplace_back(
        "warning: without the cluster network, replicas on other nodes cannot resolve the names "
        "of the stack's other services");
  }
  return warnings;
}

/// Names the copies of volumes that only the removed replicas use.
void add_kept_copy_warnings(const State& state, const std::string& stack,
                            const ServiceSpec& service, std::uint32_t replicas, Words& warnings) {
  const auto is_removed = [&](const InstanceKey& user) {
    return user.stack == stack && user.service == service.name &&
           user.slot > std::max(replicas, 1U) && user.slot <= service.replicas;
  };
  for (const auto& [key, copy] : state.volumes.rows) {
    if (key.node.empty() || copy.users.empty() || copy.kind == VolumeKind::image ||
        !std::ranges::all_of(copy.users, is_removed))
      continue;
    warnings.push_back(fmt::format("warning: node {} keeps the copy of volume {} that {} used",
                                   key.node, key.name, text_of(copy.users.front())));
  }
}

/// The number of replicas in the stack's compose file; none if the history no longer shows it.
std::optional<std::uint32_t> replicas_in_file(const StackRow& row, const std::string& service) {
  if (!row.inputs->replicas.contains(service)) return row.spec.services.at(service).replicas;
  for (auto at = row.history.rbegin(); at != row.history.rend(); ++at) {
    const StackVersion& earlier = **at;
    const bool has_same_file = earlier.inputs && earlier.source == row.source &&
                               earlier.inputs->variables == row.inputs->variables &&
                               earlier.inputs->files == row.inputs->files;
    const auto found = earlier.spec.services.find(service);
    if (!has_same_file || found == earlier.spec.services.end()) continue;
    if (!earlier.inputs->replicas.contains(service)) return found->second.replicas;
  }
  return std::nullopt;
}

}  // namespace

core::Result<const ServiceSpec*> find_changeable_service(const State& state,
                                                         const std::string& stack,
                                                         const std::string& service) {
  TRY(const StackRow* row, find_changeable_stack(state, stack));
  const auto found = row->spec.services.find(service);
  if (found != row->spec.services.end()) return &found->second;
  return core::fail(core::Errc::not_found,
                    fmt::format("service '{}.{}' does not exist; `clouduler service ls` lists the "
                                "services",
                                stack, service));
}

core::Result<ScalePlan> plan_scale(const State& state, const std::string& stack,
                                   const std::string& service, std::uint32_t replicas) {
  TRY(const ServiceSpec* current, find_changeable_service(state, stack, service));
  const StackRow& row = state.stacks.at(stack);
  DeployStack command{.name = stack,
                      .spec = row.spec,
                      .source = row.source,
                      .variables = row.variables,
                      .inputs = row.inputs,
                      .cause = {.kind = DeployCause::Kind::scale, .service = service},
                      .base = row.version};
  command.spec.services.at(service).replicas = replicas;
  std::string obstacle = scale_obstacle(command.spec, service);
  if (obstacle.empty()) {
    const auto allowed = check(state, stack, command.spec);
    if (!allowed) obstacle = allowed.error().context;
  }
  if (obstacle.empty() && replicas > current->replicas && !state.volumes.rows.empty()) {
    State after = state;
    after.stacks.at(stack).spec = command.spec;
    derive_groups(after, stack);
    for (const auto& [name, text] : find_separated_volumes(state, after, stack)) {
      obstacle += fmt::format("{}volume {} {}", obstacle.empty() ? "" : ".\n", name, text);
    }
  }
  if (!obstacle.empty()) {
    return core::fail(core::Errc::invalid, fmt::format("cannot scale {}.{} to {}: {}", stack,
                                                       service, replicas, obstacle));
  }
  if (command.inputs && current->replicas != replicas) {
    command.inputs->replicas[service] = replicas;
    if (replicas_in_file(row, service) == replicas) command.inputs->replicas.erase(service);
  }
  Words warnings = scale_warnings(command.spec, command.spec.services.at(service),
                                  state.groups.at(stack)->of(service));
  add_kept_copy_warnings(state, stack, *current, replicas, warnings);
  return ScalePlan{.command = std::move(command), .warnings = std::move(warnings)};
}

Words scale_reset_warnings(const std::string& stack, const StackRow& row, const StackSpec& spec) {
  Words warnings;
  for (const auto& [name, service] : row.spec.services) {
    const bool is_scaled =
        row.inputs ? row.inputs->replicas.contains(name)
                   : row.cause.kind == DeployCause::Kind::scale && row.cause.service == name;
    const auto wanted = spec.services.find(name);
    if (!is_scaled || wanted == spec.services.end() || wanted->second.is_global ||
        wanted->second.replicas == service.replicas) {
      continue;
    }
    warnings.push_back(fmt::format(
        "warning: {0}.{1} was scaled to {2}, and this deploy resets it to the compose file's {3}; "
        "to keep {2}, set `deploy.replicas` in the file",
        stack, name, service.replicas, wanted->second.replicas));
  }
  return warnings;
}

void keep_matching_scale(const StackRow& row, DeployStack& command) {
  if (!row.inputs || !command.inputs || row.inputs->replicas.empty()) return;
  const bool is_same = row.spec == command.spec && row.source == command.source &&
                       row.inputs->variables == command.inputs->variables &&
                       row.inputs->files == command.inputs->files;
  if (is_same) command.inputs->replicas = row.inputs->replicas;
}

}  // namespace container
