#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"

namespace ports {

struct StoredVolume {
  std::string name;
  std::map<std::string, std::string> labels = {};
  std::string path = {};    // The directory on this machine that holds its files.
  bool is_mounted = false;  // A container, running or not, mounts it. Only list() sets this.
  /// False: it has another driver than `local`, or driver options, so `path` may not hold its
  /// files.
  bool is_plain = true;
  std::string driver = {};  // Empty if the volume is plain.
  std::map<std::string, std::string> driver_options = {};
  bool operator==(const StoredVolume&) const = default;
};

/// The Docker volumes of this machine. Errors are those of ContainerEngine.
class VolumeStore {
 public:
  VolumeStore() = default;
  VolumeStore(const VolumeStore&) = delete;
  VolumeStore& operator=(const VolumeStore&) = delete;
  virtual ~VolumeStore() = default;

  /// All volumes, including those that Clouduler did not create.
  virtual Task<core::Result<std::vector<StoredVolume>>> list() = 0;

  /// Returns none if there is no volume of that name.
  virtual Task<core::Result<std::optional<StoredVolume>>> find(std::string name) = 0;

  /// Returns the new volume, or the existing one of that name with its own labels.
  virtual Task<core::Result<StoredVolume>> create(std::string name,
                                                  std::map<std::string, std::string> labels) = 0;

  /// Deletes the volume and its data. Succeeds if there is no such volume. conflict: a container
  /// uses it.
  virtual Task<core::Result<void>> remove(std::string name) = 0;
};

}  // namespace ports
