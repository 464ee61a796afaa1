#pragma once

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
  std::set<std::pair<std::string, core::NodeId>> shut_out_of;

  bool covers(const std::string& drive) const override { return drives.contains(drive); }

  ports::Task<core::Result<void>> shut_out(std::string drive, ports::SilentNode node) override {
    co_await world_.pass(std::chrono::milliseconds(20));
    if (failure) co_return tl::unexpected(*failure);
    shut_out_of.emplace(std::move(drive), node.id);
    co_return core::Result<void>();
  }

 private:
  SimWorld& world_;
};

}  // namespace sim
