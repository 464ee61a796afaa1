#include "containers/model/run/one_off.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "containers/model/apply/check_stack.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/run/one_off_writers.h"
#include "containers/model/secret/environment.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

constexpr std::size_t kKeptNameLength = 40;  // Leaves room for the suffix within 63 characters.

/// The service without anything that would attract traffic, restart it or clash with the original.
ServiceSpec one_off_service(ServiceSpec service, const OneOffRequest& request) {
  service.name = one_off_instance(request).service;
  service.runs_once = true;
  service.restart = {};
  service.replicas = 1;
  service.is_global = service.is_job = service.replaces_unhealthy = false;
  service.has_tty = request.has_terminal;
  service.has_stdin = request.has_stdin;
  service.awaits_client = request.output == OneOffOutput::attach;
  // Docker discards the end of the output if a logging driver blocks while the container exits.
  if (service.awaits_client) service.logging.options["mode"] = "non-blocking";
  if (request.output == OneOffOutput::log) {
    // Without a size, the defaults of Docker's configuration would apply.
    service.logging = {.driver = "json-file", .options = {{"max-size", "1000t"}}};
  }
  if (request.allows_second_writer) service.second_writer_of = request.stack;
  service.update = {};
  service.rollback.reset();
  service.stop_delay_ms = 0;
  service.health = HealthCheck{.test = {"NONE"}, .interval_ms = 0, .timeout_ms = 0, .retries = 0};
  service.container_name.clear();
  service.ports.clear();
  service.domains.clear();
  service.depends_on.clear();
  service.labels.clear();
  service.service_labels.clear();
  service.sealed_environment.clear();
  for (NetworkUse& use : service.networks) use.aliases.clear();
  if (request.entrypoint) service.entrypoint = request.entrypoint;
  if (request.command || request.entrypoint) service.command = request.command;
  service.user = request.user.value_or(service.user);
  service.working_dir = request.working_dir.value_or(service.working_dir);
  return service;
}

/// The node with the service's volumes and host paths, which another service may have created.
std::optional<core::NodeId> find_data_node(const State& state, const std::string& stack,
                                           const ServiceSpec& service) {
  for (const DataPin& pin : data_pins(state, {stack, service.name, 1})) {
    if (pin.node != core::NodeId{} && !pin.may_fail_over) return pin.node;
  }
  const StackSpec& spec = state.stacks.at(stack).spec;
  const std::set<std::string> data = local_data_of(spec, stack, service);
  std::optional<core::NodeId> shared;
  for (auto at = state.homes.lower_bound({stack, "", 0});
       !data.empty() && at != state.homes.end() && at->first.stack == stack; ++at) {
    if (at->first.service == service.name) return at->second;
    const ServiceSpec* other = find_spec(state, at->first);
    if (other == nullptr || shared) continue;
    for (const std::string& name : local_data_of(spec, stack, *other)) {
      if (data.contains(name)) shared = at->second;
    }
  }
  return shared;
}

/// The nodes of the stack's placed instances whose service matches, in the instances' order.
template <class Matches>
std::vector<core::NodeId> nodes_running(const State& state, const std::string& stack,
                                        Matches matches) {
  std::vector<core::NodeId> nodes;
  for (const auto& [key, row] : stack_instances(state, stack)) {
    const bool is_placed = row.node != core::NodeId{};
    if (is_placed && matches(*find_spec(state, key), row)) {
      nodes.push_back(row.node);
    }
  }
  return nodes;
}

/// Docker removes a single-node network with its last container, so only these nodes have it.
std::vector<core::NodeId> nodes_with_network(const State& state, const std::string& stack,
                                             const std::string& network) {
  return nodes_running(state, stack, [&](const ServiceSpec& service, const InstanceRow& row) {
    return !has_finished(row) &&
           std::ranges::count(service.networks, network, &NetworkUse::network) > 0;
  });
}

bool uses_unreplicated_drive(const State& state, const ServiceSpec& service) {
  return std::ranges::any_of(service.mounts, [&state](const Mount& mount) {
    return mount.kind == MountKind::drive && !state.drive_ids.contains(mount.source);
  });
}

