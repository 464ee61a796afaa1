#include "streams/node/founding/database_recorder.h"

#include <chrono>
#include <utility>

#include "streams/ports/store_claim.h"

namespace drivers {
namespace {

// A full or unavailable store can stay so for hours.
constexpr core::Time kRecordingPause = std::chrono::seconds(5);

}  // namespace

ports::Task<core::Result<void>> record_database(MarkerStores stores, core::ClusterIdentity cluster,
                                                stream::DatabaseMarker marker) {
  core::Result<void> result;
  if (marker.database.empty()) co_return result;
  const std::string name = stream::database_marker_name(cluster, marker);
  for (ports::ObjectStore* store : stores) {
    const auto existing = co_await store->head(name);
    if (existing) continue;
    std::vector<core::Bytes> content;
    content.emplace_back(stream::encode_database_marker(marker));
    const auto put = co_await store->put_if_absent(name, std::move(content));
    if (!put && put.error().code != core::Errc::conflict) result = put;
  }
  co_return result;
}

ports::Task<void> retry_recording_database(MarkerStores stores, core::ClusterIdentity cluster,
                                           stream::DatabaseMarker marker, ports::Timers& timers) {
  const ports::StoreClaim own{core::StoreKind::objects, cluster, {}, false};
  for (;;) {
    co_await timers.sleep_until(timers.now() + kRecordingPause);
    const auto claimed = co_await ports::claim_store(*stores.front(), own);
    if (!claimed) continue;
    const auto recorded = co_await record_database(stores, cluster, marker);
    if (recorded) co_return;
  }
}

}  // namespace drivers
