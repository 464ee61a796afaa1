#pragma once

#include "base/core/identity.h"
#include "base/core/ids.h"

namespace adapters {

/// Whose write-ahead log something belongs to; every part of a log says so.
struct WalOwner {
  core::ClusterIdentity cluster;
  core::Life life;
  bool operator==(const WalOwner&) const = default;
};

}  // namespace adapters
