#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/adapters/files/worker_pool.h"
#include "containers/adapters/ceph/ceph_options.h"
#include "containers/ports/ceph_host.h"

namespace adapters {

/// The distribution's Ceph on this machine.
class LocalCephHost final : public ports::CephHost {
 public:
  struct Options {
    std::string address;   // This node's IP address.
    std::string obstacle;  // CephSetup::obstacle, if the node's configuration has one.
    bool has_drive = false;
    std::string drive_path;
    CephClientKind client = CephClientKind::automatic;
    /// Gives the node the drive, now and after a restart. Runs on the caller's thread.
    std::function<core::Result<void>()> add_drive;
  };

  explicit LocalCephHost(Options options) : options_(std::move(options)) {}

  ports::Task<core::Result<container::CephSetup>> setup() override;
  ports::Task<core::Result<container::HostSurvey>> survey(
      container::SurveyRequest request) override;
  ports::Task<core::Result<container::CephReport>> report(container::ReportScope scope) override;
  ports::Task<core::Result<container::HostInventory>> inventory(
      container::InventoryRequest request) override;
  ports::Task<core::Result<void>> run(container::CephStep step) override;
  ports::Task<core::Result<std::string>> admin_keyring() override;
  ports::Task<core::Result<container::BucketKeys>> create_bucket(std::string name) override;
  ports::Task<core::Result<std::string>> create_pool(std::string name) override;

 private:
  Options options_;
  WorkerPool steps_{1};
  WorkerPool queries_{4};  // The keeper, the evictor and two requests can ask Ceph together.
  WorkerPool buckets_{1};
  WorkerPool disks_{2};
  WorkerPool labels_{1};
  /// Each waiting inventory holds a copy, which limits their number while a disk hangs.
  std::shared_ptr<int> inventories_ = std::make_shared<int>();
};

}  // namespace adapters
