#pragma once

#include <string>

#include "containers/ports/ceph_host.h"

// Requests to the Ceph cluster, from any machine with the administrator's keyring. CephStep::Kind
// describes the steps. All of these functions block.

namespace adapters {

core::Result<container::CephReport> read_ceph_report(container::ReportScope scope);
core::Result<void> update_ceph_settings(const container::Texts& wanted);

core::Result<void> create_ceph_file_system();
/// Returns the keyring of the drive's user.
core::Result<std::string> create_drive_user();
core::Result<void> create_gateway_pools();
/// Implements CephHost::create_pool().
core::Result<std::string> create_client_pool(const std::string& name);

core::Result<void> drain_ceph_disk(const std::string& uuid);
core::Result<void> purge_ceph_disk(const std::string& uuid);
core::Result<void> remove_ceph_host(const std::string& name);

}  // namespace adapters
