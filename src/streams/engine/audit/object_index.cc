#include "streams/engine/audit/object_index.h"

#include <string>
#include <utility>

namespace drivers {
namespace {

using ports::Task;

/// Small objects come whole, of large ones the footer and a small index.
constexpr std::uint64_t kTailBytes = 64u << 10;

}  // namespace

Task<core::Result<ObjectTail>> load_tail(ports::ObjectStore& store, stream::DataObject object,
                                         std::uint64_t size) {
  const std::string name = stream::name_of(object);
  const std::uint64_t tail_at = size > kTailBytes ? size - kTailBytes : 0;
  CO_TRY(const core::Bytes tail, co_await store.get_range(name, tail_at, size - tail_at));
  CO_TRY(const stream::ObjectFooter footer, stream::parse_footer(object, tail.view(), size));
  core::Bytes bytes;
  if (footer.index_position >= tail_at && tail.size() == size - tail_at) {
    // A copy, so that a cached index does not keep the whole tail in memory.
    bytes = core::Bytes(
        std::string(tail.view().substr(footer.index_position - tail_at, footer.index_length)));
  } else {
    CO_TRY(bytes, co_await store.get_range(name, footer.index_position, footer.index_length));
  }
  CO_TRY(stream::ObjectIndex index, stream::parse_index(footer, std::move(bytes)));
  co_return ObjectTail{std::move(index), tail_at == 0 ? tail : core::Bytes()};
}

Task<core::Result<stream::ObjectIndex>> load_index(ports::ObjectStore& store,
                                                   stream::DataObject object, std::uint64_t size) {
  CO_TRY(ObjectTail tail, co_await load_tail(store, object, size));
  co_return std::move(tail.index);
}

Task<core::Result<void>> check_header(ports::ObjectStore& store, stream::DataObject object) {
  const std::string name = stream::name_of(object);
  CO_TRY(const core::Bytes head, co_await store.get_range(name, 0, stream::kObjectHeaderSize));
  co_return stream::check_object_header(object, head.view());
}

Task<core::Result<std::vector<stream::ObjectRun>>> load_runs(ports::ObjectStore& store,
                                                             stream::DataObject object) {
  CO_TRY(const ports::ObjectInfo info, co_await store.head(stream::name_of(object)));
  CO_TRY(const stream::ObjectIndex index, co_await load_index(store, object, info.size));
  if (!index.is_segment()) CO_TRY_VOID(co_await check_header(store, object));
  std::vector<stream::ObjectRun> runs;
  for (const stream::ObjectStream& part : index.streams()) {
    runs.push_back({part.id, part.epoch, part.base, part.end});
  }
  co_return runs;
}

Task<core::Result<std::set<core::ObjectId>>> find_missing_copies(
    ports::ObjectStore& store, stream::ViewPtr view, std::vector<stream::ObjectRun> runs) {
  const std::set<core::ObjectId> copies = stream::committed_copies(*view, runs);
  std::set<core::ObjectId> missing;
  for (const core::ObjectId id : copies) {
    const stream::DataObject copy{view->nodes.cluster.identity, view->objects.find(id)->life, id};
    const auto info = co_await store.head(stream::name_of(copy));
    if (info) continue;
    if (info.error().code != core::Errc::not_found) co_return std::unexpected(info.error());
    missing.insert(id);
  }
  co_return missing;
}

}  // namespace drivers
