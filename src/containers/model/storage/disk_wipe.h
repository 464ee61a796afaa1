#pragma once

#include <string>

#include "containers/model/storage/ceph_changes.h"

namespace container {

struct WipeRequest {
  std::string device = {};  // A path, or the UUID of an OSD.
  std::string fsid = {};    // The operator's consent to destroy the data of that Ceph cluster.
  bool operator==(const WipeRequest&) const = default;
};

/// The inputs of the decision, as read on the device's node.
struct WipeFacts {
  CephSetup setup;
  LabelledDisk label;
  DeviceFacts device;
  std::optional<CephReport> report;  // Of the cluster `setup.fsid`. None: it does not respond.
};

/// Why the device must not be wiped, regardless of the cluster in its label. Empty: it may be.
std::string wipe_obstacle(const DeviceFacts& device);

/// Allows to erase a stopped OSD that Ceph has released, or whose cluster the request names. The
/// row does not change, and need not exist.
core::Result<CephChange> plan_storage_wipe(const CephRow& row, const std::string& node,
                                           const WipeRequest& request, const WipeFacts& facts);

}  // namespace container
