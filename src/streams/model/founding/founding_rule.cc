#include "streams/model/founding/founding_rule.h"

#include <fmt/format.h>

#include "streams/model/founding/database_marker.h"

namespace stream {
namespace {

/// A cluster that only earlier releases have run has no marker, and may have used any database.
bool may_have_used(const StoredCluster& cluster, const DatabaseMarker& own) {
  if (cluster.markers.empty()) return !cluster.label || *cluster.label == own.label;
  return cluster.markers.contains(database_marker_name(cluster.identity, own));
}

}  // namespace

std::string describe_cluster(const StoredCluster& cluster) {
  return fmt::format("{} ({}; {})", core::text_of(cluster.identity),
                     cluster.label ? "named " + *cluster.label : "name unknown",
                     cluster.databases.empty()
                         ? "database unknown"
                         : fmt::format("has used {}", fmt::join(cluster.databases, " and ")));
}

core::Result<void> check_founding(const std::vector<StoredCluster>& stored,
                                  const std::string& label, const FoundingOptions& options) {
  std::vector<std::string> matching;
  std::vector<std::string> blocking;
  for (const StoredCluster& cluster : stored) {
    if (!may_have_used(cluster, {label, options.database})) continue;
    matching.push_back(core::text_of(cluster.identity));
    if (options.left_behind.contains(cluster.identity)) continue;
    blocking.push_back(describe_cluster(cluster));
  }
  if (blocking.empty()) return {};
  return core::fail(
      core::Errc::conflict,
      fmt::format(
          "refusing to create a new cluster: the command log in {} is empty, but the "
          "storage already holds cluster {}. Check --meta-url. If the command log was "
          "lost, rebuild it with `clouduler admin recover`. To create an empty cluster "
          "instead, which neither serves nor deletes the stored data, add --leave-behind {}",
          options.database, fmt::join(blocking, " and cluster "), fmt::join(matching, ",")));
}

}  // namespace stream
