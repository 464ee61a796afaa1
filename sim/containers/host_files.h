#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/core/encoding/codec.h"
#include "containers/model/volumes/storage.h"
#include "containers/ports/host_files.h"
#include "sim/base/draw.h"
#include "sim/base/world.h"

namespace sim {

/// The cluster's generation that each replicated drive bears, by its id. What all machines share.
using DriveMarks = std::map<std::string, std::uint64_t>;

/// The drives and files of one machine. Kept by the world: they survive the daemon.
class SimHostFiles final : public ports::HostFiles {
 public:
  /// Without `marks` all is of the first generation.
  /// `missing_paths` is that of the machine.
  SimHostFiles(SimWorld& world, DriveMarks* marks, std::set<std::string>& missing_paths)
      : world_(world), marks_(marks), missing_paths_(missing_paths) {}

  std::set<std::string> seeded;  // Directories on drives that this machine has seeded.
  std::set<std::string> staged;  // Tokens of seedings in progress.
  std::map<std::string, ports::SharedUpload> uploads;  // By the path that each one seeded.
  std::map<std::string, ports::HostDrive> mounted;     // What is not in here is not there.
  core::Time copy_time{0};                             // Of commit_seed().
  std::uint64_t generation = 1;                        // Of the node that runs here.
  std::function<bool(const std::string&)> responds = [](const std::string&) { return true; };
  /// Called with the drive and the path of each directory that prepare() provides.
  std::function<void(const std::string&, const std::string&)> on_directory =
      [](const std::string&, const std::string&) {};
  /// Called with the storage of each seed_path(), and the directory of each seeded Docker volume.
  std::function<void(const container::Storage&, const container::Upload&)> on_drive_seed =
      [](const container::Storage&, const container::Upload&) {};
  std::function<void(const std::string&, const container::Upload&)> on_volume_seed =
      [](const std::string&, const container::Upload&) {};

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
    std::erase_if(found, [this](const auto& one) { return !responds(one.first); });
    std::erase_if(seen_, [&found](const auto& one) { return !found.contains(one.first); });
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
    if (found == mounted.end() || !responds(drive)) {
      co_return core::fail(core::Errc::unavailable, "drive " + drive + " is not mounted");
    }
    on_directory(drive, path);
    co_return found->second.path + "/" + path;
  }

  ports::Task<core::Result<ports::Subpath>> find_subpath(std::string root,
                                                         std::string path) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    const std::string whole = root + "/" + path;
    if (missing_paths_.contains(whole)) {
      co_return core::fail(core::Errc::invalid, "it does not exist");
    }
    co_return ports::Subpath{whole};
  }

  ports::Task<core::Result<std::optional<std::string>>> begin_seed(std::string drive,
                                                                   std::string path,
                                                                   std::string token) override {
    CO_TRY(const std::string directory, co_await prepare(std::move(drive), std::move(path)));
    if (seeded.contains(directory)) co_return std::nullopt;
    staged.insert(token);
    co_return "/staged/" + token;
  }

  ports::Task<core::Result<void>> commit_seed(std::string drive, std::string path,
                                              std::string token) override {
    if (copy_time > core::Time(0)) co_await world_.pass(copy_time);
    CO_TRY(const std::string directory, co_await prepare(std::move(drive), std::move(path)));
    if (staged.erase(token) > 0) seeded.insert(directory);
    co_return core::Result<void>();
  }

  std::string seed_progress(const std::string& /*drive*/, const std::string& token) const override {
    return staged.contains(token) ? "1 of 2 files" : "";
  }

  ports::Task<core::Result<void>> abort_seed(std::string drive, std::string path,
                                             std::string token) override {
    CO_TRY_VOID(co_await prepare(std::move(drive), std::move(path)));
    staged.erase(token);
    co_return core::Result<void>();
  }

  ports::Task<core::Result<void>> create_once(std::string path, std::string owner,
                                              std::uint64_t version) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    const auto [known, is_new] = prepared_.try_emplace(owner + " " + path, version);
    if (is_new || known->second != version) missing_paths_.erase(path);
    known->second = version;
    co_return core::Result<void>();
  }

  ports::Task<core::Result<std::string>> keep(std::string content,
                                              bool /*is_executable*/) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    co_return "/files/" + std::to_string(std::hash<std::string>()(content));
  }

  ports::Task<core::Result<std::string>> keep_directory(ports::SharedUpload upload,
                                                        std::string /*token*/) override {
    return keep(core::encoded(*upload), false);
  }

  ports::Task<core::Result<void>> seed_path(std::string drive, std::string path,
                                            ports::SharedUpload upload,
                                            std::string /*token*/) override {
    if (mounted.contains(drive) && responds(drive)) on_drive_seed({drive, path}, *upload);
    CO_TRY(const std::string directory, co_await prepare(std::move(drive), std::move(path)));
    uploads.try_emplace(directory, upload);
    co_return core::Result<void>();
  }

  ports::Task<core::Result<void>> begin_volume_seed(std::string token) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    staged.insert(token);
    co_return core::Result<void>();
  }

  ports::Task<core::Result<void>> finish_volume_seed(std::string token, std::string directory,
                                                     ports::SharedUpload upload) override {
    co_await world_.pass(std::chrono::milliseconds(1));
    if (!staged.contains(token)) co_return core::Result<void>();
    if (!upload) co_return core::fail(core::Errc::invalid, "its seeding was interrupted");
    uploads.insert_or_assign(directory, upload);
    on_volume_seed(directory, *upload);
    staged.erase(token);
    co_return core::Result<void>();
  }

 private:
  SimWorld& world_;
  DriveMarks* marks_;
  std::set<std::string>& missing_paths_;
  std::map<std::string, std::uint64_t> prepared_;      // Versions by owner and path.
  mutable std::map<std::string, std::uint64_t> seen_;  // By name.
};

}  // namespace sim
