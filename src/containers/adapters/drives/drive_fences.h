#pragma once

#include <map>
#include <string>

#include "containers/adapters/ceph/ceph_blocklist.h"
#include "containers/adapters/drives/fence_command.h"

namespace adapters {

/// Fences a managed mount with Ceph's blocklist, and any other mount with the drive's
/// fence_command. Each drive has its own threads.
class DriveFences final : public ports::StorageFence {
 public:
  void add_command(const std::string& drive, const FenceCommands::Words& command);
  void add_ceph(const std::string& drive, const CephOptions& options);

  bool covers(const std::string& drive) const override;
  ports::Task<core::Result<void>> shut_out(std::string drive, ports::SilentNode node) override;

  /// check_blocklist_access() for a drive that add_ceph() has added.
  ports::Task<core::Result<void>> check_ceph_access(const std::string& drive);

 private:
  struct Ceph {
    CephAccess access;
    WorkerPool threads{3};  // Several nodes can fail together.
  };

  std::map<std::string, FenceCommands> commands_;
  std::map<std::string, Ceph> ceph_;
};

}  // namespace adapters
