#include "streams/node/recover/archive_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/log/archive_store.h"
#include "streams/model/state/snapshot.h"

namespace drivers {
namespace {

// Segments are small, so the store's latency limits the speed.
constexpr std::size_t kSegmentReaders = 16;

// A node that still runs can prune an object between the listing and the read.
constexpr int kArchiveReadTries = 5;

core::Result<stream::LogState> state_of_snapshot(const stream::ArchivedSnapshot& snapshot) {
  const stream::ArchiveName name{snapshot.log, true, snapshot.index};
  auto view = stream::decode_snapshot(snapshot.parts);
  if (view && view->applied == snapshot.index && log_identity(*view) == snapshot.log) {
    return stream::LogState{std::move(*view), snapshot.checksum};
  }
  return core::fail(core::Errc::corrupt,
                    fmt::format("log archive object {} is corrupt: {}", name_of(name),
                                view ? "its state does not match its name" : view.error().context));
}

}  // namespace

ports::Task<core::Result<void>> ArchiveSource::refresh() {
  auto read = co_await read_listed();
  for (int tries = 1; !read && tries < kArchiveReadTries; ++tries) read = co_await read_listed();
  if (!read && read.error().code == core::Errc::not_found) {
    read.error().code = core::Errc::unavailable;
  }
  co_return read;
}

ports::Task<core::Result<void>> ArchiveSource::read_listed() {
  unreadable_.clear();
  queue_.clear();
  failure_.reset();
  CO_TRY(const auto names, co_await list_archive(store_, stream::archive_prefix(cluster_)));
  if (!names.empty()) newest_generation_ = names.back().log.generation;
  CO_TRY_VOID(co_await read_base(names));
  std::erase_if(segments_, [this](const auto& known) { return known.second.segment.log != log(); });
  // A segment may overlap the snapshot or other segments, so its name does not tell where it ends.
  for (const stream::ArchiveName& name : names) {
    const bool is_wanted = !name.is_snapshot && name.log == log();
    if (is_wanted && !segments_.contains(name.index)) queue_.push_back(name);
  }
  const std::size_t readers = std::min(queue_.size(), kSegmentReaders);
  co_await read_queued(readers);
  if (failure_) co_return std::unexpected(*failure_);
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> ArchiveSource::read_base(std::vector<stream::ArchiveName> names) {
  std::ranges::reverse(names);
  for (const stream::ArchiveName& name : names) {
    if (!name.is_snapshot) continue;
    if (name.log == log() && name.index == base_.view.applied) co_return core::Result<void>();
    const auto snapshot = co_await read_snapshot(store_, name);
    auto state = snapshot.and_then(state_of_snapshot);
    if (state) {
      base_ = std::move(*state);
      co_return core::Result<void>();
    }
    if (state.error().code != core::Errc::corrupt) co_return std::unexpected(state.error());
    unreadable_.push_back({name, state.error().context});
  }
  co_return core::Result<void>();
}

ports::Task<void> ArchiveSource::read_queued(std::size_t readers) {
  if (readers > 1) {
    co_await ports::both_of(read_queued(readers / 2), read_queued(readers - readers / 2));
    co_return;
  }
  while (!queue_.empty() && !failure_) {
    const stream::ArchiveName name = queue_.front();
    queue_.pop_front();
    auto segment = co_await read_segment(store_, name);
    if (segment) {
      stream::EntryRun run{stream::EntrySource::archive, "log archive object " + name_of(name),
                           std::move(*segment)};
      segments_.emplace(name.index, std::move(run));
    } else if (segment.error().code == core::Errc::corrupt) {
      unreadable_.push_back({name, segment.error().context});
    } else {
      failure_ = segment.error();
    }
  }
}

}  // namespace drivers
