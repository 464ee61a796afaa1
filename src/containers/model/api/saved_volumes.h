#pragma once

#include <cstdint>
#include <map>

#include "containers/model/api/common.h"

// The volume records of a backup, which a restore sends to the cluster.

namespace api {

struct SavedVolume {
  static constexpr bool kIgnoresUnknownFields = true;
  std::string name;
  OneOf<"named", "anonymous", "image", "bind", "drive-path"> type;
  Defaulted<std::string> stack;
  Defaulted<std::string> node;
  Defaulted<std::string> drive;
  Added<std::string> path;  // Empty for the root of a drive.
  Defaulted<Strings> users;
  Defaulted<std::string> target;
  Defaulted<std::string> image;
  Defaulted<std::string> seed_source;
  Defaulted<std::string> seed_digest;
  Defaulted<bool> inferred;
  Defaulted<bool> driver;
  Defaulted<bool> retired;
};

struct SavedPolicy {
  static constexpr bool kIgnoresUnknownFields = true;
  std::optional<std::string> method{};
  Defaulted<Strings> command;
  Defaulted<std::string> service;
  std::optional<std::uint64_t> quota_bytes;
};

/// This is also the stored format of a backup's volumes.json.
struct SavedVolumes {
  static constexpr bool kIgnoresUnknownFields = true;
  std::vector<SavedVolume> volumes{};
  std::optional<std::map<std::string, std::string>> aliases{};  // Volume names, by address.
  Defaulted<std::map<std::string, SavedPolicy>> policies{};
};

struct VolumeRecordRestore {
  Inline<SavedVolumes> saved;
  Defaulted<bool> dry_run{};
};

struct AddedVolumeRecord {
  std::string name;
  std::string location;
};

struct VolumeRecordsRestored {
  Change change;
  std::vector<AddedVolumeRecord> added{};
  Strings warnings{};
};

}  // namespace api
