#pragma once

#include <optional>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"

namespace ports {

/// One lease for each cluster, on a clock of its own that no node's clock can disturb (the
/// database's). It says who does the work that one node should do for all: failover, compaction,
/// removing what nobody needs. It saves work and never decides what is correct: two holders at once
/// must be harmless. Rule P12.
///
/// SQLite, PostgreSQL and memory implement it; tests/streams/adapters/lease_contract_test.cc is
/// what they all pass. Called from one thread; calls may overlap.
class Lease {
 public:
  Lease() = default;
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  virtual ~Lease() = default;

  /// Takes or renews the lease for `self` until `ttl` from now, if it is free, has run out, or is
  /// held by a life of the same node that is not newer. Returns who holds it afterwards: `self`, or
  /// the other one that prevented it.
  ///
  /// unavailable, unknown: who holds it is not known; whoever held it goes on until its time ends.
  virtual Task<core::Result<core::Life>> acquire(core::Life self, core::Time ttl) = 0;

  /// Frees the lease if `self` holds it; otherwise changes nothing.
  virtual Task<core::Result<void>> release(core::Life self) = 0;

  /// Who holds it now; none if it is free or has run out.
  virtual Task<core::Result<std::optional<core::Life>>> holder() = 0;
};

}  // namespace ports
