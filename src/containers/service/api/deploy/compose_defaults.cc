#include "containers/service/api/deploy/compose_defaults.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/state/features.h"
#include "containers/service/api/asked.h"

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

}  // namespace

core::Result<void> choose_compose_defaults(const container::State& state, const std::string& stack,
                                           const ApiJson& asked,
                                           container::compose::ParsedStack& parsed,
                                           std::vector<std::string>& warnings) {
  constexpr auto kFeature = container::feature::kComposeParity.named("`compose_defaults`");
  const bool is_supported = state.cluster.supports(kFeature);
  const auto row = state.stacks.find(stack);
  const bool had = row == state.stacks.end() ? is_supported : row->second.spec.has_compose_defaults;
  const bool fallback = is_supported && parsed.compose_defaults.value_or(had);
  TRY(const bool has, flag_in(asked, "compose_defaults", fallback));
  if (has) TRY_VOID(state.cluster.require(kFeature));
  if (parsed.compose_defaults.value_or(has) != has) {
    // Earlier releases ignored the key, so a file that has it must stay deployable.
    warnings.push_back("warning: x-clouduler.compose_defaults: this key is ignored: " +
                       (is_supported ? "the request overrides it, but only for this deploy"
                                     : kFeature.refusal(state.cluster.format_level)));
  }
  if (row != state.stacks.end() && has != had) warnings.push_back(defaults_change_note(stack, has));
  parsed.spec.has_compose_defaults = has;
  parsed.spec.is_swarm = has && parsed.is_swarm;
  if (!has) ignore_dependency_restarts(parsed.spec, warnings);
  return {};
}

}  // namespace drivers
