#include "containers/service/api/deploy/compose_defaults.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/compose/paths.h"
#include "containers/model/state/features.h"

namespace drivers {
namespace {

std::string defaults_change_note(const std::string& stack, bool has_defaults) {
  return fmt::format("note: this deploy turns the compose defaults {} for stack {}{}",
                     has_defaults ? "on" : "off", stack,
                     has_defaults ? ", so its published ports also answer on IPv6" : "");
}

void ignore_dependency_restarts(container::StackSpec& spec, std::vector<std::string>& warnings) {
  for (auto& [name, service] : spec.services) {
    for (container::Dependency& dependency : service.depends_on) {
      if (!std::exchange(dependency.restarts, false)) continue;
      warnings.push_back(
          fmt::format("warning: services.{}.depends_on.{}.restart: this key is ignored without the "
                      "compose defaults; deploy with --compose-defaults to use it",
                      name, dependency.service));
    }
  }
}

struct ModeChoice {
  const char* field = nullptr;  // Of the request, and of the file's `x-clouduler`.
  cluster::Feature feature;
  std::optional<bool> requested;
  std::optional<bool> in_file;
  std::optional<bool> deployed = {};  // None: the stack is new.
};

core::Result<bool> choose_mode(const container::State& state, const ModeChoice& mode,
                               std::vector<std::string>& warnings) {
  const bool is_supported = state.cluster.supports(mode.feature);
  const bool fallback = is_supported && mode.in_file.value_or(mode.deployed.value_or(true));
  const bool has = mode.requested.value_or(fallback);
  if (has) TRY_VOID(state.cluster.require(mode.feature));
  if (mode.in_file.value_or(has) != has) {
    // Earlier releases ignored the key, so a file that has it must stay deployable.
    warnings.push_back(fmt::format("warning: x-clouduler.{}: this key is ignored: {}", mode.field,
                                   is_supported
                                       ? "the request overrides it, but only for this deploy"
                                       : mode.feature.refusal(state.cluster.format_level)));
  }
  return has;
}

}  // namespace

core::Result<void> choose_compose_defaults(const container::State& state, const std::string& stack,
                                           const api::Deploy& asked,
                                           container::compose::ParsedStack& parsed,
                                           std::vector<std::string>& warnings) {
  const auto row = state.stacks.find(stack);
  ModeChoice mode{.field = "compose_defaults",
                  .feature = container::feature::kComposeParity.named("`compose_defaults`"),
                  .requested = asked.compose_defaults,
                  .in_file = parsed.compose_defaults};
  if (row != state.stacks.end()) mode.deployed = row->second.spec.has_compose_defaults;
  TRY(const bool has, choose_mode(state, mode, warnings));
  if (has != mode.deployed.value_or(has)) warnings.push_back(defaults_change_note(stack, has));
  parsed.spec.has_compose_defaults = has;
  parsed.spec.is_swarm = has && parsed.is_swarm;
  if (!has) ignore_dependency_restarts(parsed.spec, warnings);
  return {};
}

core::Result<void> choose_failover_defaults(const container::State& state, const std::string& stack,
                                            const api::Deploy& asked,
                                            const std::string& volume_folder,
                                            container::compose::ParsedStack& parsed,
                                            std::vector<std::string>& warnings) {
  const auto row = state.stacks.find(stack);
  ModeChoice mode{.field = "failover_defaults",
                  .feature = container::feature::kFailoverGroups.named("`failover_defaults`"),
                  .requested = asked.failover_defaults,
                  .in_file = parsed.failover_defaults};
  if (row != state.stacks.end()) mode.deployed = row->second.spec.has_failover_defaults();
  TRY(const bool has, choose_mode(state, mode, warnings));
  if (has != mode.deployed.value_or(has)) {
    warnings.push_back(fmt::format(
        "note: this deploy turns the failover defaults {} for stack {}{}", has ? "on" : "off",
        stack,
        has ? ", so services that share a volume move to one node, and each new container gets a "
              "stable host name"
            : ""));
  }
  container::StackSpec& spec = parsed.spec;
  if (has) {
    spec.resolved = container::resolve_behavior(
        {.has_compose_defaults = spec.has_compose_defaults,
         .is_swarm = spec.is_swarm,
         .has_failover_defaults = true,
         .volume_folder = container::compose::normalised(volume_folder).value_or("")});
  }
  const auto needs_groups = [](const container::compose::Message& message) {
    return message.applies_to == container::compose::AppliesTo::without_groups;
  };
  if (has) std::erase_if(parsed.messages, needs_groups);
  for (container::compose::Message& message : parsed.messages) {
    if (!needs_groups(message)) continue;
    message.severity = container::compose::Severity::error;
    message.text += state.cluster.supports(mode.feature)
                        ? ". To keep the services on one node instead, deploy with "
                          "--failover-defaults"
                        : ". To keep the services on one node instead, run `clouduler node "
                          "finalize-upgrade`, and deploy with --failover-defaults";
  }
  return {};
}

}  // namespace drivers
