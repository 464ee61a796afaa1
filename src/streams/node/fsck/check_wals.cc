#include <fmt/format.h>

#include <utility>

#include "streams/model/record/record_batch.h"
#include "streams/model/wal/batch.h"
#include "streams/node/fsck/checker.h"
#include "streams/ports/wal_length.h"

namespace drivers {

using ports::Task;

namespace {

constexpr std::size_t kRecordBytesAtOnce = 4u << 20;

std::string wal_label(core::Life life) {
  return fmt::format("of node {} epoch {}", raw(life.node), raw(life.epoch));
}

Finding damaged_wal(std::string place, std::string rule, std::vector<std::string> streams) {
  return Finding{true, "write-ahead log", std::move(place), std::move(rule), std::move(streams)};
}

/// Streams that may have records in it and nowhere else.
std::vector<std::string> streams_of(const stream::View& view, core::NodeId node) {
  std::vector<std::string> names;
  for (const auto& [id, row] : view.streams) {
    if (row.open && row.owner.node == node) names.push_back(row.name);
  }
  return names;
}

/// The batch is as it was written, and the one that the table speaks of.
core::Result<void> check_batch_of(const stream::WalEntry& entry) {
  TRY_VOID(stream::check_entry(entry));
  if (entry.kind == stream::WalEntryKind::close) return {};  // It has none.
  TRY_VOID(stream::check_batch(entry.batch.view()));
  return {};
}

/// Why the command log entries that a record carries are unusable. Empty if they are intact.
std::string broken_carried(const stream::ParsedWalBatch& batch, core::ClusterIdentity cluster) {
  if (!batch.log_segment) return {};
  const auto segment = stream::decode_segment(batch.log_segment->view());
  if (!segment) return "its command log entries are corrupt: " + segment.error().context;
  if (segment->log.cluster == cluster) return {};
  return "its command log entries belong to cluster " + core::text_of(segment->log.cluster);
}

}  // namespace

Task<core::Result<void>> Checker::check_wals(ports::WalStore& wals) {
  const cluster::Nodes& nodes = view().nodes;
  if (!nodes.cluster.identity.is_known()) co_return core::Result<void>();
  const core::StoreId none;  // Nothing is made, so it needs no name.
  const auto place = co_await wals.claim(nodes.cluster.identity, none, false);
  if (!place) {
    if (!is_damage(place.error())) co_return std::unexpected<core::Error>(place.error());
    // Not a place where anything else could be believed.
    if (nodes.lives.empty()) {
      note("marker of the write-ahead logs", "", place.error().context);
      co_return core::Result<void>();
    }
    for (const cluster::LifeRow& row : nodes.lives) {
      sink_.add(damaged_wal(wal_label(row.life) + " in " + row.wal.url, place.error().context,
                            streams_of(view(), row.life.node)));
    }
    co_return core::Result<void>();
  }
  wal_url_ = place->url;
  for (const cluster::LifeRow& row : nodes.lives) {
    CO_TRY_VOID(co_await check_life(wals, *place, row));
  }
  co_return co_await note_other_lives(wals);
}

Task<core::Result<void>> Checker::check_life(ports::WalStore& wals, core::WalPlace place,
                                             cluster::LifeRow row) {
  const std::string where = wal_label(row.life) + " in " + row.wal.url;
  std::string rule;
  if (row.wal.store != place.store) {
    rule = fmt::format("it is in store {}, but {} is store {}; pass its location with --wal",
                       core::text_of(row.wal.store), place.url, core::text_of(place.store));
  } else {
    const auto origin = co_await wals.origin(row.life);
    if (!origin && !is_damage(origin.error())) {
      co_return std::unexpected<core::Error>(origin.error());
    }
    if (!origin) {
      rule = origin.error().context;
    } else if (!*origin) {
      rule = "it is missing";
    } else {
      CO_TRY(rule, co_await broken_origin(**origin));
    }
  }
  if (!rule.empty()) {
    sink_.add(damaged_wal(where, rule, streams_of(view(), row.life.node)));
    co_return core::Result<void>();
  }
  co_return co_await check_records(wals, std::move(row));
}

/// Whether it was begun under this command log; empty if so.
Task<core::Result<std::string>> Checker::broken_origin(ports::WalOrigin origin) {
  if (origin.log_index > audit_.last()) {
    co_return fmt::format(
        "it was created after command log entry {}, but the command log ends before that entry",
        raw(origin.log_index));
  }
  if (raw(origin.log_index) == 0) co_return std::string();
  const core::Index before{raw(origin.log_index) - 1};
  const auto entries = co_await log_.read(before, 1);
  // Behind a snapshot and gone, or damaged, which was said before.
  if (!entries || entries->empty() || entries->front().index != origin.log_index) {
    co_return std::string();
  }
  if (entries->front().checksum == origin.log_checksum) co_return std::string();
  co_return fmt::format(
      "it expects command log entry {} to have the running checksum {:016x}, but the command log "
      "has {:016x}",
      raw(origin.log_index), origin.log_checksum, entries->front().checksum);
}

Task<core::Result<void>> Checker::check_records(ports::WalStore& wals, cluster::LifeRow row) {
  for (std::uint64_t from = 0;;) {
    auto records = co_await wals.replay(row.life, from, kRecordBytesAtOnce);
    if (records && records->empty()) {
      const auto complete = co_await ports::check_wal_length(wals, row, from);
      if (!complete) records = std::unexpected(complete.error());
    }
    if (!records) {
      if (!is_damage(records.error())) co_return std::unexpected<core::Error>(records.error());
      sink_.add(damaged_wal(wal_label(row.life) + " in " + row.wal.url, records.error().context,
                            streams_of(view(), row.life.node)));
      co_return core::Result<void>();
    }
    if (records->empty() || !sink_.goes_on()) co_return core::Result<void>();
    for (const ports::WalRecord& record : *records) check_record(row.life, record);
    from = records->back().sequence + 1;
  }
}

void Checker::check_record(core::Life life, const ports::WalRecord& record) {
  sink_.counts().records += 1;
  sink_.counts().bytes += record.payload.size();
  const bool is_damaged = !record.damage.empty();
  const std::string place =
      fmt::format("{}, file {}, position {}, record {}", wal_label(life), record.location.file,
                  record.location.position, record.sequence);
  const auto parsed = stream::parse_wal_batch(record.payload, is_damaged);
  if (!parsed) {
    const std::string rule =
        (is_damaged ? record.damage + "; " : std::string()) + parsed.error().context;
    sink_.add(damaged_wal(place, rule, streams_of(view(), life.node)));
    return;
  }
  std::string rule = record.damage;
  std::vector<std::string> streams;
  for (const stream::ParsedWalEntry& one : parsed->entries) {
    const auto sound = check_batch_of(one.entry);
    if (one.intact && sound) continue;
    const stream::StreamRow* stream = view().find(one.entry.stream);
    streams.push_back(stream != nullptr ? stream->name
                                        : fmt::format("id {}", raw(one.entry.stream)));
    if (rule.empty() && !sound) rule = sound.error().context;
  }
  if (rule.empty()) rule = broken_carried(*parsed, view().nodes.cluster.identity);
  if (!rule.empty()) sink_.add(damaged_wal(place, rule, std::move(streams)));
}

Task<core::Result<void>> Checker::note_other_lives(ports::WalStore& wals) {
  for (const auto& [id, row] : view().nodes.rows) {
    CO_TRY(const std::vector<core::Life> lives, co_await wals.lives(id));
    for (const core::Life life : lives) {
      // check_rollback reports a WAL that the command log does not know yet.
      if (view().nodes.find(life) != nullptr || life.epoch > row.opened) continue;
      note("write-ahead log", wal_label(life),
           view().nodes.is_abandoned(life) ? "it was abandoned with `clouduler admin abandon-wal` "
                                             "or `admin recover`, and has not been deleted"
                                           : "the command log does not need it any more");
    }
  }
  co_return core::Result<void>();
}

}  // namespace drivers
