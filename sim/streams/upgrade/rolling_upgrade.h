#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "sim/streams/stream_node.h"

namespace sim {

/// The level for StreamNodeOptions::newest_format with which a seed begins, at least `oldest`.
std::uint32_t starting_stream_level(std::uint64_t seed,
                                    std::uint32_t oldest = cluster::kOldestFormat);

/// An operator who upgrades nodes that run an earlier release. The operator installs this build on
/// all nodes, restarts those that no fault has restarted since, and finalizes the upgrade.
class RollingUpgrade {
 public:
  RollingUpgrade(SimWorld& world, std::uint64_t seed) : world_(world), random_(seed) {}

  /// Ignores a node that already has this build.
  void add(StreamNode& node);

  /// Takes a step at a random time of the next `period`, and then continues by itself.
  void start_within(core::Time period);

  /// Also true if there was nothing to upgrade.
  bool is_done() const { return nodes_.empty(); }

  std::function<void()> on_finalized = [] {};

 private:
  struct Upgraded {
    StreamNode* node;
    std::uint64_t old_starts = 0;  // The node's starts with the earlier release.
  };

  void step();

  SimWorld& world_;
  core::Random random_;
  std::vector<Upgraded> nodes_;
  bool is_installed_ = false;
};

}  // namespace sim
