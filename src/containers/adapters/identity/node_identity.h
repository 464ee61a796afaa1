#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/adapters/identity/certificate.h"

namespace adapters {

/// Who a container node is, as `data_dir/identity/` keeps it; docs/internals/peers.md has the
/// files. An empty data_dir is nobody: its node must join again and gets a new number (rule Q31).
struct NodeIdentity {
  core::NodeId node{};
  core::ClusterIdentity cluster;
  std::uint64_t generation = 1;
  std::string key;            // Its private key, which never leaves the node.
  std::string certificate;    // Given by the authority for `key`.
  std::string authority;      // The authority's certificate.
  std::string authority_key;  // A voter's only; empty: this is a learner.
  /// For container::SecretBox, one a line: the one in use, earlier ones, and last that of `next`.
  std::string sealing_key;
  /// Where the cluster's nodes were when this was written: whom to listen to before the log says
  /// so.
  std::map<core::NodeId, std::string> members;
  // Believed beside `authority` while keys are rotated (key_change.h); else empty.
  Authority next{};
  std::string former_authority{};
  bool operator==(const NodeIdentity&) const = default;

  /// None: a learner cannot sign anything.
  std::optional<Authority> signer() const;
};

/// For `clouduler init`: the cluster's authority and its first node, number 1, written to
/// `data_dir`. conflict: it belongs to a node already.
core::Result<NodeIdentity> found_identity(const std::string& data_dir,
                                          core::ClusterIdentity cluster, const std::string& address,
                                          core::WallMs now);

/// What found_identity or join_cluster left. not_found: neither has finished here. corrupt,
/// invalid: with the file and the rule that it breaks.
core::Result<NodeIdentity> load_identity(const std::string& data_dir);

/// For the same node, generation and authority as before, or for none. Durable on return; a crash
/// in between leaves the old one or the new one.
core::Result<void> store_identity(const std::string& data_dir, const NodeIdentity& identity);

/// The same for one that differs in more than its certificate: of another generation, or of another
/// authority. All of it changes at once, whenever a crash comes.
core::Result<void> exchange_identity(const std::string& data_dir, const NodeIdentity& identity);

/// The node's private key, made by the first call: a join that is repeated is by the same key.
core::Result<std::string> ensure_private_key(const std::string& data_dir);

}  // namespace adapters