/// A service that has never run has no data, and must later start where the run leaves its own.
core::Result<core::NodeId> only_possible_node(const State& state, const std::string& stack,
                                              const ServiceSpec& service) {
  std::vector<core::NodeId> nodes;
  for (const auto& [id, node] : state.nodes) {
    if (satisfies(id, node, service.constraints)) nodes.push_back(id);
  }
  if (nodes.size() == 1) return nodes.front();
  return core::fail(core::Errc::conflict,
                    fmt::format("service {}.{} has local volumes and has never run, so no node has "
                                "its data; start it once, or constrain it to one node",
                                stack, service.name));
}

/// The node on which the run must be placed; 0: any.
core::Result<core::NodeId> choose_one_off_node(const State& state, const std::string& stack,
                                               const ServiceSpec& service) {
  const StackSpec& spec = state.stacks.at(stack).spec;
  if (const auto node = find_data_node(state, stack, service)) return *node;
  const auto is_leaving = [&state](const Writer& holder, const Claim&) {
    return state.leaving.contains(holder.run);
  };
  const auto shared = claims_of(state, {stack, service.name, 1}, replicated_drives(state));
  if (const auto holder = find_writer(state.writers, shared, is_leaving)) {
    return node_of(state, *holder);
  }
  if (!local_data_of(spec, stack, service).empty()) {
    return only_possible_node(state, stack, service);
  }
  std::vector<core::NodeId> nodes;
  if (service.is_global || uses_unreplicated_drive(state, service)) {
    nodes = nodes_running(state, stack, [&service](const ServiceSpec& one, const InstanceRow&) {
      return one.name == service.name;
    });
  }
  for (const NetworkUse& use : service.networks) {
    const NetworkSpec& network = spec.networks.at(use.network);
    if (!nodes.empty() || network.is_cluster || network.is_external) continue;
    nodes = nodes_with_network(state, stack, use.network);
  }
  return nodes.empty() ? core::NodeId{} : nodes.front();
}

/// A single-node network that the node lacks becomes a private network of the run.
void add_one_off_networks(const State& state, const std::string& stack, core::NodeId node,
                          const ServiceSpec& service, StackSpec& made) {
  const StackSpec& spec = state.stacks.at(stack).spec;
  for (const NetworkUse& use : service.networks) {
    NetworkSpec network = spec.networks.at(use.network);
    network.is_external =
        network.is_external || network.is_cluster ||
        std::ranges::count(nodes_with_network(state, stack, use.network), node) > 0;
    network.name = network.is_external ? network_name(spec, stack, use.network) : "";
    made.networks[use.network] = std::move(network);
  }
}

void add_one_off_volumes(const StackSpec& spec, const std::string& stack,
                         const ServiceSpec& service, StackSpec& made) {
  for (const Mount& mount : service.mounts) {
    if (mount.kind != MountKind::volume || mount.source.empty()) continue;
    VolumeSpec& volume = made.volumes[mount.source];
    if (spec.volumes.contains(mount.source)) volume = spec.volumes.at(mount.source);
    volume.name = volume_name(spec, stack, mount.source);
  }
}

/// A secret is encrypted for its stack, so the temporary stack needs its own copy.
core::Result<void> add_one_off_files(const StackSpec& spec, const std::string& stack,
                                     const ServiceSpec& service, const SecretBox& secrets,
                                     DeployStack& made) {
  for (const FileUse& use : service.files) {
    if (!use.is_secret) {
      made.spec.configs[use.source] = spec.configs.at(use.source);
      continue;
    }
    SecretSpec& secret = made.spec.secrets[use.source] = spec.secrets.at(use.source);
    if (!secret.external.empty()) continue;
    TRY(const std::string text, secrets.open(place_of(stack, use.source), secret.sealed));
    secret.sealed = secrets.seal(place_of(made.name, use.source), text);
  }
  return {};
}

core::Result<const ServiceSpec*> find_runnable(const State& state, const OneOffRequest& request) {
  const std::string id = fmt::format("{}.{}", request.stack, request.service);
  const ServiceSpec* service = find_spec(state, {request.stack, request.service, 1});
  if (service == nullptr || service->runs_once) {
    return core::fail(core::Errc::not_found, fmt::format("service '{}' does not exist", id));
  }
  if (const std::string owner = network_owner(*service); !owner.empty()) {
    return core::fail(core::Errc::invalid,
                      fmt::format("service {} shares the network namespace of {}, which a one-off "
                                  "run cannot join; use `clouduler instance exec` instead",
                                  id, owner));
  }
  return service;
}

