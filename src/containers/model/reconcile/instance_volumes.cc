#include "containers/model/reconcile/instance_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/core/encoding/crc64.h"
#include "base/core/encoding/number.h"
#include "containers/model/compose/paths.h"
#include "containers/model/reconcile/labels.h"

namespace container {
namespace {

constexpr const char* kTarget = "io.clouduler.volume.target";
constexpr const char* kArrived = "io.clouduler.volume.arrived";
constexpr const char* kStoredIn = "io.clouduler.volume.stored-in";

constexpr std::size_t kAnonymousNameLength = 64;

}  // namespace

VolumeRecord new_volume_record(const core::ClusterIdentity& cluster, const Run& run,
                               std::uint64_t arrived, const std::string& target) {
  VolumeRecord record{
      .volume = {.name = {}, .instance = run.instance, .target = target, .arrived = arrived},
      .epoch = run.epoch};
  record.volume.name = record_name(cluster, record);
  return record;
}

VolumeRecord pointer_record(const Run& run, const std::string& target, const std::string& name) {
  // Releases that created anonymous volumes did not set InstanceRow::arrived.
  return {.volume = {.name = name, .instance = run.instance, .target = target, .arrived = 0},
          .epoch = run.epoch,
          .is_pointer = true};
}

std::string record_name(const core::ClusterIdentity& cluster, const VolumeRecord& record) {
  const InstanceVolume& volume = record.volume;
  const std::string key = fmt::format("{} {} {} {}", core::text_of(cluster), volume.arrived,
                                      record.is_pointer ? volume.name : "", volume.target);
  return fmt::format("{}_{:016x}", text_of(volume.instance), core::extend_crc64(0, key));
}

Texts record_labels(const core::ClusterIdentity& cluster, const VolumeRecord& record) {
  Texts labels = owner_labels(cluster, {record.volume.instance, record.epoch});
  labels[kTarget] = record.volume.target;
  labels[kArrived] = std::to_string(record.volume.arrived);
  if (record.is_pointer) labels[kStoredIn] = record.volume.name;
  return labels;
}

std::optional<VolumeRecord> parse_record(const std::string& name, const Texts& labels) {
  if (!labels.contains(kTarget) || !labels.contains(kArrived)) return std::nullopt;
  const auto arrived = core::parse_number<std::uint64_t>(labels.at(kArrived));
  if (!arrived) return std::nullopt;
  const Run run = from_labels(labels).run;
  const bool is_pointer = labels.contains(kStoredIn);
  return VolumeRecord{.volume = {.name = is_pointer ? labels.at(kStoredIn) : name,
                                 .instance = run.instance,
                                 .target = labels.at(kTarget),
                                 .arrived = *arrived},
                      .epoch = run.epoch,
                      .is_pointer = is_pointer};
}

bool is_anonymous_volume(std::string_view name) {
  return name.size() == kAnonymousNameLength &&
         name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

bool is_instance_volume(std::string_view name) {
  constexpr std::size_t kSuffixLength = 17;
  const std::size_t suffix = name.rfind('_');
  const bool has_suffix = suffix != std::string_view::npos && name.size() - suffix == kSuffixLength;
  return is_anonymous_volume(name) || (has_suffix && parse_instance_key(name.substr(0, suffix)));
}

Words instance_volume_targets(const ServiceSpec& service, const Words& image_volumes) {
  std::set<std::string> targets;
  for (const std::string& declared : image_volumes) {
    const auto path = compose::normalised(declared);
    if (path && !path->empty()) targets.insert("/" + *path);
  }
  for (const Mount& mount : service.mounts) {
    if (mount.kind == MountKind::volume && mount.source.empty()) {
      targets.insert(mount.target);
    } else {
      targets.erase(mount.target);
    }
  }
  for (const FileUse& use : service.files) targets.erase(use.target);
  return {targets.begin(), targets.end()};
}

const VolumeRecord* find_record(const std::vector<VolumeRecord>& records,
                                const InstanceKey& instance, std::uint64_t arrived,
                                const std::string& target) {
  // After a downgrade there may be two. The anonymous volume of the same run is then the newer one.
  const auto age = [](const VolumeRecord& one) { return std::pair(one.epoch, one.is_pointer); };
  const VolumeRecord* newest = nullptr;
  for (const VolumeRecord& record : records) {
    const InstanceVolume& volume = record.volume;
    if (volume.instance != instance || volume.arrived != arrived || volume.target != target) {
      continue;
    }
    if (newest == nullptr || age(record) > age(*newest)) newest = &record;
  }
  return newest;
}

bool is_in_use(const State& state, core::NodeId node, const InstanceVolume& volume) {
  const auto row = state.instances.find(volume.instance);
  return !volume.is_detached && row != state.instances.end() && row->second.last == node &&
         row->second.arrived == volume.arrived;
}

}  // namespace container
