#pragma once

#include <string>

#include "containers/model/storage/ceph_changes.h"

namespace container {

struct WipeRequest {
  std::string device = {};  // A path, or the UUID of an OSD.
  std::string fsid = {};    // The operator's consent to destroy the data of that Ceph cluster.
  bool operator==(const WipeRequest&) const = default;
};

/// What the device's node has found.
struct WipeFacts {
  CephSetup setup;
  LabelledDisk label;
  DeviceFacts device;
  std::optional<CephReport> report;  // Of the cluster `setup.fsid`. None: it does not respond.
};

/// Why the labels on the device must not be erased, whoever they belong to. Empty: they may be.
std::string wipe_obstacle(const DeviceFacts& device);

/// Allows to erase a stopped OSD that Ceph has released, or whose cluster the request names. The
/// row does not change, and need not exist.
core::Result<CephChange> plan_storage_wipe(const CephRow& row, const std::string& node,
                                           const WipeRequest& request, const WipeFacts& facts);

}  // namespace container
