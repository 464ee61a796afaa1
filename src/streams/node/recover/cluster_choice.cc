#include "streams/node/recover/cluster_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/core/marker.h"
#include "streams/node/recover/recovery_scan.h"

namespace drivers {
namespace {

using Clusters = std::set<core::ClusterIdentity>;

ports::Task<core::Result<Clusters>> list_clusters(ports::ObjectStore& store) {
  const std::string prefix = "clusters/";
  CO_TRY(const auto markers, co_await store.list(prefix));
  Clusters clusters;
  for (const ports::ObjectInfo& marker : markers) {
    const std::string rest = marker.name.substr(prefix.size());
    const auto cluster = core::parse_cluster_identity(rest.substr(0, rest.find('/')));
    if (cluster && marker.name == core::marker_name(*cluster, core::StoreKind::objects)) {
      clusters.insert(*cluster);
    }
  }
  co_return clusters;
}

std::string list_identities(const Clusters& clusters) {
  std::string text;
  for (const core::ClusterIdentity cluster : clusters) text += ", " + core::text_of(cluster);
  return text.empty() ? "none" : text.substr(2);
}

ports::Task<core::Result<stream::RecoveryReport>> survey_candidate(const RecoveryPorts& with,
                                                                   const RecoveryOptions& options,
                                                                   core::ClusterIdentity cluster) {
  RecoveryScan scan(with, options, cluster, 0);
  co_return co_await scan.run();
}

/// The database may be outdated, so the stores are asked as well.
ports::Task<core::Result<bool>> has_user_streams(const RecoveryPorts& with,
                                                 const RecoveryOptions& options,
                                                 const DatabaseContent& database) {
  if (stream::count_user_streams(database.state.view) > 0) co_return true;
  const auto report = co_await survey_candidate(with, options, database.cluster());
  if (report) co_return report->streams > 0;
  if (report.error().code == core::Errc::not_found) co_return false;
  co_return std::unexpected(report.error());
}

ports::Task<core::Result<void>> check_no_node_runs(const RecoveryPorts& with,
                                                   const RecoveryOptions& options,
                                                   const stream::View& view) {
  const auto is_fenced = [](const auto& node) { return node.second.fenced; };
  if (std::ranges::all_of(view.nodes.rows, is_fenced)) co_return core::Result<void>();
  co_await with.timers.sleep_until(with.timers.now() + options.heartbeat_wait);
  const auto entries = co_await with.log.read(view.applied, 1);
  if (entries && entries->empty()) co_return core::Result<void>();
  if (!entries && entries.error().code != core::Errc::not_found) {
    co_return std::unexpected(entries.error());
  }
  co_return core::fail(core::Errc::invalid,
                       fmt::format("the database contains the empty cluster {}, and a node of that "
                                   "cluster is running; stop all nodes and run this command again",
                                   core::text_of(view.nodes.cluster.identity)));
}

/// `candidates` is not empty.
ports::Task<core::Result<core::ClusterIdentity>> only_candidate(const RecoveryPorts& with,
                                                                const RecoveryOptions& options,
                                                                Clusters candidates) {
  if (candidates.size() == 1) co_return *candidates.begin();
  std::vector<core::ClusterIdentity> archived;
  std::string list;
  for (const core::ClusterIdentity cluster : candidates) {
    const auto report = co_await survey_candidate(with, options, cluster);
    if (!report && report.error().code == core::Errc::not_found) continue;
    if (!report && report.error().code != core::Errc::corrupt) {
      co_return std::unexpected(report.error());
    }
    archived.push_back(cluster);
    list += fmt::format(", {} ({})", core::text_of(cluster),
                        report ? fmt::format("named {}, {} streams, last entry {}", report->label,
                                             report->streams, raw(report->last_entry))
                               : "its archive is corrupt");
  }
  if (archived.empty()) co_return *candidates.begin();  // Its survey explains what is missing.
  if (archived.size() == 1) co_return archived.front();
  co_return core::fail(
      core::Errc::invalid,
      "the object store contains several clusters; choose one with --cluster: " + list.substr(2));
}

}  // namespace

ports::Task<core::Result<core::ClusterIdentity>> choose_cluster(const RecoveryPorts& with,
                                                                const RecoveryOptions& options) {
  CO_TRY(Clusters clusters, co_await list_clusters(with.store));
  if (clusters.empty()) {
    co_return core::fail(core::Errc::not_found,
                         "the object store contains no cluster; check --storage or --data-dir");
  }
  if (options.cluster && !clusters.contains(*options.cluster)) {
    co_return core::fail(core::Errc::not_found,
                         fmt::format("--cluster {}: the object store contains no such cluster, "
                                     "only {}",
                                     core::text_of(*options.cluster), list_identities(clusters)));
  }
  CO_TRY(const DatabaseContent database, co_await read_database(with.log));
  const core::ClusterIdentity own = database.cluster();
  if (options.cluster) clusters = Clusters{*options.cluster};
  if (own.is_known()) {
    const bool is_candidate = clusters.erase(own) > 0;
    if (clusters.empty()) co_return own;
    CO_TRY(const bool is_used, co_await has_user_streams(with, options, database));
    if (is_used && is_candidate) co_return own;
    if (is_used) {
      co_return core::fail(
          core::Errc::invalid,
          fmt::format("the database contains cluster {}, which has streams, and not cluster {}; "
                      "check --storage, or set --meta-url to an empty database",
                      core::text_of(own), list_identities(clusters)));
    }
    CO_TRY_VOID(co_await check_no_node_runs(with, options, database.state.view));
  }
  co_return co_await only_candidate(with, options, std::move(clusters));
}

}  // namespace drivers
