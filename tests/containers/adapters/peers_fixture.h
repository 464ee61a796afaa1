#pragma once

#include <map>
#include <string>

#include "base/adapters/tls/keys.h"
#include "base/core/check.h"
#include "containers/adapters/identity/certificate.h"
#include "containers/adapters/identity/node_identity.h"

namespace tests {

/// The authority of a cluster and the members that it makes, without any files.
struct PeerCluster {
  explicit PeerCluster(core::WallMs founded, std::uint64_t number = 7)
      : now(founded), cluster{number, number}, authority(adapters::make_authority(cluster, now)) {}

  adapters::NodeIdentity member(core::NodeId node, bool is_voter = true,
                                std::uint64_t generation = 1) const {
    adapters::NodeIdentity identity;
    identity.node = node;
    identity.cluster = cluster;
    identity.generation = generation;
    identity.key = adapters::make_private_key();
    const auto certificate = adapters::issue_certificate(
        authority, {node, cluster, generation}, *adapters::public_key_of(identity.key), now);
    CHECK(certificate);
    identity.certificate = *certificate;
    identity.authority = authority.certificate;
    if (is_voter) identity.authority_key = authority.key;
    identity.sealing_key = std::string(64, '5');
    return identity;
  }

  core::WallMs now;
  core::ClusterIdentity cluster;
  adapters::Authority authority;
};

}  // namespace tests
