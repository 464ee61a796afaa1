#include "streams/node/founding/cluster_search.h"

#include <map>
#include <utility>

#include "streams/engine/log/archive_store.h"
#include "streams/model/founding/database_marker.h"
#include "streams/model/recover/rebuilt_log.h"
#include "streams/model/state/snapshot.h"
#include "streams/node/fsck/findings.h"
#include "streams/ports/shared_wal.h"

namespace drivers {
namespace {

using StoredClusters = std::map<core::ClusterIdentity, stream::StoredCluster>;

ports::Task<core::Result<void>> read_cluster_markers(ports::ObjectStore& store,
                                                     StoredClusters& clusters) {
  const std::string prefix = "clusters/";
  CO_TRY(const auto objects, co_await store.list(prefix));
  for (const ports::ObjectInfo& object : objects) {
    const std::string rest = object.name.substr(prefix.size());
    const auto identity = core::parse_cluster_identity(rest.substr(0, rest.find('/')));
    if (!identity) continue;
    stream::StoredCluster& cluster = clusters[*identity];
    cluster.identity = *identity;
    if (!object.name.starts_with(stream::database_marker_prefix(*identity))) continue;
    if (!cluster.markers.insert(object.name).second) continue;
    const auto content = co_await store.get_range(object.name, 0, stream::kMaxDatabaseMarkerBytes);
    if (!content && is_damage(content.error())) continue;
    if (!content) co_return std::unexpected(content.error());
    const auto marker = stream::decode_database_marker(*identity, object.name, content->view());
    if (!marker) continue;
    cluster.label = marker->label;
    cluster.databases.insert(marker->database);
  }
  co_return core::Result<void>();
}

/// `name` is a snapshot, or the segment with the log's first entry.
ports::Task<core::Result<stream::View>> read_archived_state(ports::ObjectStore& store,
                                                            stream::ArchiveName name) {
  if (name.is_snapshot) {
    CO_TRY(const stream::ArchivedSnapshot snapshot, co_await read_snapshot(store, name));
    co_return stream::decode_snapshot(snapshot.parts);
  }
  CO_TRY(const stream::LogSegment segment, co_await read_segment(store, name));
  stream::LogState state;
  for (const auto& entry : segment.entries) CO_TRY_VOID(stream::apply_payload(state, entry));
  co_return std::move(state.view);
}

ports::Task<core::Result<void>> read_archived_label(ports::ObjectStore& store,
                                                    stream::StoredCluster& cluster) {
  CO_TRY(const auto names, co_await list_archive(store, stream::archive_prefix(cluster.identity)));
  for (const stream::ArchiveName& name : names) {
    if (!name.is_snapshot && raw(name.index) != 1) continue;
    const auto view = co_await read_archived_state(store, name);
    if (!view && !is_damage(view.error())) co_return std::unexpected(view.error());
    if (!view || view->nodes.cluster.identity != cluster.identity) continue;
    cluster.label = view->nodes.cluster.label;
    break;
  }
  co_return core::Result<void>();
}

}  // namespace

MarkerStores marker_stores(ports::ObjectStore& objects, ports::WalStore& wals) {
  MarkerStores stores{&objects};
  if (ports::SharedWalStore* shared = ports::as_shared(wals)) stores.push_back(&shared->objects());
  return stores;
}

ports::Task<core::Result<std::vector<stream::StoredCluster>>> find_clusters(MarkerStores stores) {
  StoredClusters clusters;
  for (ports::ObjectStore* store : stores) {
    CO_TRY_VOID(co_await read_cluster_markers(*store, clusters));
  }
  std::vector<stream::StoredCluster> found;
  for (auto& [identity, cluster] : clusters) {
    if (!cluster.label) CO_TRY_VOID(co_await read_archived_label(*stores.front(), cluster));
    found.push_back(std::move(cluster));
  }
  co_return found;
}

ports::Task<core::Result<void>> check_may_found(MarkerStores stores, std::string label,
                                                stream::FoundingOptions options) {
  if (options.database.empty() || options.is_volatile) co_return core::Result<void>();
  const auto stored = co_await find_clusters(std::move(stores));
  if (stored) co_return stream::check_founding(*stored, label, options);
  co_return core::fail(stored.error().code,
                       "the command log is empty, and no cluster is created until --storage and "
                       "--wal can be searched for an existing one: " +
                           stored.error().context);
}

}  // namespace drivers
