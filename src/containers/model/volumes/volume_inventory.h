#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// Decides which Docker volumes of a node belong to the cluster, and which of those are in use.

/// A volume as Docker lists it.
struct FoundVolume {
  std::string name;
  Texts labels = {};
  bool is_mounted = false;  // A container, running or not, mounts it.
};

/// Sent between nodes: fields are only ever appended.
struct VolumeEntry {
  enum class Kind : std::uint8_t {
    named,
    instance,    // See instance_volumes.h.
    unlabelled,  // Only its name, STACK_KEY, links it to a stack.
  };
  std::string name;
  std::string stack;
  Kind kind = Kind::named;
  Words used_by = {};  // Services as STACK.SERVICE, or the instance of an instance volume.
  bool is_mounted = false;
  Words pointers = {};  // The empty volumes that carry the labels of this anonymous volume.
  bool operator==(const VolumeEntry&) const = default;

  bool is_in_use() const { return is_mounted || !used_by.empty(); }
};

const char* name_of(VolumeEntry::Kind kind);

/// The name of the row whose storage is this Docker volume of the node; empty: there is none.
std::string recorded_name(const State& state, const std::string& node, const std::string& volume);

/// The cluster's volumes among all volumes of `node`, sorted by name.
std::vector<VolumeEntry> volume_inventory(const State& state, core::NodeId node,
                                          const std::vector<FoundVolume>& volumes);

}  // namespace container
