#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/model/founding/founding_options.h"

namespace stream {

/// A cluster that has a marker of any kind in the stores.
struct StoredCluster {
  core::ClusterIdentity identity;
  std::optional<std::string> label{};  // None if no readable marker or log archive has it.
  std::set<std::string> markers{};     // The object names of its database markers.
  std::set<std::string> databases{};   // From the readable ones among them.
  bool operator==(const StoredCluster&) const = default;
};

/// The identity, the name and the databases, for messages.
std::string describe_cluster(const StoredCluster& cluster);

/// Whether a node with an empty database may create a cluster named `label`.
///
/// conflict: the database may have held the command log of a stored cluster that is not left
/// behind. The error names each such cluster and the remedies.
core::Result<void> check_founding(const std::vector<StoredCluster>& stored,
                                  const std::string& label, const FoundingOptions& options);

}  // namespace stream
