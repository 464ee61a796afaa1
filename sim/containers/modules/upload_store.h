#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "containers/ports/upload_store.h"
#include "sim/base/world.h"

namespace sim {

/// The uploads on one machine's disk. They survive the daemon and a loss of power.
class SimUploadStore final : public ports::UploadStore {
 public:
  explicit SimUploadStore(SimWorld& world) : world_(world) {}

  std::map<std::string, std::string> files;
  bool is_full = false;

  ports::Task<core::Result<void>> write(std::string name, std::string bytes) override {
    CO_TRY_VOID(co_await begin_call(name));
    if (is_full) co_return core::fail(core::Errc::full, "no space left on device");
    files[name] = std::move(bytes);
    co_return core::Result<void>();
  }

  ports::Task<core::Result<std::string>> read(std::string name, std::uint64_t offset,
                                              std::uint64_t limit) override {
    CO_TRY_VOID(co_await begin_call(name));
    const auto file = files.find(name);
    if (file == files.end()) co_return core::fail(core::Errc::not_found, "no such file: " + name);
    co_return file->second.substr(std::min<std::uint64_t>(offset, file->second.size()), limit);
  }

  ports::Task<core::Result<std::vector<std::string>>> list() override {
    co_await world_.pass(kCallTime);
    std::vector<std::string> names;
    names.reserve(files.size());
    for (const auto& [name, bytes] : files) names.push_back(name);
    co_return names;
  }

  ports::Task<core::Result<void>> remove(std::string name) override {
    CO_TRY_VOID(co_await begin_call(name));
    files.erase(name);
    co_return core::Result<void>();
  }

 private:
  static constexpr core::Time kCallTime = std::chrono::milliseconds(1);  // Equal times keep order.

  ports::Task<core::Result<void>> begin_call(std::string name) {
    co_await world_.pass(kCallTime);
    if (ports::is_upload_name(name)) co_return core::Result<void>();
    co_return core::fail(core::Errc::invalid, "invalid upload name '" + name + "'");
  }

  SimWorld& world_;
};

}  // namespace sim
