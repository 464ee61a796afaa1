#include "streams/engine/audit/object_inspection.h"

#include <string>

#include "streams/ports/store_claim.h"

namespace drivers {
namespace {

ports::Task<core::Result<stream::ObjectDamage>> inspect_once(
    ports::ObjectStore& store, stream::DataObject object,
    const std::vector<stream::StreamExtent>& extents) {
  const std::string name = name_of(object);
  const auto info = co_await store.head(name);
  core::Result<core::Bytes> bytes;
  if (!info) bytes = std::unexpected<core::Error>(info.error());
  if (info && info->size > 0) bytes = co_await store.get_range(name, 0, info->size);
  if (bytes) co_return stream::find_damage(object, *bytes, extents);
  core::Error error = bytes.error();
  if (error.code == core::Errc::not_found) co_return stream::damage_of_missing(object, extents);
  if (error.code == core::Errc::corrupt) {
    error.context += "; if this I/O error is permanent, move the file out of the store and retry";
  }
  co_return std::unexpected<core::Error>(error);
}

}  // namespace

ports::Task<core::Result<void>> check_store_identity(ports::ObjectStore& store,
                                                     core::ClusterIdentity cluster) {
  const ports::StoreClaim claim{core::StoreKind::objects, cluster, {}, false};
  CO_TRY_VOID(co_await ports::claim_store(store, claim));
  co_return core::Result<void>{};
}

ports::Task<core::Result<stream::ObjectDamage>> inspect_object(
    ports::ObjectStore& store, stream::DataObject object,
    std::vector<stream::StreamExtent> extents) {
  CO_TRY(const stream::ObjectDamage first, co_await inspect_once(store, object, extents));
  if (first.losses.empty()) co_return first;
  CO_TRY_VOID(co_await check_store_identity(store, object.cluster));
  CO_TRY(const stream::ObjectDamage second, co_await inspect_once(store, object, extents));
  CO_TRY_VOID(co_await check_store_identity(store, object.cluster));
  if (second.losses.empty() || second.losses == first.losses) co_return second;
  co_return core::fail(core::Errc::unavailable,
                       "two reads of " + name_of(object) +
                           " returned different bytes; check the object store, and retry");
}

}  // namespace drivers
