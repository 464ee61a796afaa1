#pragma once

#include <string>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/storage/ceph_settings.h"
#include "containers/model/storage/ceph_step.h"
#include "containers/model/storage/client_config.h"
#include "containers/model/storage/disk_wipe.h"

namespace ports {

/// Ceph's programs and files on this machine. Called from one thread. Only a call that reads or
/// writes a disk can take long, and it does not delay the calls that do not.
class CephHost {
 public:
  CephHost() = default;
  CephHost(const CephHost&) = delete;
  CephHost& operator=(const CephHost&) = delete;
  virtual ~CephHost() = default;

  /// Reads local files, and starts no program.
  virtual Task<core::Result<container::CephSetup>> setup() = 0;

  /// Changes nothing. The result has an entry for each requested device.
  virtual Task<core::Result<container::HostSurvey>> survey(container::SurveyRequest request) = 0;

  /// Reads the labels of disks, and changes nothing.
  virtual Task<core::Result<container::HostInventory>> inventory(
      container::InventoryRequest request) = 0;

  /// Asks Ceph now. Fails if its monitors do not respond, or if this machine has no keys.
  virtual Task<core::Result<container::CephReport>> report(container::ReportScope scope) = 0;

  /// After an error the step may be partly done. Repeating it completes it, and never formats a
  /// device whose OSD has been created. A step runs while it makes progress, or until the caller is
  /// cancelled.
  virtual Task<core::Result<void>> run(container::CephStep step) = 0;

  /// The text for the step install_keys on another machine.
  virtual Task<core::Result<std::string>> admin_keyring() = 0;

  /// Creates the bucket and an S3 user of the same name, unless they exist. Needs this machine's
  /// gateway.
  virtual Task<core::Result<container::BucketKeys>> create_bucket(std::string name) = 0;

  /// Creates the pool and a Ceph user of the same name that can access only it, unless they exist.
  /// Returns the user's key.
  virtual Task<core::Result<std::string>> create_pool(std::string name) = 0;
};

}  // namespace ports
