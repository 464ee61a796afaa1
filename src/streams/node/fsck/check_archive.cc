#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/engine/audit/store_scan.h"
#include "streams/engine/log/archive_store.h"
#include "streams/model/features.h"
#include "streams/model/state/snapshot.h"
#include "streams/node/fsck/checker.h"
#include "streams/ports/generation.h"

namespace drivers {

using ports::Task;

namespace {

/// Adds one object to `archive`, and returns the last entry that the object covers.
Task<core::Result<LogPosition>> audit_archived(ports::ObjectStore& store, stream::ArchiveName name,
                                               ArchiveAudit& archive, FindingSink& sink) {
  if (!name.is_snapshot) {
    CO_TRY(const stream::LogSegment segment, co_await read_segment(store, name));
    if (const auto finding = archive.add(segment)) sink.add(*finding);
    co_return LogPosition{segment.end(), segment.end_checksum()};
  }
  CO_TRY(const stream::ArchivedSnapshot snapshot, co_await read_snapshot(store, name));
  if (const auto state = stream::decode_snapshot(snapshot.parts); !state) {
    co_return core::fail(core::Errc::corrupt,
                         "its state cannot be decoded: " + state.error().context);
  }
  archive.add(snapshot);
  co_return LogPosition{snapshot.index, snapshot.checksum};
}

}  // namespace

Task<core::Result<void>> Checker::check_archive(ports::ObjectStore& store) {
  const stream::LogIdentity log = log_identity(view());
  if (!log.cluster.is_known() || !sink_.goes_on()) co_return core::Result<void>();
  CO_TRY_VOID(co_await check_generation_markers(store));
  if (is_superseded_) co_return core::Result<void>();
  const std::string prefix = stream::archive_prefix(log.cluster);
  CO_TRY(const auto objects, co_await store.list(prefix));
  std::vector<stream::ArchiveName> names;
  std::size_t unused = 0;
  for (const ports::ObjectInfo& object : objects) {
    const auto name = stream::parse_archive_name(object.name);
    if (name && name->log == log) {
      names.push_back(*name);
    } else if (object.name != stream::archive_reserve_name(log.cluster) &&
               object.name != deletion_reserve_name(log.cluster)) {
      unused += 1;
    }
  }
  if (unused > 0) {
    note("log archive", prefix,
         fmt::format("{} objects are not part of the current generation {}", unused,
                     log.generation));
  }
  if (!view().nodes.cluster.supports(stream::feature::kLogArchive)) co_return core::Result<void>();
  std::ranges::stable_partition(names, &stream::ArchiveName::is_snapshot);
  ArchiveAudit archive(log, view().archive);
  for (const stream::ArchiveName& name : names) {
    CO_TRY_VOID(co_await check_archived(store, name, archive));
    if (!sink_.goes_on()) co_return core::Result<void>();
  }
  add_all(archive.finish());
  co_return core::Result<void>();
}

Task<core::Result<void>> Checker::check_archived(ports::ObjectStore& store,
                                                 stream::ArchiveName name, ArchiveAudit& archive) {
  const auto end = co_await audit_archived(store, name, archive, sink_);
  if (!end && !is_damage(end.error())) co_return std::unexpected(end.error());
  // A running node deletes obsolete objects. The audit reports a gap if this one was needed.
  if (!end && end.error().code == core::Errc::not_found) co_return core::Result<void>();
  std::string rule;
  // check_rollback compares the objects that the command log does not list as archived.
  const core::Index reported = name.is_snapshot ? view().archive.snapshot : view().archive.upto;
  if (!end) {
    archive.add_corrupt(name);
    rule = end.error().context;
    const std::string repeated = fmt::format("log archive object {} is corrupt: ", name_of(name));
    if (rule.starts_with(repeated)) rule.erase(0, repeated.size());
  } else if (name.index <= reported && audit_.is_whole()) {
    CO_TRY(const bool differs, co_await log_lacks(log_, *end));
    if (differs)
      rule = fmt::format("the command log has a different history up to entry {}", raw(end->index));
  }
  if (!rule.empty()) sink_.add(Finding{true, "log archive object", name_of(name), rule, {}});
  co_return core::Result<void>();
}

Task<core::Result<void>> Checker::check_generation_markers(ports::ObjectStore& store) {
  const stream::LogIdentity log = log_identity(view());
  // Without a usable snapshot, the generation of the command log is unknown.
  if (!audit_.is_whole()) co_return core::Result<void>();
  CO_TRY(const auto markers, co_await store.list(ports::generation_prefix(log.cluster)));
  const auto has = [&markers](const std::string& name) {
    return std::ranges::find(markers, name, &ports::ObjectInfo::name) != markers.end();
  };
  for (std::uint64_t generation = 1; generation <= log.generation; ++generation) {
    const std::string name = ports::generation_marker_name(log.cluster, generation);
    if (has(name)) continue;
    sink_.add(Finding{
        true,
        "marker",
        name,
        fmt::format("it is missing, so nodes on a command log of generation {} would not stop",
                    generation - 1),
        {}});
  }
  const std::string newer = ports::generation_marker_name(log.cluster, log.generation + 1);
  is_superseded_ = has(newer);
  if (is_superseded_) {
    sink_.add(
        Finding{true,
                "command log",
                "",
                fmt::format("it is of generation {}, but marker {} shows a later recovery; use the "
                            "recovered command log, or run `clouduler admin recover` again",
                            log.generation, newer),
                {}});
  }
  co_return core::Result<void>();
}

}  // namespace drivers
