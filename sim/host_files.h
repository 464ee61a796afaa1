#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "ports/host_files.h"
#include "sim/draw.h"
#include "sim/world.h"

namespace sim {

/// The cluster's generation that each replicated drive bears, by its id. What all machines share.
using DriveMarks = std::map<std::string, std::uint64_t>;

/// The drives and files of one machine. Kept by the world: they survive the daemon.
class SimHostFiles final : public ports::HostFiles {
 public:
  /// Without `marks` all is of the first generation.
  SimHostFiles(SimWorld& world, DriveMarks* marks) : world_(world), marks_(marks) {}

  std::map<std::string, ports::HostDrive> mounted;  // What is not in here is not there.
  std::uint64_t generation = 1;                     // Of the node that runs here.

  /// Looks at the marks now and then, as long as the daemon runs.
  ports::Task<void> run() {
    for (;;) {
      seen_.clear();
      (void)drives();
      co_await world_.pass(
          draw_time(world_.random(), std::chrono::seconds(2), std::chrono::seconds(5)));
    }
  }

  /// As the daemon found them when it last looked.
  std::map<std::string, ports::HostDrive> drives() const override {
    std::map<std::string, ports::HostDrive> found = mounted;
    std::erase_if(seen_, [this](const auto& one) { return !mounted.contains(one.first); });
    for (auto& [name, drive] : found) {
      if (marks_ == nullptr || !drive.is_replicated) continue;
      const auto [seen, is_new] = seen_.try_emplace(name, generation);
      if (is_new) {
        std::uint64_t& mark = (*marks_)[drive.id];
        seen->second = mark = std::max(mark, generation);
      }
      drive.generation = seen->second;
    }
    return found;
  }

  ports::Task<core::Result<std::string>> prepare(std::string drive, std::string path) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    const auto found = mounted.find(drive);
    if (found == mounted.end()) {
      co_return core::fail(core::Errc::unavailable, "drive " + drive + " is not mounted");
    }
    co_return found->second.path + "/" + path;
  }

  ports::Task<core::Result<std::string>> keep(std::string content,
                                              bool /*is_executable*/) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    co_return "/files/" + std::to_string(std::hash<std::string>()(content));
  }

 private:
  SimWorld& world_;
  DriveMarks* marks_;
  mutable std::map<std::string, std::uint64_t> seen_;  // By name.
};

}  // namespace sim
