#include "streams/ports/store_claim.h"

#include <fmt/format.h>

#include <utility>

namespace ports {
namespace {

constexpr std::uint64_t kLargestMarker = 4096;

Task<core::Result<void>> put(ObjectStore& store, std::string name, core::Bytes content) {
  std::vector<core::Bytes> parts{std::move(content)};
  co_return co_await store.put_if_absent(std::move(name), std::move(parts));
}

/// `there` was made by another start. Whatever fails here proves nothing, and shows later.
Task<core::Result<void>> prove_shared(ObjectStore& store, std::string name, core::Bytes there,
                                      core::Marker mine) {
  core::Bytes content{core::encode_marker(mine)};
  const auto replaced = co_await put(store, name, std::move(content));
  if (replaced) {
    (void)co_await put(store, name, std::move(there));  // It lets itself be put back as well.
    co_return core::fail(core::Errc::invalid,
                         fmt::format("the object store ignores conditional writes: it overwrote "
                                     "existing object {} on a create-if-absent request. Two nodes "
                                     "could own the same stream, so this store is unsupported",
                                     name));
  }
  const auto listed = co_await store.list(name);
  if (!listed || !listed->empty()) co_return core::Result<void>();
  co_return core::fail(
      core::Errc::invalid,
      fmt::format("the object store does not list existing object {}. Nodes would not see each "
                  "other's write-ahead logs, so this store is unsupported",
                  name));
}

}  // namespace

Task<core::Result<core::Marker>> claim_store(ObjectStore& store, StoreClaim claim) {
  const std::string name = core::marker_name(claim.cluster, claim.kind);
  const core::Marker made{claim.kind, claim.cluster, claim.fresh, ""};
  auto there = co_await store.get_range(name, 0, kLargestMarker);
  if (!there && there.error().code == core::Errc::not_found) {
    if (!claim.may_be_new) {
      co_return core::fail(
          core::Errc::not_found,
          fmt::format("marker object {} is missing: this location is not the store of cluster {} "
                      "({}), or it was emptied. Check --storage and --wal, or restore the objects",
                      name, text_of(claim.cluster), name_of(claim.kind)));
    }
    core::Bytes content{core::encode_marker(made)};
    const auto first = co_await put(store, name, std::move(content));
    if (!first && first.error().code != core::Errc::conflict) {
      co_return std::unexpected<core::Error>(first.error());
    }
    there = co_await store.get_range(name, 0, kLargestMarker);
  }
  if (!there) co_return std::unexpected<core::Error>(there.error());
  auto marker = core::decode_marker(there->view());
  if (!marker) {
    co_return core::fail(marker.error(),
                         fmt::format("object {}: {}", name, marker.error().context));
  }
  if (marker->kind != claim.kind || marker->cluster != claim.cluster) {
    co_return core::fail(core::Errc::corrupt,
                         fmt::format("marker object {} belongs to a different store, that of "
                                     "cluster {} ({}); it was copied to the wrong location",
                                     name, text_of(marker->cluster), name_of(marker->kind)));
  }
  if (claim.fresh.is_known() && marker->store != claim.fresh) {
    core::Bytes content = *there;
    CO_TRY_VOID(co_await prove_shared(store, name, std::move(content), made));
  }
  co_return *marker;
}

}  // namespace ports
