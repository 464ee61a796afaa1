#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/adapters/ceph/ceph_options.h"

namespace adapters {

/// Blocking access to a Ceph cluster and to the clock.
struct CephAccess {
  /// Runs `ceph` with these arguments and returns its output. Kills it after the timeout.
  std::function<core::Result<std::string>(const std::vector<std::string>&, core::Time)> run;
  std::function<core::Time()> now;
  std::function<void(core::Time)> sleep;
};

CephAccess ceph_access(const CephOptions& options);

/// Succeeds once Ceph has blocklisted the client for years. Safe to repeat, and to run on several
/// nodes at once: docs/internals/cephfs.md. invalid: `client` is not IP:0/NONCE.
core::Result<void> blocklist_client(const CephAccess& ceph, const std::string& client,
                                    core::Time deadline);

/// Checks that the Ceph user may edit the blocklist, without changing it. invalid: it may not.
core::Result<void> check_blocklist_access(const CephAccess& ceph);

}  // namespace adapters
