#pragma once

#include <map>
#include <string>
#include <vector>

#include "containers/ports/memory_files.h"
#include "sim/base/world.h"

namespace sim {

/// The memory of one machine that files lie in. Kept by the world: they survive the daemon.
class SimMemoryFiles final : public ports::MemoryFiles {
 public:
  explicit SimMemoryFiles(SimWorld& world) : world_(world) {}

  std::map<std::string, std::vector<ports::MemoryFile>> files;  // By owner.

  ports::Task<core::Result<std::vector<std::string>>> put(
      std::string owner, std::vector<ports::MemoryFile> its) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    std::vector<std::string> paths;
    for (std::size_t i = 0; i < its.size(); ++i) {
      paths.push_back("/memory/" + owner + "/" + std::to_string(i));
    }
    files[owner] = std::move(its);
    co_return paths;
  }

  ports::Task<core::Result<void>> remove(std::string owner) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    files.erase(owner);
    co_return core::Result<void>();
  }

  ports::Task<core::Result<std::vector<std::string>>> owners() override {
    co_await world_.pass(std::chrono::milliseconds(1));
    std::vector<std::string> all;
    for (const auto& [owner, its] : files) all.push_back(owner);
    co_return all;
  }

 private:
  SimWorld& world_;
};

}  // namespace sim
