#pragma once

#include <cstdint>
#include <string>

#include "containers/model/storage/ceph_facts.h"
#include "containers/model/storage/ceph_row.h"

namespace container {

/// One piece of work on the storage. Each can be interrupted at any point and then repeated.
struct CephStep {
  enum class Kind : std::uint8_t {
    // On this machine.
    configure,     // Writes ceph.conf for `fsid` and `monitors`.
    found,         // Creates the keys and the first monitor.
    install_keys,  // Stores `keyring`, which the driver fetches from another node.
    add_host,      // Creates the monitor, the manager and the metadata server.
    add_disk,      // Creates the OSD of `disk`. The driver checks the device first.
    add_drive,
    add_gateway,
    stop_disk,     // Stops the OSD of `disk` for good, and leaves the device as it is.
    stop_host,     // Stops what add_host has created.
    restart,       // Restarts `daemon`.
    update_files,  // Brings the files of an earlier release up to date.
    link_disk,     // Points the OSD of `disk` to `disk.path`, which has its label.
    wipe_disk,  // Erases the labels of `disk.path`, if it is unused and still has those of `disk`.
    protect_drive,  // Closes the directory above the drive's mount to other users than root.
    // In the Ceph cluster.
    update_settings,  // Applies `settings`, except where the operator has changed an option.
    evict_client,     // Blocklists the client `subject`.
    scrub_group,      // Starts a deep scrub of the placement group `subject`.
    repair_group,     // Starts its repair.
    create_file_system,
    create_gateway_pools,
    drain_disk,   // Takes the weight from the OSD of `disk`.
    purge_disk,   // Removes that OSD.
    remove_host,  // Removes the monitor and the keys of `node`.
    // Only in the command log.
    finish,
    cancel_restarts,
    record_warnings,
  };
  Kind kind = Kind::configure;
  std::string node = {};
  std::string name = {};  // ceph_name() of `node`.
  std::string fsid = {};
  Words monitors = {};
  std::string keyring = {};
  CephDisk disk = {};
  CephDaemon daemon = CephDaemon::monitor;
  Words warnings = {};
  std::string subject = {};  // For a disk, its name in messages.
  Texts settings = {};
};

/// Whether an operator has withdrawn the change that a running step belongs to.
bool is_cancelled(const CephRow& row, const CephStep& step);

/// The command that records a completed step in the row, which may have changed meanwhile.
SetCeph record_step(CephRow row, const CephStep& step);

/// Completes "cannot" and "waiting to".
std::string describe(const CephStep& step);

}  // namespace container