bool is_awaited_one_off(const State& state, const InstanceRow& ended) {
  if (ended.claims.empty()) return false;
  const auto& drives = state.nodes.at(ended.node).facts.drives;
  return std::ranges::any_of(state.instances, [&](const auto& other) {
    if (other.second.node != core::NodeId{} || is_completed(other.second)) return false;
    return std::ranges::any_of(claims_of(state, other.first, drives), [&](const Claim& wanted) {
      return std::ranges::any_of(ended.claims,
                                 [&](const Claim& held) { return excludes(held, wanted); });
    });
  });
}

}  // namespace

InstanceKey one_off_instance(const OneOffRequest& request) {
  const auto name = [&request](const std::string& original) {
    return fmt::format("{}-run-{}", original.substr(0, kKeptNameLength), request.key);
  };
  return {name(request.stack), name(request.service), 1};
}

core::Result<DeployStack> plan_one_off(const State& state, const SecretBox& secrets,
                                       const OneOffRequest& request) {
  TRY(const ServiceSpec* const original, find_runnable(state, request));
  if (request.allows_second_writer) {
    TRY_VOID(state.cluster.require(feature::kFailoverGroups.named("a second writer")));
  }
  for (const DataPin& pin : data_pins(state, {request.stack, request.service, 1})) {
    if (pin.node != core::NodeId{} || pin.may_fail_over) continue;
    return core::fail(core::Errc::conflict,
                      fmt::format("volume {} is missing; restore it with `clouduler volume import`",
                                  pin.volume.name));
  }
  const StackSpec& spec = state.stacks.at(request.stack).spec;
  ServiceSpec service = one_off_service(*original, request);
  TRY(service.environment, environment_of(secrets, request.stack, *original));
  for (const auto& [name, value] : request.environment) service.environment[name] = value;
  TRY(const core::NodeId node, choose_one_off_node(state, request.stack, *original));
  if (node != core::NodeId{}) {
    service.constraints = {{.key = "node.id", .value = std::to_string(core::raw(node))}};
  }

  DeployStack command;
  command.name = one_off_instance(request).stack;
  command.is_new = true;
  command.spec.has_compose_defaults = spec.has_compose_defaults;
  command.spec.is_swarm = spec.is_swarm;
  command.spec.resolved = spec.resolved;
  if (std::optional<StackBehavior>& behavior = command.spec.resolved) {
    behavior->has_stable_names = behavior->keeps_manual_stops = false;
    behavior->instance_folder.clear();
  }
  command.cause = {.kind = DeployCause::Kind::run,
                   .service = fmt::format("{}.{}", request.stack, request.service)};
  add_one_off_networks(state, request.stack, node, service, command.spec);
  add_one_off_volumes(spec, request.stack, service, command.spec);
  TRY_VOID(add_one_off_files(spec, request.stack, service, secrets, command));
  command.spec.services[service.name] = service;
  seal_environments(secrets, nullptr, command);
  TRY_VOID(check(state, command.name, command.spec));
  return command;
}

std::vector<std::string> expired_one_offs(const State& state, const core::PlausibleTime& now,
                                          FinishedOneOffs& finished) {
  const FinishedOneOffs before = std::exchange(finished, {});
  std::vector<std::string> expired;
  for (const auto& [name, stack] : state.stacks) {
    if (stack.cause.kind != DeployCause::Kind::run) continue;
    const auto instances = stack_instances(state, name);
    if (instances.empty()) continue;
    const InstanceRow& row = instances.front().second;
    if (!has_finished(row)) continue;
    const auto known = before.find(name);
    finished[name] = known == before.end() ? now.monotonic() : known->second;
    const bool is_old = now.has_elapsed(finished[name], kOneOffRetention.count());
    if (is_old || is_awaited_one_off(state, row)) expired.push_back(name);
  }
  return expired;
}

}  // namespace container
