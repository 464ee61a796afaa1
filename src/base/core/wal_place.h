#pragma once

#include <string>

#include "base/core/identity.h"
#include "base/core/marker.h"

namespace core {

/// Where a node's write-ahead logs are kept, as the command log remembers it. `store` is what
/// decides; the rest is for whoever looks for it.
struct WalPlace {
  StoreKind kind = StoreKind::local_wal;
  std::string url;  // Without credentials.
  StoreId store;
  bool operator==(const WalPlace&) const = default;
};

}  // namespace core
