#pragma once

#include "base/cluster/command.h"

namespace tests {

inline constexpr core::ClusterIdentity kTestCluster{0x1122334455667788, 0x99aabbccddeeff00};

/// What every log begins with.
inline cluster::FoundCluster founding() {
  return cluster::FoundCluster{.identity = kTestCluster, .label = "test"};
}

/// What every life says before it opens a stream.
inline cluster::OpenWal open_wal(core::Life life) {
  return cluster::OpenWal{
      .life = life,
      .place = {.kind = core::StoreKind::local_wal, .url = "file:///wal", .store = {3, 4}}};
}

}  // namespace tests
