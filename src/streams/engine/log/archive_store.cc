#include "streams/engine/log/archive_store.h"

#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "streams/model/state/snapshot.h"

namespace drivers {

using ports::Task;

namespace {

constexpr std::size_t kArchivedRowsPerSlice = 2'000;
// Most segments are smaller, and are read with one request.
constexpr std::uint64_t kSmallArchiveObjectBytes = 64u << 10;

std::unexpected<core::Error> corrupt_archive_object(const stream::ArchiveName& name,
                                                    std::string_view reason) {
  return core::fail(core::Errc::corrupt,
                    fmt::format("log archive object {} is corrupt: {}", name_of(name), reason));
}

Task<core::Result<core::Bytes>> read_archive_object(ports::ObjectStore& store, std::string name) {
  CO_TRY(const core::Bytes first, co_await store.get_range(name, 0, kSmallArchiveObjectBytes));
  if (first.size() < kSmallArchiveObjectBytes) co_return first;
  CO_TRY(const ports::ObjectInfo info, co_await store.head(name));
  co_return co_await store.get_range(std::move(name), 0, info.size);
}

Task<core::Result<void>> write_archive_object(ports::ObjectStore& store, std::string name,
                                              std::string content) {
  std::vector<core::Bytes> parts;
  parts.emplace_back(std::move(content));
  co_return co_await store.put_if_absent(std::move(name), std::move(parts));
}

}  // namespace

Task<core::Result<std::vector<stream::ArchiveName>>> list_archive(ports::ObjectStore& store,
                                                                  std::string prefix) {
  CO_TRY(const auto objects, co_await store.list(std::move(prefix)));
  std::vector<stream::ArchiveName> names;
  for (const ports::ObjectInfo& object : objects) {
    if (const auto name = stream::parse_archive_name(object.name)) names.push_back(*name);
  }
  co_return names;
}

Task<core::Result<stream::LogSegment>> read_segment(ports::ObjectStore& store,
                                                    stream::ArchiveName name) {
  CO_TRY(const core::Bytes bytes, co_await read_archive_object(store, name_of(name)));
  auto segment = stream::decode_segment(bytes.view());
  if (!segment) co_return corrupt_archive_object(name, segment.error().context);
  if (segment->log != name.log || next(segment->after) != name.index || segment->entries.empty()) {
    co_return corrupt_archive_object(name, "its content does not match its name");
  }
  co_return segment;
}

Task<core::Result<stream::ArchivedSnapshot>> read_snapshot(ports::ObjectStore& store,
                                                           stream::ArchiveName name) {
  CO_TRY(const core::Bytes bytes, co_await read_archive_object(store, name_of(name)));
  auto snapshot = stream::decode_archived_snapshot(bytes.view());
  if (!snapshot) co_return corrupt_archive_object(name, snapshot.error().context);
  if (snapshot->log != name.log || snapshot->index != name.index) {
    co_return corrupt_archive_object(name, "its content does not match its name");
  }
  co_return snapshot;
}

Task<core::Result<void>> write_segment(ports::ObjectStore& store, stream::LogSegment segment) {
  const stream::ArchiveName name{segment.log, false, next(segment.after)};
  return write_archive_object(store, name_of(name), encode_segment(segment));
}

Task<core::Result<void>> write_snapshot(ports::ObjectStore& store, stream::ViewPtr view,
                                        std::uint64_t checksum) {
  const stream::ArchiveName name{log_identity(*view), true, view->applied};
  const auto executor = co_await ports::asio::this_coro::executor;
  stream::SnapshotWriter writer(std::move(view));
  while (!writer.step(kArchivedRowsPerSlice)) {
    co_await ports::asio::post(executor, ports::asio::use_awaitable);
  }
  std::string content = stream::encode_archived_snapshot(
      {name.log, name.index, checksum, std::move(writer).finish()});
  const auto written = co_await write_archive_object(store, name_of(name), std::move(content));
  if (written || written.error().code != core::Errc::conflict) co_return written;
  CO_TRY(const stream::ArchivedSnapshot existing, co_await read_snapshot(store, name));
  if (existing.checksum == checksum) co_return core::Result<void>();
  co_return corrupt_archive_object(name, "it is the snapshot of a different command log");
}

}  // namespace drivers
