#include "streams/format1/old_stores.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/adapters/files/file.h"
#include "streams/format1/input_file.h"
#include "streams/format1/old_log.h"
#include "streams/format1/old_object.h"
#include "streams/model/state/retention.h"

namespace format1 {
namespace {

using Tails = std::map<core::StreamId, Tail>;

std::unexpected<core::Error> ahead_of_log(const Stores& stores, const std::string& path) {
  return core::fail(core::Errc::corrupt,
                    fmt::format("{} is newer than the command log {}, which is an outdated copy or "
                                "belongs to another node",
                                path, stores.meta));
}

core::Result<void> check_objects(const Stores& stores, const stream::View& state) {
  TRY(const auto ids, list_old_objects(stores.objects));
  for (const auto& [id, row] : state.objects) {
    if (row.extents == 0 || std::binary_search(ids.begin(), ids.end(), id)) continue;
    return core::fail(core::Errc::corrupt,
                      old_object_path(stores.objects, id) + " is missing; check --storage");
  }
  if (ids.empty() || ids.back() < state.next_object) return {};
  return ahead_of_log(stores, old_object_path(stores.objects, ids.back()));
}

/// The directory that must exist if a stream is still open. Format 1 did not record where its WALs
/// are, so this is the only way to notice a wrong --wal before records are left behind.
std::string required_directory(const Stores& stores, const stream::View& state,
                               const stream::StreamRow& row) {
  if (stores.is_wal_chain) return stores.wal + "/wal";
  const core::Life life = row.opened_by;
  const std::string node = fmt::format("{}/{}", stores.wal, raw(life.node));
  return state.nodes.is_live(life) ? fmt::format("{}/{}", node, raw(life.epoch)) : node;
}

core::Result<void> check_wals(const Stores& stores, const OldStores& old) {
  for (const OldWal& wal : old.wals) {
    const cluster::NodeRow* node = old.state.nodes.find(wal.life.node);
    if (node != nullptr && wal.life.epoch <= node->epoch) continue;
    return ahead_of_log(stores, stores.wal + "/" + wal.directory);
  }
  std::map<std::string, std::string> required;  // Directory, and a stream that needs it.
  for (const auto& [id, row] : old.state.streams) {
    if (row.open && !row.deleted) {
      required.try_emplace(required_directory(stores, old.state, row), row.name);
    }
  }
  for (const auto& [directory, name] : required) {
    TRY(const bool is_there, adapters::exists(directory));
    if (is_there) continue;
    return core::fail(
        core::Errc::invalid,
        fmt::format("stream {} may have records that are only in the WAL, and {} does not exist. "
                    "Start with the --wal that the previous release used. If the WAL is lost, "
                    "create that directory to accept the loss",
                    name, directory));
  }
  return {};
}

core::Result<void> check_forks(const Stores& stores, const OldStores& old) {
  for (const auto& [id, row] : old.state.streams) {
    if (!stream::inherits(row)) continue;
    const stream::StreamRow& parent = *old.state.find(row.fork->parent);
    const auto tail = old.tails.find(row.fork->parent);
    const core::Offset end = tail == old.tails.end() ? parent.end : tail->second.end;
    if (end >= row.fork->offset) continue;
    return core::fail(core::Errc::corrupt,
                      fmt::format("the WAL in {} lacks records {} to {} of stream {}, which its "
                                  "fork {} inherits",
                                  stores.wal, end, row.fork->offset - 1, parent.name, row.name));
  }
  return {};
}

/// Adds an entry that the command log does not have to the tail of its stream.
core::Result<void> extend(Tail& tail, const stream::StreamRow& row, const OldWalEntry& entry,
                          const std::string& path, const BatchVisitor& visit) {
  // Of a deleted stream only the records that its forks inherit matter.
  if (row.deleted && entry.end <= row.kept) {
    tail.end = entry.end;
    return {};
  }
  if (entry.base != tail.end || tail.ended) {
    return corrupt_file(
        path, fmt::format("stream {} continues at record {}, but it {} at {}", row.name, entry.base,
                          tail.ended ? "was closed" : "ends", tail.end));
  }
  const auto batch = parse_old_batch(entry.batch);
  const bool has_records = entry.end > entry.base;
  if (!batch ||
      (has_records && (batch->header.base != entry.base || batch->header.end != entry.end))) {
    return corrupt_file(path, fmt::format("the append at record {} of stream {} is unreadable",
                                          entry.base, row.name));
  }
  tail.end = entry.end;
  if (entry.closes) tail.ended = stream::StreamEnd{entry.end, batch->identity.producer};
  return has_records ? visit(entry.stream, *batch) : core::Result<void>();
}

}  // namespace

core::Result<Tails> replay_old_wals(const Stores& stores, const OldStores& old,
                                    const BatchVisitor& visit) {
  Tails tails;
  const EntryVisitor visit_entry = [&](const OldWalEntry& entry,
                                       const std::string& path) -> core::Result<void> {
    if (entry.stream >= old.state.next_stream) return ahead_of_log(stores, path);
    const stream::StreamRow* row = old.state.find(entry.stream);
    if (row == nullptr) return {};  // The stream was deleted.
    const bool is_committed =
        entry.end == entry.base ? row->ended.has_value() : entry.end <= row->end;
    if (is_committed) return {};
    Tail& tail = tails.try_emplace(entry.stream, Tail{row->end, row->ended}).first->second;
    return extend(tail, *row, entry, path, visit);
  };
  for (const OldWal& wal : old.wals) TRY_VOID(read_old_wal(stores, wal, visit_entry));
  return tails;
}

core::Result<OldStores> open_old_stores(const Stores& stores) {
  OldStores old;
  TRY(old.state, read_old_log(stores.meta));
  TRY(old.wals, list_old_wals(stores));
  TRY_VOID(check_objects(stores, old.state));
  TRY_VOID(check_wals(stores, old));
  for (const auto& [id, row] : old.state.objects) old.bytes += row.live;
  const BatchVisitor count = [&old](core::StreamId, const OldBatch& batch) {
    old.bytes += batch.header.size;
    return core::Result<void>();
  };
  TRY(old.tails, replay_old_wals(stores, old, count));
  TRY_VOID(check_forks(stores, old));
  return old;
}

bool has_stopped_cleanly(const OldStores& old) {
  const auto& nodes = old.state.nodes.rows;
  return std::all_of(nodes.begin(), nodes.end(),
                     [](const auto& node) { return node.second.fenced; }) &&
         std::all_of(old.wals.begin(), old.wals.end(),
                     [](const OldWal& wal) { return wal.is_obsolete; });
}

}  // namespace format1
