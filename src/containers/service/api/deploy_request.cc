#include "containers/service/api/deploy_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/core/encoding/base64.h"
#include "containers/model/compose/compose.h"
#include "containers/model/compose/compose_defaults.h"
#include "containers/model/compose/keys/no_effect.h"
#include "containers/model/compose/limits.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/network/deploy_choice.h"
#include "containers/model/placement/homes.h"
#include "containers/model/reconcile/network_change.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/model/state/first_start.h"
#include "containers/model/state/format.h"
#include "containers/service/api/deploy/compose_defaults.h"
#include "containers/service/api/deploy/deploy_options.h"
#include "containers/service/api/deploy/docker_options.h"
#include "containers/service/api/deploy/request_inputs.h"
#include "containers/service/api/deploy/requested_images.h"
#include "containers/service/api/discovery/discovery.h"
#include "containers/service/api/redeploy.h"

namespace drivers {
namespace {

using container::compose::AppliesTo;
using container::compose::kProjectVariable;
using container::compose::kVolumesVariable;
using container::compose::NearbyFile;
using core::Errc;
using core::fail;

/// A stack that was removed has left something on a node, and nobody knows any more whether its
/// named volumes are among that.
core::Result<void> check_is_new(const container::State& state, const std::string& stack,
                                const container::StackSpec& spec) {
  const auto home = state.homes.lower_bound({stack, "", 0});
  const bool has_left_data = home != state.homes.end() && home->first.stack == stack;
  const bool has_rows = state.cluster.supports(container::feature::kVolumeRows);
  if (has_rows || !has_left_data || state.default_drive.empty()) return {};
  for (const auto& [name, service] : spec.services) {
    for (const container::Mount& mount : service.mounts) {
      if (mount.source != state.default_drive || !mount.path.starts_with(stack + "/")) continue;
      return fail(Errc::invalid,
                  fmt::format("an earlier stack named {0} left data on a node, so the location of "
                              "its named volumes is ambiguous. Set the variable {1}={2}/{0} to use "
                              "the drive, or {1}= to use the node's local volumes",
                              stack, kVolumesVariable, state.default_drive));
    }
  }
  return {};
}

/// What is needed to deploy the same again, of all that came along.
container::StackInputs inputs_of(const std::string& stack,
                                 const container::compose::ParsedStack& parsed,
                                 const std::map<std::string, NearbyFile>& files,
                                 const container::SecretBox& secrets) {
  container::StackInputs inputs;
  for (const auto* variables : {&parsed.variables, &parsed.secret_variables}) {
    for (const auto& [name, value] : *variables) {
      inputs.variables[name] = secrets.seal(container::place_of_variable(stack, name), value);
    }
  }
  for (const auto& [path, file] : files) {
    const bool is_sealed = !parsed.shown_files.contains(path);
    inputs.files[path] = {
        .content = is_sealed ? secrets.seal(container::place_of_file(stack, path), file.content)
                             : file.content,
        .is_sealed = is_sealed,
        .is_executable = file.is_executable};
  }
  return inputs;
}

/// Returns the default of COMPOSE_PROJECT_NAME; empty: the variable has no default. A caller that
/// sets the variable to the empty text unsets it.
std::string default_project_name(const container::State& state, const std::string& stack,
                                 const container::SecretBox& secrets, container::Texts& variables) {
  if (const auto given = variables.find(kProjectVariable); given != variables.end()) {
    if (given->second.empty()) variables.erase(given);
    return "";
  }
  const auto before = state.stacks.find(stack);
  const bool stays_unset = before != state.stacks.end() &&
                           was_deployed_without_project_name(stack, before->second, secrets);
  return stays_unset ? "" : stack;
}

std::string unset_project_warning(const std::string& stack) {
  return fmt::format(
      "warning: {0} stays unset for stack {1}, so that its names and paths do not change; set "
      "{0}={1} to use the stack's name",
      kProjectVariable, stack);
}

/// Removes what the cluster's format level cannot store, with a warning.
void fit_format_level(const container::State& state, const std::string& stack,
                      container::StackSpec& spec, std::vector<std::string>& warnings) {
  for (std::string& warning : restrict_first_start_options(state, stack, spec)) {
    warnings.push_back(std::move(warning));
  }
  const auto drop = [&](const cluster::Feature& feature, const char* keys) {
    if (state.cluster.supports(feature) || !drop_ignorable_fields(spec, feature.level)) return;
    warnings.push_back(
        fmt::format("warning: {} are ignored until `clouduler node finalize-upgrade` has run; "
                    "deploy again afterwards",
                    keys));
  };
  drop(container::feature::kOperations,
       "`rollback_config`, Swarm's placeholders and all of `update_config` except `parallelism`");
  drop(container::feature::kExposedPorts, "`expose` and `nocopy`");
}

core::Result<void> set_ingress_ports(const api::Strings& ports, container::StackSpec& spec) {
  if (ports.size() > container::compose::kMostPorts) {
    return fail(
        Errc::invalid,
        fmt::format("'ingress_ports' must be a list of at most {} strings such as \"80/tcp\"",
                    container::compose::kMostPorts));
  }
  const std::set<std::string> ingress(ports.begin(), ports.end());
  std::set<std::string> unused = ingress;
  for (auto& [name, service] : spec.services) {
    for (container::PublishedPort& port : service.ports) {
      const std::string text = host_port_text(port);
      port.mode = ingress.contains(text) ? container::PortMode::ingress : container::PortMode::host;
      unused.erase(text);
    }
  }
  if (unused.empty()) return {};
  return fail(Errc::invalid, fmt::format("'ingress_ports' lists {}, which the compose file does "
                                         "not publish; remove it from the list",
                                         container::compose::shown(*unused.begin())));
}

/// Calls choose_network() with the request's overrides, within the cluster's format level.
core::Result<container::NetworkChoice> choose_requested_network(const container::State& state,
                                                                const std::string& stack,
                                                                const api::Deploy& asked,
                                                                container::StackSpec& spec) {
  if (asked.ingress_ports) TRY_VOID(set_ingress_ports(*asked.ingress_ports, spec));
  const bool is_enabled = state.cluster.supports(container::feature::kClusterNetwork) &&
                          asked.cluster_network.value_or(state.network.settings.is_enabled);
  if (is_enabled == state.network.settings.is_enabled) return choose_network(state, stack, spec);
  container::State changed = state;
  changed.network.settings.is_enabled = is_enabled;
  return choose_network(changed, stack, spec);
}

/// Returns the message as a line of text, and appends its parts to `diagnostics` unless it is null.
std::string report_message(const container::compose::Message& message, ApiJson* diagnostics) {
  std::string formatted = text_of(message);
  if (diagnostics == nullptr) return formatted;
  const bool is_error = message.severity == container::compose::Severity::error;
  diagnostics->push_back(
      core::json_of(api::Diagnostic{.severity = is_error ? "error" : "warning",
                                    .file = message.file,
                                    .line = static_cast<std::uint64_t>(message.line),
                                    .column = static_cast<std::uint64_t>(message.column),
                                    .path = message.path,
                                    .text = message.text,
                                    .formatted = formatted}));
  return formatted;
}

bool is_about_networks(AppliesTo applies_to) {
  return applies_to == AppliesTo::cluster_network || applies_to == AppliesTo::host_ports ||
         applies_to == AppliesTo::single_node_networks;
}

/// The parser's warning as it applies to the chosen networks and ports; none: it does not apply.
std::optional<container::compose::Message> applicable_warning(container::compose::Message message,
                                                              const container::StackSpec& spec,
                                                              std::size_t nodes) {
  if (message.applies_to == AppliesTo::any_network) return message;
  if (!is_about_networks(message.applies_to)) {
    const bool is_placed =
        message.applies_to == AppliesTo::unplaced_paths && spec.has_failover_defaults();
    const bool applies = message.applies_to == AppliesTo::local_volumes
                             ? spec.behavior().instance_folder.empty()
                             : nodes > 1 && !is_placed;
    return applies ? std::optional(std::move(message)) : std::nullopt;
  }
  if (message.applies_to != AppliesTo::host_ports) {
    const bool is_for_cluster = message.applies_to == AppliesTo::cluster_network;
    if (is_for_cluster != has_cluster_service(spec)) return std::nullopt;
    return message;
  }
  const container::ServiceSpec& service = spec.services.at(message.service);
  for (const container::PublishedPort& port : service.ports) {
    if (port.host_port == 0 || port.mode == container::PortMode::ingress) continue;
    message.text = container::compose::host_port_warning(service.replicas, port.host_port);
    return message;
  }
  return std::nullopt;
}

/// How a stack with single-node networks can get the cluster network. Empty if it has no networks,
/// or if choose_network() has already reported the obstacle.
std::string cluster_network_hint(const container::State& state, const std::string& stack,
                                 const container::StackSpec& spec) {
  if (spec.networks.empty()) return "";
  if (!state.cluster.supports(container::feature::kClusterNetwork)) {
    return "warning: the cluster network is off; to use it, run `clouduler node finalize-upgrade` "
           "and `clouduler settings set network.enabled=true`, then deploy again";
  }
  if (!state.network.settings.is_enabled) {
    return "warning: the cluster network is off; to use it, run `clouduler settings set "
           "network.enabled=true`, then deploy again";
  }
  for (const auto& [key, network] : spec.networks) {
    if (!network.is_external || state.network.networks.contains(network.name)) return "";
  }
  return fmt::format(
      "warning: the external network {0} is not a cluster network; to make it span the nodes, "
      "deploy the stack that defines it or run `clouduler network create {0}`, then deploy again",
      network_name(spec, stack, spec.networks.begin()->first));
}

/// Chooses the networks and port modes of `parsed.spec`. Returns the parser's warnings that apply
/// to that choice, followed by the warnings about the choice itself.
core::Result<std::vector<std::string>> settle_stack_networks(
    const container::State& state, const std::string& stack, const api::Deploy& asked,
    container::compose::ParsedStack& parsed, ApiJson* diagnostics) {
  TRY(const auto choice, choose_requested_network(state, stack, asked, parsed.spec));
  std::vector<std::string> warnings;
  bool needs_hint = asked.cluster_network == true;
  for (const auto& message : parsed.messages) {
    auto warning = applicable_warning(message, parsed.spec, state.nodes.size());
    if (!warning) continue;
    warnings.push_back(report_message(*warning, diagnostics));
    needs_hint = needs_hint || is_about_networks(message.applies_to);
  }
  warnings.insert(warnings.end(), choice.warnings.begin(), choice.warnings.end());
  if (const auto row = state.stacks.find(stack); row != state.stacks.end()) {
    const auto moves = network_move_warnings(stack, row->second.spec, parsed.spec);
    warnings.insert(warnings.end(), moves.begin(), moves.end());
    needs_hint = needs_hint || !moves.empty();
  }
  if (needs_hint && !choice.is_on_cluster_network) {
    std::string hint = cluster_network_hint(state, stack, parsed.spec);
    if (!hint.empty()) warnings.push_back(std::move(hint));
  }
  return warnings;
}

void add_cluster_warnings(const container::State& state, const std::string& stack,
                          const container::compose::ParsedStack& parsed,
                          std::vector<std::string>& warnings) {
  for (std::string& warning : home_warnings(state, stack, parsed.spec)) {
    warnings.push_back(std::move(warning));
  }
  for (std::string& warning : drive_warnings(state, parsed.spec)) {
    warnings.push_back(std::move(warning));
  }
  for (const std::string& warning : discovery_warnings(state, stack, parsed.spec)) {
    warnings.push_back("warning: " + warning);
  }
  if (parsed.unset_variables.contains(kProjectVariable)) {
    warnings.push_back(unset_project_warning(stack));
  }
}

std::string error_lines(const container::compose::ParsedStack& parsed, ApiJson* diagnostics) {
  std::string errors;
  for (const auto& message : parsed.messages) {
    if (message.severity != container::compose::Severity::error) continue;
    errors += (errors.empty() ? "" : "\n") + report_message(message, diagnostics);
  }
  return errors;
}

core::Result<std::string> requested_stack_name(const std::string& name, const api::Deploy& asked) {
  std::string own_name = asked.name.value_or(name);
  if (own_name.empty()) return fail(Errc::invalid, "the request must include the stack's 'name'");
  if (!name.empty() && own_name != name) {
    return fail(Errc::invalid, fmt::format("the stack name is '{}' in the URL but '{}' in the body",
                                           name, own_name));
  }
  return own_name;
}

}  // namespace

core::Result<DeployRequest> read_deploy_request(const container::State& state,
                                                const std::string& name, const api::Deploy& asked,
                                                const container::SecretBox& secrets,
                                                ApiJson* diagnostics) {
  TRY(const std::string stack, requested_stack_name(name, asked));
  TRY(RequestInputs inputs, read_request_inputs(state, stack, asked, secrets));
  container::Texts& variables = inputs.plain.variables;
  const bool is_new = inputs.is_new;
  const auto row = state.stacks.find(stack);
  const container::StackRow* before = row == state.stacks.end() ? nullptr : &row->second;

  std::map<std::string, NearbyFile> used;
  const auto read_file = [&](const std::string& path) {
    auto file = inputs.plain.read(path);
    if (file) used.try_emplace(path, *file);
    return file;
  };
  std::string project = default_project_name(state, stack, secrets, variables);
  // A kept COMPOSE_PROJECT_NAME may have been the default, which also names built images.
  if (inputs.kept && variables.contains(kProjectVariable) &&
      has_image_named_after_stack(stack, *before, *inputs.kept)) {
    project = stack;
  }
  auto parsed = container::compose::parse_compose(asked.compose, variables, read_file, project);
  if (parsed.has_errors()) return fail(Errc::invalid, error_lines(parsed, diagnostics));
  TRY_VOID(check_upload_size(state, parsed.spec));
  TRY_VOID(choose_compose_defaults(state, stack, asked, parsed, inputs.warnings));
  const std::string folder = inputs.settings.volumes.value_or("");
  TRY_VOID(choose_failover_defaults(state, stack, asked, folder, parsed, inputs.warnings));
  if (parsed.has_errors()) return fail(Errc::invalid, error_lines(parsed, diagnostics));
  if (parsed.spec.has_compose_defaults && !parsed.spec.is_swarm) {
    apply_compose_defaults(read_file, parsed);
  }
  const container::Words fitted = settle_docker_options(state, stack, secrets, parsed);
  inputs.warnings.insert(inputs.warnings.end(), fitted.begin(), fitted.end());
  DeployRequest request{.command = {},
                        .warnings = {},
                        .volume_folder = folder,
                        .default_paths = parsed.deferred.default_paths};
  container::StackInputs scaled;
  if (inputs.kept) {
    const auto kept = kept_replicas(*before, *inputs.kept, parsed.spec);
    TRY_VOID(set_requested_replicas(kept, parsed.spec, scaled));
    const bool stores_base = state.cluster.supports(container::feature::kOperations);
    if (stores_base) request.command.base = before->version;
  }
  TRY_VOID(set_requested_replicas(asked.replicas, parsed.spec, scaled));
  TRY(request.warnings, settle_stack_networks(state, stack, asked, parsed, diagnostics));
  request.warnings.insert(request.warnings.end(), inputs.warnings.begin(), inputs.warnings.end());
  TRY_VOID(set_requested_images(asked, inputs.settings, before, parsed, request.warnings));
  if (is_new) TRY_VOID(check_is_new(state, stack, parsed.spec));
  request.command.is_new = is_new && state.cluster.supports(container::feature::kDefaultDrive);
  TRY_VOID(check_network_changes(state, stack, parsed.spec));
  TRY_VOID(check_proxy_labels(state, stack, parsed.spec));
  add_cluster_warnings(state, stack, parsed, request.warnings);
  fit_format_level(state, stack, parsed.spec, request.warnings);
  warn_of_host_port_order(parsed.spec, request.warnings);
  request.command.inputs = inputs_of(stack, parsed, used, secrets);  // Before `used` grows below.
  request.command.inputs->replicas = std::move(scaled.replicas);
  if (before != nullptr) {
    const auto parse_before = [&] {
      return container::compose::parse_compose(before->source, variables, read_file, project).spec;
    };
    keep_health_defaults(stack, *before, secrets, parse_before, parsed.spec);
    for (std::string& one : deferred_change_warnings(state, stack, secrets, parsed.spec)) {
      request.warnings.push_back(std::move(one));
    }
    warn_of_dropped_flags(*before, parsed, request.warnings);
  }
  for (const auto& [key, secret] : parsed.secrets) {
    parsed.spec.secrets.at(key).sealed = secrets.seal(container::place_of(stack, key), secret);
  }
  request.command.name = stack;
  request.command.spec = std::move(parsed.spec);
  request.command.source = asked.compose;
  TRY_VOID(set_restored_state(state, asked, request.command));
  return request;
}

api::DeployFile deploy_file(const NearbyFile& file) {
  return {.base64 = core::to_base64(file.content), .executable = file.is_executable};
}

}  // namespace drivers
