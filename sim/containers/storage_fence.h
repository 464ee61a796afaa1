#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "containers/ports/storage_fence.h"
#include "sim/base/world.h"

namespace sim {

/// Storage that all machines reach, and that can keep them out.
class SimStorageFence final : public ports::StorageFence {
 public:
  explicit SimStorageFence(SimWorld& world) : world_(world) {}

  std::set<std::string> drives;        // Those that it covers.
  std::optional<core::Error> failure;  // What whoever asks hears.
  core::Time takes = std::chrono::milliseconds(20);
  // Since when the storage rejects a whole machine, or one client.
  std::map<std::pair<std::string, core::NodeId>, core::Time> shut_out_of;
  std::map<std::string, core::Time> blocklist;

  bool covers(const std::string& drive) const override { return drives.contains(drive); }

  ports::Task<core::Result<void>> shut_out(std::string drive, ports::SilentNode node) override {
    co_await world_.pass(takes);
    if (failure) co_return std::unexpected(*failure);
    if (node.client.empty()) {
      shut_out_of.try_emplace({std::move(drive), node.id}, world_.now());
    } else {
      blocklist.try_emplace(node.client, world_.now());
    }
    co_return core::Result<void>();
  }

 private:
  SimWorld& world_;
};

}  // namespace sim
