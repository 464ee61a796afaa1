#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "containers/adapters/ceph/ceph_options.h"

namespace adapters {

struct CephClientStatus {
  std::string address;  // IP:0/NONCE
  bool is_blocklisted = false;
  bool operator==(const CephClientStatus&) const = default;
};

/// Whether the text is IP:0/NONCE as Ceph prints it. A nonce of 0 is refused, because it stands for
/// every client and server at that IP address.
bool is_ceph_client_address(std::string_view text);

/// Removes a prefix such as `v1:`, or the kernel's `(3)`.
std::string without_address_type(std::string_view address);

/// Queries the admin socket of ceph-fuse. Blocks for a few seconds at most.
core::Result<CephClientStatus> fuse_client_status(const std::string& socket);

/// The debugfs file with the status of the kernel client that is mounted at `path`.
core::Result<std::string> kernel_status_file(const std::string& path);
core::Result<CephClientStatus> kernel_client_status(const std::string& file);

/// The absolute path of a program in PATH or in an sbin directory. Empty: it is not installed.
std::string find_ceph_program(const std::string& name);

/// The arguments with which `ceph` and `ceph-fuse` connect to the cluster.
std::vector<std::string> ceph_arguments(const CephOptions& options);

/// The clients to try, best first. Fails if a program or a file that the drive needs is missing.
core::Result<std::vector<CephClientKind>> usable_ceph_clients(const CephOptions& options);

}  // namespace adapters
