#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/api/common.h"

// Volumes, volume jobs and drives.

namespace api {

struct RunningVolumeJob {
  std::uint64_t id;
  std::string kind;
  Nullable<std::string> to;
};

struct VolumeRecord {
  std::string type;
  std::string phase;
  Strings writers;
  std::string location;
  Nullable<std::string> drive;
  std::string path;
  Nullable<std::string> target;
  Nullable<std::string> source;
  Nullable<RunningVolumeJob> job;
};

struct Volume {
  std::string name;
  std::string node;  // Empty on a replicated drive.
  std::string stack;
  std::string kind;
  bool in_use;
  Strings used_by;
  std::optional<Inline<VolumeRecord>> record{};
};

struct VolumeList {
  std::vector<Volume> volumes;
  Strings warnings;
};

struct RemovedVolumeRecord {
  std::string location;
  bool forgotten;
  Strings warnings{};
};

struct VolumeRemoved {
  std::string removed;
  std::string node;
  std::optional<Inline<RemovedVolumeRecord>> record{};
};

/// A volume that keeps instances on its node.
struct HoldingVolume {
  std::string name;
  Strings instances;
};

struct HoldingVolumeList {
  std::vector<HoldingVolume> volumes;
};

struct NewVolumeJob {
  OneOf<"move", "import", "export"> kind;
  std::string volume;
  std::optional<std::string> node{};
  std::optional<std::string> to{};  // Only for a move.
  Defaulted<bool> replace{};        // Only for an import.
  Defaulted<bool> live{};           // Only for an export.
  Defaulted<bool> dry_run{};
};

struct JobVolume {
  std::string name;
  std::string location;
  Nullable<std::string> old_copy;
  Defaulted<std::string> snapshot;
};

struct VolumeJobProgress {
  OneOf<"waiting", "stopping", "copying", "verifying"> step;
  std::uint64_t bytes;
  Nullable<std::string> problem;
};

struct VolumeJob {
  std::uint64_t id;  // 0 if the job is only planned.
  std::string kind;
  OneOf<"running", "switching", "done", "failed"> state;
  std::string worker;
  std::vector<JobVolume> volumes;
  Nullable<std::string> error;
  Strings warnings;
  Nullable<std::string> changed_at;
  std::optional<Strings> instances{};  // Only the list of jobs omits them.
  std::optional<bool> replaces_data{};
  std::optional<Inline<VolumeJobProgress>> progress{};
};

struct VolumeJobList {
  std::vector<VolumeJob> jobs;
};

struct ArchiveReceived {
  std::uint64_t received;
};

struct DriveMount {
  std::string node;
  std::string state;
  Nullable<std::uint64_t> free_bytes;
  Nullable<std::uint64_t> total_bytes;
  std::string client;
  std::string problem;
};

struct Drive {
  std::string name;
  bool replicated;
  bool default_;
  OneOf<"none", "command", "cephfs"> fence;
  std::vector<DriveMount> nodes{};
};

struct DriveList {
  std::vector<Drive> drives;
};

}  // namespace api
