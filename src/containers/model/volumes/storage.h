#pragma once

#include <compare>
#include <map>
#include <string>
#include <vector>

namespace container {

// Stored, or sent between nodes: fields are only ever appended.

/// Where a node finds a volume's files.
struct Storage {
  std::string drive = {};  // Empty: a Docker volume.
  std::string path = {};   // The path on the drive, or the name of the Docker volume.
  /// In a survey, an absolute `path` without a drive is a path of the node itself.
  bool is_host_path() const { return drive.empty() && path.starts_with('/'); }
  auto operator<=>(const Storage&) const = default;
};

/// A container that mounts a storage. The cluster need not have created it.
struct StorageUser {
  std::string name;
  std::string cluster = {};  // The value of its cluster label; empty: it has none.
  bool is_running = false;   // Also if it is paused or restarting.
  bool is_writer = false;
  bool operator==(const StorageUser&) const = default;
};

/// A storage as a node finds it.
struct StorageState {
  bool exists = false;
  bool is_empty = false;                           // False if the node cannot read the directory.
  bool is_file = false;                            // It holds the single file of a relative bind.
  std::map<std::string, std::string> labels = {};  // Of a Docker volume.
  std::vector<StorageUser> users = {};
  bool has_driver = false;  // A Docker volume whose driver or options keep its files elsewhere.
  /// From feature::kComposeParity, a survey has these in the form of VolumeSpec.
  std::string driver = {};
  std::string sealed_options = {};
  static constexpr std::size_t kFieldsAtFirst = 6;
  bool operator==(const StorageState&) const = default;
};

}  // namespace container
