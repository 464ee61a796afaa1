#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"

namespace adapters {

// The cluster's own authority and the certificates that it gives to nodes, as PEM. Nothing here
// asks a clock: `now` is an argument.

/// Whose certificate it is.
struct CertificateSubject {
  core::NodeId node{};
  core::ClusterIdentity cluster;
  std::uint64_t generation = 1;  // Rule Q33.
  bool operator==(const CertificateSubject&) const = default;
};

struct CertificateFacts {
  CertificateSubject subject;
  std::string key;  // Fingerprint of its public key.
  core::WallMs begins_ms = 0;
  core::WallMs ends_ms = 0;
  bool operator==(const CertificateFacts&) const = default;
};

/// What signs the certificates of a cluster's nodes. Voters hold it (rule Q32).
struct Authority {
  std::string certificate;
  std::string key;
  bool operator==(const Authority&) const = default;
};

/// Lasts for ten years.
Authority make_authority(core::ClusterIdentity cluster, core::WallMs now);

/// A certificate for 90 days, good from an hour ago on: clocks differ. `public_key` is what
/// public_key_of gives. invalid: it is none, or the authority's parts do not belong together.
core::Result<std::string> issue_certificate(const Authority& authority, CertificateSubject subject,
                                            std::string_view public_key, core::WallMs now);

/// A CA for servers that browsers and Kafka clients connect to. Lasts for ten years.
Authority make_server_authority(core::WallMs now);

/// A certificate for the public part of the private `key`, which expires with the CA. `hosts` are
/// IPv4 addresses and DNS names. invalid: a key or the CA is malformed.
core::Result<std::string> issue_server_certificate(const Authority& authority, std::string_view key,
                                                   const std::vector<std::string>& hosts,
                                                   core::WallMs now);

/// invalid: no certificate of a node. Says nothing of who signed it.
core::Result<CertificateFacts> read_certificate(std::string_view certificate);

/// Two thirds of its lifetime are over, or it is not valid yet because a clock was wrong.
bool is_renewal_due(const CertificateFacts& facts, core::WallMs now);

}  // namespace adapters
