#include "containers/model/state/format.h"

#include <algorithm>
#include <variant>

#include "base/core/encoding/codec.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"

namespace container {
namespace {

bool has_sealed_environment(const StackSpec& spec) {
  return std::any_of(spec.services.begin(), spec.services.end(), [](const auto& service) {
    return !service.second.sealed_environment.empty();
  });
}

bool has_digest(const StackSpec& spec) {
  return std::any_of(spec.services.begin(), spec.services.end(),
                     [](const auto& service) { return !service.second.digest.empty(); });
}

bool has_exposed_or_uncopied(const StackSpec& spec) {
  return std::any_of(spec.services.begin(), spec.services.end(), [](const auto& service) {
    return !service.second.engine.exposed.empty() ||
           std::ranges::any_of(service.second.mounts, &Mount::is_uncopied);
  });
}

bool has_first_start_options(const StackSpec& spec) {
  return std::any_of(spec.services.begin(), spec.services.end(), [](const auto& service) {
    return std::ranges::any_of(service.second.mounts, [](const Mount& mount) {
      return mount.creates_source || (mount.kind == MountKind::drive && mount.is_uncopied);
    });
  });
}

bool has_network_options(const StackSpec& spec) {
  const auto has_mode = [](const PublishedPort& port) {
    return port.mode != PortMode::unspecified;
  };
  const auto has_option = [&](const auto& service) {
    return service.second.is_dns_round_robin || std::ranges::any_of(service.second.ports, has_mode);
  };
  return std::ranges::any_of(spec.services, has_option) ||
         std::ranges::any_of(spec.networks, [](const auto& one) { return one.second.is_cluster; });
}

}  // namespace

void drop_update_options(StackSpec& spec) {
  for (auto& [name, service] : spec.services) {
    service.update = {};
    service.rollback.reset();
    service.has_placeholders = false;
  }
}

bool needs_operations_format(const StackSpec& spec) {
  const auto is_uploaded = [](const Mount& mount) {
    return mount.upload || mount.kind == MountKind::directory;
  };
  return std::ranges::any_of(spec.services, [&](const auto& entry) {
    const ServiceSpec& service = entry.second;
    return service.update != UpdatePolicy() || service.rollback || service.stop_delay_ms ||
           service.replaces_unhealthy || service.is_job || service.runs_once ||
           service.has_placeholders || !service.image_id.empty() ||
           !network_owner(service).empty() || std::ranges::any_of(service.mounts, is_uploaded);
  });
}

void drop_exposed_and_uncopied(StackSpec& spec) {
  for (auto& [name, service] : spec.services) {
    service.engine.exposed.clear();
    for (Mount& mount : service.mounts) mount.is_uncopied = false;
  }
}

std::uint32_t format_of(const Command& command) {
  // Raises the level itself, once all nodes read it.
  if (std::holds_alternative<SetFormatLevel>(command)) return kOldestFormat;
  if (const auto* deploy = std::get_if<DeployStack>(&command)) {
    const bool has_new_inputs =
        deploy->inputs && core::codec::fields_of(*deploy->inputs) > StackInputs::kFieldsAtFirst;
    if (deploy->cause != DeployCause() || deploy->base != core::Index{} || has_new_inputs ||
        needs_operations_format(deploy->spec)) {
      return feature::kOperations.level;
    }
    if (has_network_options(deploy->spec)) return feature::kClusterNetwork.level;
    if (has_first_start_options(deploy->spec)) return feature::kInstanceVolumes.level;
    if (deploy->is_new) return feature::kDefaultDrive.level;
    if (has_exposed_or_uncopied(deploy->spec)) return feature::kExposedPorts.level;
    if (has_sealed_environment(deploy->spec)) return feature::kSealedEnvironments.level;
    return has_digest(deploy->spec) || deploy->inputs ? 2 : 1;
  }
  const auto* withdrawal = std::get_if<WithdrawInstance>(&command);
  if (withdrawal != nullptr && withdrawal->keeps_serving) return feature::kOperations.level;
  const auto* failover = std::get_if<SetFailoverSettings>(&command);
  if (failover != nullptr && failover->settings.drive_timeout_ms != 0) {
    return feature::kStorageFencing.level;
  }
  constexpr std::size_t kCommandsOf1 = 25;
  constexpr std::size_t kCommandsOf2 = 32;
  constexpr std::size_t kCommandsOf3 = 34;
  constexpr std::size_t kCommandsOf4 = 35;
  constexpr std::size_t kCommandsOf6 = 42;
  constexpr std::size_t kCommandsOf7 = 47;
  if (command.index() >= kCommandsOf7) return feature::kStorageFencing.level;
  if (command.index() >= kCommandsOf6) return feature::kOperations.level;
  if (command.index() >= kCommandsOf4) return feature::kClusterNetwork.level;
  if (command.index() >= kCommandsOf3) return 4;
  if (command.index() >= kCommandsOf2) return 3;
  return command.index() < kCommandsOf1 ? 1 : 2;
}

}  // namespace container
