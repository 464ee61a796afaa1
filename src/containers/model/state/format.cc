#include "containers/model/state/format.h"

#include <algorithm>
#include <array>
#include <variant>

#include "base/core/encoding/codec.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/service_fields.h"
#include "containers/model/state/features.h"
#include "containers/model/uploads/upload_refs.h"

namespace container {
namespace {

constexpr std::size_t count_described_fields() {
  std::size_t count = 1;  // ServiceSpec::engine has no row of its own.
  describe_service([&count](auto, const ServiceField&) { ++count; });
  return count;
}
static_assert(count_described_fields() ==
                  boost::pfr::tuple_size_v<ServiceSpec> + boost::pfr::tuple_size_v<EngineOptions>,
              "each field of ServiceSpec and EngineOptions needs one row in spec/service_fields.h");

std::uint32_t format_of_mount(const Mount& mount) {
  if (mount.host_path != HostPath::unknown) return feature::kFailoverGroups.level;
  if (!mount.subpath.empty() || !mount.tmpfs_options.empty() || !mount.propagation.empty()) {
    return feature::kComposeParity.level;
  }
  if (!mount.streamed.empty()) return feature::kVolumeRows.level;
  if (mount.upload || mount.kind == MountKind::directory) return feature::kOperations.level;
  if (mount.creates_source || (mount.kind == MountKind::drive && mount.is_uncopied)) {
    return feature::kInstanceVolumes.level;
  }
  return mount.is_uncopied ? feature::kExposedPorts.level : kOldestFormat;
}

std::uint32_t format_of_deploy(const DeployStack& deploy) {
  std::uint32_t level = kOldestFormat;
  const auto need = [&level](std::uint32_t other) { level = std::max(level, other); };
  for (const auto& [name, service] : deploy.spec.services) {
    zip_service_fields(service, {},
                       [&](const ServiceField& field, const auto& value, const auto& unset) {
                         if (value != unset) need(field.level);
                       });
    // These fields are in the first format, but some of their values are not.
    for (const Mount& mount : service.mounts) {
      need(format_of_mount(mount));
      if (has_driver(deploy.spec, mount) || is_shared_anonymous(service, mount)) {
        need(feature::kComposeParity.level);
      }
    }
    for (const PublishedPort& port : service.ports) {
      if (port.mode != PortMode::unspecified) need(feature::kClusterNetwork.level);
    }
    for (const Dependency& dependency : service.depends_on) {
      if (dependency.restarts) need(feature::kComposeParity.level);
    }
    if (std::ranges::any_of(service.files, &FileUse::has_source_mode)) {
      need(feature::kComposeParity.level);
    }
    if (!network_owner(service).empty()) need(feature::kOperations.level);
  }
  for (const auto& [key, network] : deploy.spec.networks) {
    if (network.is_cluster) need(feature::kClusterNetwork.level);
  }
  if (deploy.spec.has_compose_defaults) need(feature::kComposeParity.level);
  if (deploy.spec.resolved || !deploy.homes.empty()) need(feature::kFailoverGroups.level);
  if (deploy.inputs) need(feature::kImagePins.level);
  if (!uploads_of(deploy.spec, deploy.inputs).empty()) need(feature::kUploadStore.level);
  if (deploy.is_new) need(feature::kDefaultDrive.level);
  if (deploy.volumes != VolumeChanges() || deploy.stops || !deploy.stopped_services.empty() ||
      deploy.ignores_sources || !deploy.followed.empty()) {
    need(feature::kVolumeRows.level);
  }
  const bool has_new_inputs =
      deploy.inputs && core::codec::fields_of(*deploy.inputs) > StackInputs::kFieldsAtFirst;
  if (deploy.cause != DeployCause() || deploy.base != core::Index{} || has_new_inputs) {
    need(feature::kOperations.level);
  }
  return level;
}

}  // namespace

bool drop_ignorable_fields(StackSpec& spec, std::uint32_t level) {
  const StackSpec whole = spec;
  for (auto& [name, service] : spec.services) {
    zip_service_fields(service, {}, [&](const ServiceField& field, auto& value, const auto& unset) {
      if (field.level == level && field.below_level == BelowLevel::ignore) value = unset;
    });
    if (level != feature::kExposedPorts.level) continue;
    for (Mount& mount : service.mounts) mount.is_uncopied = false;
  }
  return spec != whole;
}

std::uint32_t format_of(const Command& command) {
  // Raises the level itself, once all nodes read it.
  if (std::holds_alternative<SetFormatLevel>(command)) return kOldestFormat;
  if (const auto* deploy = std::get_if<DeployStack>(&command)) return format_of_deploy(*deploy);
  const auto* withdrawal = std::get_if<WithdrawInstance>(&command);
  if (withdrawal != nullptr && withdrawal->runs_again) return feature::kComposeParity.level;
  if (withdrawal != nullptr && withdrawal->keeps_serving) return feature::kOperations.level;
  const auto* failover = std::get_if<SetFailoverSettings>(&command);
  if (failover != nullptr && failover->settings.is_stop_grace_set) return feature::kOneGrace.level;
  if (failover != nullptr && failover->settings.drive_timeout_ms != 0) {
    return feature::kStorageFencing.level;
  }
  const auto* report = std::get_if<ReportVolumes>(&command);
  if (report != nullptr && report->image_volumes) return feature::kFailoverGroups.level;
  const auto* start = std::get_if<SetStopped>(&command);
  if (start != nullptr && !start->homes.empty()) return feature::kFailoverGroups.level;
  const auto* begin = std::get_if<BeginVolumeJob>(&command);
  if (begin != nullptr && begin->job.kind >= VolumeJob::Kind::backup) {
    return feature::kVolumeBackups.level;
  }
  // Commands are only ever appended. These are the numbers of commands at levels 1, 2 and so on.
  constexpr std::array<std::size_t, kNewestFormat> kCommands{25, 32, 34, 35, 35, 42,
                                                             47, 52, 59, 65, 76};
  static_assert(kCommands.back() == std::variant_size_v<Command>, "a new command needs a level");
  const auto earlier = std::ranges::upper_bound(kCommands, command.index()) - kCommands.begin();
  return kOldestFormat + static_cast<std::uint32_t>(earlier);
}

}  // namespace container
