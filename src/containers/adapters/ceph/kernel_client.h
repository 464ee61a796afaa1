#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/adapters/ceph/ceph_options.h"

// The kernel's CephFS client reads none of Ceph's options. These functions make up for two of them,
// and for a defect. They block.

namespace adapters {

/// The mount option `ms_mode` that matches `ms_client_mode`, from the configuration file or else
/// from the monitors. Fails if the option cannot be read, because it may require encryption.
core::Result<std::string> kernel_connection_mode(const CephOptions& options);

/// The monitors in the text of the client's debugfs file `monmap`, as ADDRESS:PORT.
std::vector<std::string> parse_kernel_monitors(const std::string& text);

/// The client waits up to 40 s for a dead monitor, but picks another as soon as its connection
/// fails. This aborts the machine's connections to the client's unreachable monitors. It has no
/// effect without the program `ss` and CONFIG_INET_DIAG_DESTROY.
void leave_dead_monitors(const std::string& status_file);

/// Call this before a forced unmount. If the client has lost its session, Linux 6.12 keeps the
/// dirty pages through that unmount and crashes, and every later sync() hangs. Pages that were
/// submitted to Ceph are released, whether they are rejected or get no response. This is no flush.
void submit_dirty_pages(const std::string& mount_point);

}  // namespace adapters
