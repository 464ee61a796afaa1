#include "streams/node/archive/length_recorder.h"

#include <string>
#include <utility>
#include <vector>

#include "streams/ports/store_claim.h"

namespace drivers {

ports::Task<core::Result<stream::LengthMarkers>> list_length_markers(
    ports::ObjectStore& store, core::ClusterIdentity cluster) {
  CO_TRY(const auto objects, co_await store.list(stream::length_marker_prefix(cluster)));
  stream::LengthMarkers markers;
  for (const ports::ObjectInfo& object : objects) {
    if (const auto marker = stream::parse_length_marker_name(cluster, object.name)) {
      markers.insert(*marker);
    }
  }
  co_return markers;
}

ports::Task<core::Result<void>> LengthRecorder::update(cluster::Nodes nodes, core::Time now) {
  const core::ClusterIdentity cluster = nodes.cluster.identity;
  // A failed write may have taken effect, so an early return leaves `stored_` unset.
  std::optional<stream::LengthMarkers> stored = std::exchange(stored_, std::nullopt);
  if (!stored) {
    if (stream::plan_length_markers(nodes, {}).create.empty()) co_return core::Result<void>();
    const ports::StoreClaim own{core::StoreKind::objects, cluster, {}, false};
    CO_TRY_VOID(co_await ports::claim_store(store_, own));
    CO_TRY(stored, co_await list_length_markers(store_, cluster));
  }
  const stream::LengthMarkerPlan plan = stream::plan_length_markers(nodes, *stored);
  for (const stream::LengthMarker& marker : plan.create) {
    std::vector<core::Bytes> no_content(1);
    const std::string name = length_marker_name(cluster, marker);
    CO_TRY_VOID(co_await store_.put_if_absent(name, std::move(no_content)));
    stored->insert(marker);
  }
  if (!plan.remove.empty() && now >= next_cleanup_) {
    std::vector<std::string> names;
    for (const stream::LengthMarker& marker : plan.remove) {
      names.push_back(length_marker_name(cluster, marker));
      stored->erase(marker);
    }
    CO_TRY_VOID(co_await store_.remove_all(std::move(names)));
    next_cleanup_ = now + cleanup_interval_;
  }
  stored_ = std::move(stored);
  co_return core::Result<void>();
}

}  // namespace drivers
