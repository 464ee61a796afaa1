#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// Instance volumes take the place of Docker's anonymous volumes: one for each VOLUME of the image
// that the compose file does not mount, and one for each volume without a name. The next container
// on the same node mounts the same volume. After a move the instance gets a new one, even on a node
// where it ran before, because the data there is out of date. No instance volume is ever deleted.
//
// The only record of them is the labels of Docker volumes. An anonymous volume of an earlier
// release cannot be labelled, so an empty volume with the labels points to it.

/// Bounds the size of a node's facts in the command log.
inline constexpr std::size_t kMaxReportedVolumes = 500;

/// The labels of one Docker volume.
struct VolumeRecord {
  InstanceVolume volume;
  std::uint64_t epoch = 0;  // Of the run for which the record was created.
  bool is_pointer = false;  // The data is in another volume, an anonymous one.
  bool operator==(const VolumeRecord&) const = default;
};

/// The record of a new, empty volume.
VolumeRecord new_volume_record(const core::ClusterIdentity& cluster, const Run& run,
                               std::uint64_t arrived, const std::string& target);

/// The record for the anonymous volume `name` that a container of `run` mounts.
VolumeRecord pointer_record(const Run& run, const std::string& target, const std::string& name);

/// The name of the Docker volume that carries the record's labels.
std::string record_name(const core::ClusterIdentity& cluster, const VolumeRecord& record);

Texts record_labels(const core::ClusterIdentity& cluster, const VolumeRecord& record);

/// Returns none if the labels are not those of an instance volume.
std::optional<VolumeRecord> parse_record(const std::string& name, const Texts& labels);

/// Whether Docker generated this volume name.
bool is_anonymous_volume(std::string_view name);

/// Whether Docker or record_name() generated this volume name.
bool is_instance_volume(std::string_view name);

/// The container paths that need an instance volume, given the image's VOLUME paths.
Words instance_volume_targets(const ServiceSpec& service, const Words& image_volumes);

/// The volume that the instance must mount at `target`; null if it needs a new one.
const VolumeRecord* find_record(const std::vector<VolumeRecord>& records,
                                const InstanceKey& instance, std::uint64_t arrived,
                                const std::string& target);

/// Whether the instance uses this volume of `node`, or will at its next start there.
bool is_in_use(const State& state, core::NodeId node, const InstanceVolume& volume);

}  // namespace container
