#include "streams/format1/conversion.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "base/adapters/files/directory_lock.h"
#include "base/core/encoding/crc64.h"
#include "base/core/marker.h"
#include "streams/adapters/sqlite/log_file.h"
#include "streams/adapters/sqlite/log_table.h"
#include "streams/format1/journal.h"
#include "streams/format1/new_state.h"
#include "streams/format1/object_packer.h"
#include "streams/format1/record_copy.h"
#include "streams/format1/verification.h"
#include "streams/model/state/snapshot.h"

namespace format1 {
namespace {

using core::Errc;

constexpr int kOldFormat = 1;

/// The first release locked a local WAL directory, but not a directory of chains.
core::Result<std::optional<adapters::DirectoryLock>> lock_wal(const Stores& stores) {
  if (!stores.is_local) {
    return core::fail(Errc::invalid,
                      "format 1 kept its data objects and WAL in directories; start with the "
                      "--storage and --wal that the previous release used");
  }
  if (stores.is_wal_chain) return std::nullopt;
  TRY(adapters::DirectoryLock lock, adapters::DirectoryLock::take(stores.wal));
  return std::optional(std::move(lock));
}

core::Result<void> check_wal_is_unclaimed(const Stores& stores) {
  TRY(const bool is_marked, adapters::exists(stores.wal + "/marker"));
  if (stores.is_wal_chain || !is_marked) return {};
  return core::fail(Errc::conflict,
                    fmt::format("{}/marker shows that the directory belongs to another cluster; "
                                "start with the --wal that the previous release used",
                                stores.wal));
}

ports::LogSnapshot snapshot_of(stream::View state) {
  ports::LogSnapshot snapshot{.index = state.applied, .parts = {}};
  stream::SnapshotWriter writer(std::make_shared<const stream::View>(std::move(state)));
  (void)writer.step(std::numeric_limits<std::size_t>::max());
  snapshot.parts = std::move(writer).finish();
  // The new log's running checksum starts from the snapshot's content.
  for (const std::string& part : snapshot.parts) {
    snapshot.checksum = core::extend_crc64(snapshot.checksum, part);
  }
  return snapshot;
}

/// Writes and verifies the new data objects. Returns the content of the new command log.
core::Result<ports::LogSnapshot> prepare(const OldStores& old, const Options& options) {
  const std::string& objects = options.stores.objects;
  const core::Marker marker{core::StoreKind::objects, options.identity, options.objects_id, ""};
  TRY_VOID(write_object(objects, core::marker_name(marker.cluster, marker.kind),
                        core::encode_marker(marker)));
  stream::View state = new_state(old, options);
  TRY(const Digests digests, copy_records(old, options, state));
  // A process that was killed may have created `data` or `clusters` without this sync.
  adapters::sync_directory_or_die(objects);
  spdlog::info("format 1: verifying {} new data objects", state.objects.size());
  ports::LogSnapshot snapshot = snapshot_of(std::move(state));
  if (const auto verified = verify(snapshot.parts, objects, digests); !verified) {
    return core::fail(Errc::unavailable, "verification failed: " + verified.error().context);
  }
  return snapshot;
}

/// Everything before the commit. After an error the old files are as they were.
core::Result<std::pair<Journal, ports::LogSnapshot>> stage(const Options& options,
                                                           const std::optional<Journal>& earlier) {
  TRY_VOID(check_wal_is_unclaimed(options.stores));
  TRY(const OldStores old, open_old_stores(options.stores));
  if (earlier) {
    spdlog::info("format 1: deleting the files of an interrupted conversion");
    TRY_VOID(roll_back(options.stores, *earlier));
  }
  const std::uint64_t mebibytes = (old.bytes >> 20) + 1;
  spdlog::info("format 1: copying {} streams, up to {} MiB", old.state.streams.size(), mebibytes);
  TRY(Journal journal, write_journal(options, old));
  auto snapshot = prepare(old, options);
  if (snapshot) return std::pair(std::move(journal), std::move(*snapshot));
  // If this fails as well, the journal remains and the next start retries.
  (void)roll_back(options.stores, journal);
  if (snapshot.error().code == Errc::full) {
    snapshot.error().context += fmt::format(" (the conversion needs {} MiB)", mebibytes);
  }
  return std::unexpected(std::move(snapshot).error());
}

std::unexpected<core::Error> refusal(const Stores& stores, const core::Error& error) {
  const char* remedy = error.code != Errc::corrupt
                           ? ""
                           : " Restore the file from a backup, or start the previous release and "
                             "delete the affected streams (see docs/how-to/upgrade.md).";
  return core::fail(error,
                    fmt::format("cannot convert {} from format 1: {}. The old data is unchanged.{}",
                                stores.meta, error.context, remedy));
}

core::Result<void> finish(const Options& options, const Journal& journal) {
  spdlog::info("format 1: the new command log is committed; deleting the old files");
  if (const auto deleted = delete_old_files(options, journal); !deleted) {
    return core::fail(deleted.error(),
                      "cannot delete the converted format-1 files: " + deleted.error().context);
  }
  spdlog::info("format 1: conversion finished");
  return {};
}

core::Result<void> convert(const Options& options, const std::optional<Journal>& earlier) {
  const Stores& stores = options.stores;
  spdlog::info("format 1: converting {}; reading the command log and the WAL", stores.meta);
  const auto lock = lock_wal(stores);
  if (!lock) return refusal(stores, lock.error());
  const auto staged = stage(options, earlier);
  if (!staged) return refusal(stores, staged.error());
  // The commit point. If its outcome is unknown, the next start finds it out from the file.
  TRY_VOID(adapters::LogTable::replace_older(stores.meta, staged->second));
  return finish(options, staged->first);
}

/// Whether the command log is the result of the journal's conversion. Only then may the old files
/// be deleted.
core::Result<bool> is_committed(const Stores& stores, const Journal& journal) {
  TRY(const bool is_there, adapters::exists(stores.meta));
  if (!is_there) return false;
  TRY(adapters::LogTable log, adapters::LogTable::open(stores.meta));
  TRY(const auto snapshot, log.load_snapshot());
  if (!snapshot) return false;
  TRY(const stream::View state, stream::decode_snapshot(snapshot->parts));
  return state.nodes.cluster.identity == journal.identity;
}

}  // namespace

core::Result<void> convert_if_needed(const Options& options) {
  const Stores& stores = options.stores;
  TRY(const std::optional<Journal> journal, read_journal(stores));
  if (adapters::format_of_log_file(stores.meta) == kOldFormat) return convert(options, journal);
  if (!journal) return {};
  TRY(const bool may_finish, is_committed(stores, *journal));
  if (!may_finish) {
    return core::fail(Errc::conflict,
                      fmt::format("{} belongs to an interrupted conversion from format 1, but {} "
                                  "is missing or was replaced; restore the command log",
                                  journal_path(stores), stores.meta));
  }
  // The commit may be visible without being durable, if its process was killed before the sync.
  TRY_VOID(adapters::sync_log_file(stores.meta));
  TRY(const auto lock, lock_wal(stores));
  return finish(options, *journal);
}

}  // namespace format1
