#pragma once

#include <string>

#include "containers/ports/ceph_host.h"

// The steps that change this machine's Ceph daemons and files, by Ceph's procedure for a manual
// deployment. CephStep::Kind describes them. All of these functions block.

namespace adapters {

core::Result<void> configure_ceph(const container::CephStep& step, const std::string& address);
core::Result<void> found_ceph(const container::CephStep& step, const std::string& address);
core::Result<void> install_ceph_keyring(const std::string& path, const std::string& keyring);
core::Result<void> add_ceph_host(const std::string& name, const std::string& address);
core::Result<void> update_ceph_files();
core::Result<void> link_ceph_disk(const container::CephDisk& disk);
core::Result<void> add_ceph_disk(const container::CephDisk& disk);
core::Result<void> add_ceph_gateway(const std::string& name);
core::Result<void> stop_ceph_disk(const std::string& uuid);
core::Result<void> stop_ceph_host(const std::string& name);
core::Result<void> restart_ceph_daemon(container::CephDaemon daemon, const std::string& name);

}  // namespace adapters
