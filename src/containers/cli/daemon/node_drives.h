#pragma once

#include <string>

#include "containers/adapters/drives/drive_fences.h"
#include "containers/adapters/drives/drive_files.h"
#include "containers/cli/daemon/node_config.h"

namespace app {

/// The daemon's adapters for the configured drives.
class NodeDrives {
 public:
  NodeDrives(const ports::asio::any_io_executor& executor, ports::Timers& timers,
             const NodeConfig& config, std::uint64_t generation, const std::string& run_dir);

  /// Starts the probes, and waits briefly for their first results.
  ports::Task<void> start();

  /// Adds a managed drive while the daemon runs, unless it has one of that name.
  void add(const std::string& name, const DriveConfig& drive);

  adapters::DriveFiles& files() { return files_; }
  adapters::DriveFences& fences() { return fences_; }

 private:
  ports::Task<void> check_fence(std::string drive);

  const ports::asio::any_io_executor executor_;
  ports::Timers& timers_;
  adapters::DriveFiles files_;
  adapters::DriveFences fences_;
};

/// Returns the ID of a drive that the operator has mounted, and fails if the drive hangs. With
/// `may_mark`, a drive without an ID gets one.
core::Result<std::string> drive_id_at(const std::string& path, bool may_mark);

}  // namespace app
