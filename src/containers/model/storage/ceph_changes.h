#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/core/random.h"
#include "base/core/result.h"
#include "containers/model/storage/ceph_facts.h"
#include "containers/model/storage/ceph_row.h"

// The operator's changes to the storage. They only change the row: ceph_steps.h does the work.
// A repeated change returns the row as it is. conflict: a check failed, with one problem per line.

namespace container {

struct NewDisk {
  std::string node;
  std::string device;
};

using HostSurveys = std::map<std::string, HostSurvey>;  // By node name.

struct CephChange {
  CephRow row;
  Words plan = {};  // For the operator to confirm. Empty: nothing changes.
  Words warnings = {};
  std::string event = {};
};

/// `surveys` has the nodes of `disks`. Takes over a Ceph cluster that Clouduler has set up on
/// those machines before.
core::Result<CephChange> plan_storage_init(const CephRow& row, const std::vector<NewDisk>& disks,
                                           const HostSurveys& surveys, core::Random& random);

/// `surveys` also has the existing hosts that respond.
core::Result<CephChange> plan_storage_add(const CephRow& row, const std::vector<NewDisk>& disks,
                                          const HostSurveys& surveys, core::Random& random);

/// `disk` is a device, `osd.N`, or empty for the node with all its disks. `surveys` has the node
/// with that device, unless it does not respond.
core::Result<CephChange> plan_storage_remove(const CephRow& row, const CephReport& report,
                                             const std::string& node, const std::string& disk,
                                             const HostSurveys& surveys = {});

/// An empty `old_disk` selects the node's only disk, or the only one that is down.
core::Result<CephChange> plan_storage_replace(const CephRow& row, const CephReport& report,
                                              const std::string& old_disk, const NewDisk& disk,
                                              const HostSurveys& surveys, core::Random& random);

/// Restarts one kind of daemon after another, in the order that Ceph's upgrades require.
core::Result<CephChange> plan_storage_restart(const CephRow& row, const CephReport& report,
                                              const Words& nodes);

/// The number of hosts that have a disk which is not being removed.
std::size_t count_lasting_hosts(const CephRow& row);

/// Of those, the hosts with a disk that is up or is being added.
std::size_t count_working_hosts(const CephRow& row, const CephReport& report);

}  // namespace container
