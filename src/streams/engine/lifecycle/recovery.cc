#include "streams/engine/lifecycle/recovery.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "base/core/check.h"
#include "base/drivers/slice.h"
#include "streams/engine/audit/store_scan.h"
#include "streams/model/features.h"
#include "streams/model/record/marker.h"
#include "streams/model/state/retention.h"
#include "streams/model/wal/batch.h"
#include "streams/ports/shared_wal.h"
#include "streams/ports/wal_length.h"

namespace drivers {
namespace {

// Memory that is used again and again: touching new memory costs more than reading does.
constexpr std::size_t kReplayBytes = 4u << 20;

// Of a slice: an entry has as many at least. Whoever takes over serves its own clients meanwhile.
constexpr std::size_t kReplayBytesPerStep = 256;

constexpr core::Time kCarriedCheckRetry = std::chrono::milliseconds(100);

std::string range(core::Offset from, core::Offset to) {
  return std::to_string(from) + " to " + std::to_string(to);
}

/// Whether the entry is what its writer put there, at an epoch that the command log gave (P03).
core::Result<void> check_place(const stream::StreamRow& row, const stream::WalEntry& entry) {
  TRY_VOID(stream::check_entry(entry));
  // Of a deleted stream it is forgotten who wrote what no fork reads.
  if (row.deleted && entry.end <= row.kept) return {};
  const std::optional<core::Epoch> held = stream::epoch_at(row, entry.base);
  // An epoch that wrote nothing but an end leaves no record, so the next one begins where it did.
  const bool is_mark = entry.kind == stream::WalEntryKind::close;
  if (held && (is_mark ? *held >= entry.epoch : *held == entry.epoch)) return {};
  return core::fail(core::Errc::corrupt,
                    "the entry has stream epoch " + std::to_string(raw(entry.epoch)) +
                        ", which the command log did not assign at that offset");
}

/// Whether the command log proves that the life is over: nothing more is said in its name. One that
/// this view does not know yet may have begun a moment ago, as another process with the node's id.
bool has_ended(const cluster::Nodes& nodes, core::Life life) {
  const cluster::NodeRow* row = nodes.find(life.node);
  if (row == nullptr || life.epoch > row->epoch) return false;
  return life.epoch < row->epoch || row->fenced;
}

}  // namespace

ports::Task<core::Result<std::vector<core::Life>>> Recovery::run() {
  const stream::ViewPtr view = context_.view();
  std::vector<core::Life> earlier;
  for (const cluster::LifeRow& row : view->nodes.lives) {
    // A later one of the same node is not this one's to end.
    const bool is_over =
        context_.is_takeover() ? row.life <= context_.of : row.life < context_.life;
    if (row.life.node == context_.of.node && is_over) earlier.push_back(row.life);
  }
  CO_TRY_VOID(co_await load_uncommitted_objects(earlier));
  for (const core::Life life : earlier) {
    const cluster::LifeRow& wal = *view->nodes.find(life);
    CO_TRY_VOID(co_await ports::take_over_recorded(context_.ports.wals, wal));
    CO_TRY_VOID(co_await replay(wal));
    audit_.complete_wal(life);
    CO_TRY_VOID(co_await check_carried(life));
  }
  CO_TRY_VOID(co_await check_uncommitted_objects());
  if (!earlier.empty() && !context_.lacks_uses) {
    // In a cluster earlier builds answered whether or not the command log had heard of a use.
    const bool is_earlier_build =
        view->nodes.find(earlier.back())->newest_format < stream::feature::kPlacementSlack.level;
    if (!is_earlier_build || !context_.options.is_log_shared) kept_to_slack_ = earlier.back();
  }
  CO_TRY_VOID(co_await remove_leftovers());
  co_return earlier;
}

/// A start has listed all objects during its admission, or found the object store unavailable,
/// which must not keep the node down. A takeover lists the objects of `lives` itself.
ports::Task<core::Result<void>> Recovery::load_uncommitted_objects(std::vector<core::Life> lives) {
  const stream::ViewPtr view = context_.view();
  ports::ObjectStore& store = context_.ports.store;
  std::vector<stream::DataObject> orphans;
  if (context_.is_takeover()) {
    for (const core::Life life : lives) {
      const std::string prefix = fmt::format("{}{}/{}/", stream::data_prefix(context_.cluster()),
                                             raw(life.node), raw(life.epoch));
      CO_TRY(const auto more, co_await scan_object_names(audit_, view, store, prefix));
      orphans.insert(orphans.end(), more.begin(), more.end());
    }
  }
  const std::optional<core::NodeId> node = context_.of.node;
  auto loaded = co_await scan_uncommitted_objects(audit_, view, store, node, std::move(orphans));
  const bool may_skip = !context_.is_takeover() && !context_.ports.is_store_checked;
  co_return may_skip ? core::Result<void>{} : loaded;
}

/// Adds evidence if the command log lacks an entry that the WAL of `life` carries. Like the other
/// steps of a start, it waits until the command log is available.
ports::Task<core::Result<void>> Recovery::check_carried(core::Life life) {
  ports::Timers& timers = context_.ports.timers;
  for (;;) {
    auto compared = co_await compare_carried(audit_, context_.ports.proposer.log(), life);
    const bool is_away = !compared && compared.error().code == core::Errc::unavailable;
    if (!is_away || context_.is_takeover() || context_.is_stopping) co_return compared;
    co_await timers.sleep_until(timers.now() + kCarriedCheckRetry);
  }
}

/// Fails if an object is unknown, or is uncommitted and has records that the WALs no longer have.
ports::Task<core::Result<void>> Recovery::check_uncommitted_objects() {
  if (audit_.evidence(*context_.view()).empty()) co_return core::Result<void>{};
  // Another node may have recovered the same WALs and removed them.
  CO_TRY_VOID(co_await context_.ports.proposer.sync());
  co_return refuse(audit_.evidence(*context_.view()));
}

/// The view cannot lag here: it includes the end of `life`, so also all that `life` was granted.
core::Result<void> Recovery::check_entries(core::Life life, const stream::ParsedWalBatch& batch) {
  const stream::ViewPtr view = context_.view();
  audit_.add_carried(*view, life, batch);
  for (const stream::ParsedWalEntry& one : batch.entries) {
    const std::string reason =
        stream::why_entry_is_ahead(*view, life, one.entry.stream, one.entry.epoch);
    if (!reason.empty()) {
      const cluster::LifeRow* row = view->nodes.find(life);
      return refuse({stream::wal_evidence(life, row == nullptr ? "" : row->wal.url, reason)});
    }
    if (audit_.has_uncommitted_objects()) audit_.add_entry(*view, life, one.entry);
  }
  return {};
}

core::Result<void> Recovery::refuse(const std::vector<stream::RollbackEvidence>& evidence) {
  if (evidence.empty()) return {};
  const core::Error error = stream::rollback_error(context_.view()->applied, evidence);
  if (context_.is_takeover()) context_.on_fatal(error);
  return std::unexpected(error);
}

/// Logs that nobody needs: they were recovered, and a crash came before they were removed, or their
/// lives ended before the command log heard of them. Whatever it does not prove to be one of these
/// may hold records that were acknowledged, and stays.
ports::Task<core::Result<void>> Recovery::remove_leftovers() {
  CO_TRY(const std::vector<core::Life> there, co_await context_.ports.wals.lives(context_.of.node));
  for (const core::Life life : there) {
    const stream::ViewPtr view = context_.view();
    const cluster::Nodes& nodes = view->nodes;
    const bool is_kept = nodes.find(life) != nullptr || nodes.is_abandoned(life);
    if (is_kept || !has_ended(nodes, life)) continue;
    CO_TRY_VOID(co_await context_.ports.wals.take_over(life));
    // Of a life that never said that it has a log nothing was acknowledged.
    if (life.epoch > nodes.find(life.node)->opened) {
      CO_TRY(const auto records, co_await context_.ports.wals.replay(life, 0, 1));
      if (!records.empty()) {
        if (stream::predates_generation(life, view->archive.generation)) continue;  // It stays.
        const stream::RollbackEvidence unknown = stream::wal_evidence(
            life, "", "it has records, but the command log has no entry for opening it");
        co_return refuse({unknown});
      }
    }
    if (!leftovers_.empty()) {  // One failure is enough delay for a start.
      leftovers_.push_back(life);
      continue;
    }
    const auto removed = co_await context_.remove_wal(life);
    if (!removed) {
      context_.log_line(
          "could not delete the write-ahead log of an earlier epoch; the next start will retry: " +
          removed.error().context);
      leftovers_.push_back(life);
    }
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Recovery::replay(cluster::LifeRow wal) {
  const core::Life life = wal.life;
  Slice slice(context_.ports.executor);
  for (std::uint64_t from = 0;;) {
    CO_TRY(const std::vector<ports::WalRecord> records,
           co_await context_.ports.wals.replay(life, from, kReplayBytes));
    if (records.empty()) co_return co_await ports::check_wal_length(context_.ports.wals, wal, from);
    for (const ports::WalRecord& record : records) {
      CO_TRY_VOID(take_in(life, record));
      if (slice.is_full(1 + record.payload.size() / kReplayBytesPerStep)) co_await slice.pause();
    }
    from = records.back().sequence + 1;
  }
}

core::Result<void> Recovery::take_in(core::Life life, const ports::WalRecord& record) {
  const bool damaged = !record.damage.empty();
  auto parsed = stream::parse_wal_batch(record.payload, damaged);
  if (!parsed) {
    return core::fail(parsed.error().code,
                      (damaged ? record.damage + "; " : std::string()) + "write-ahead log record " +
                          std::to_string(record.sequence) + " of epoch " +
                          std::to_string(raw(life.epoch)) + ": " + parsed.error().context +
                          ". The node cannot start, because any stream may have lost records. "
                          "Restore the file from a backup, or move it away to accept the loss");
  }
  TRY_VOID(check_entries(life, *parsed));
  if (damaged) {
    context_.log_line(record.damage);
    context_.active.keep_for_ever(life, record.sequence);
  }
  // Its writer could not tell the command log when streams were used (UseKeeper), or wanted a proof
  // (rule P06): mostly both, since both come of an outage of that log.
  if (parsed->entries.empty() && !parsed->log_segment) context_.lacks_uses = true;
  for (const stream::ParsedWalEntry& one : parsed->entries) {
    // What follows damage is whole again with it, and may be nowhere else.
    if (!take_in(life, record, one)) context_.active.keep_for_ever(life, record.sequence);
  }
  context_.stats.replayed_records += 1;
  context_.stats.replayed_bytes += record.payload.size();
  return {};
}

/// False: it is of a stream that is damaged, here or before.
bool Recovery::take_in(core::Life life, const ports::WalRecord& record,
                       const stream::ParsedWalEntry& one) {
  const stream::WalEntry& entry = one.entry;
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(entry.stream);
  if (row == nullptr) return true;  // Deleted since: check_entries refuses IDs never assigned.
  const bool is_mark = entry.kind == stream::WalEntryKind::close;
  if (is_mark ? row->ended.has_value() : entry.end <= row->end) return true;  // Committed.

  ActiveStream& stream = context_.active.get(entry.stream, *row);
  CHECK(stream.submitted == 0);  // No append is accepted before the replay ends.
  if (stream.damage) return false;
  const std::string where = "stream " + row->name + ": ";
  if (!one.intact) {
    const std::uint64_t position = record.location.position + one.position;
    damage(stream, where + "records " + range(entry.base, entry.end) +
                       " are corrupt in the write-ahead log, epoch " +
                       std::to_string(raw(life.epoch)) + ", file " +
                       std::to_string(record.location.file) + ", position " +
                       std::to_string(position) + " (" + record.damage + ")");
    return false;
  }
  if (const auto sound = check_place(*row, entry); !sound) {
    damage(stream, where + "records " + range(entry.base, entry.end) +
                       " in the write-ahead log, epoch " + std::to_string(raw(life.epoch)) +
                       ", file " + std::to_string(record.location.file) +
                       ", are invalid: " + sound.error().context);
    return false;
  }
  if (entry.base != stream.durable || stream.ended) {
    damage(stream, where + "the write-ahead log continues at record " + std::to_string(entry.base) +
                       ", but record " + std::to_string(stream.durable) + " was expected");
    return false;
  }
  CachedBatch batch;
  batch.kind = entry.kind;
  batch.base = entry.base;
  batch.end = entry.end;
  batch.life = life;
  batch.place.sequence = record.sequence;
  batch.place.location = record.location;
  batch.place.location.position += one.position;
  batch.place.location.length = entry.batch.size();
  // A takeover uploads the batch next. A shared WAL costs a request for each batch that is reread.
  if (context_.is_takeover() || ports::as_shared(context_.ports.wals) != nullptr) {
    batch.bytes = core::Bytes(std::string(entry.batch.view()));
  }
  const stream::TransactionStep step = stream::step_of(entry.batch.view());
  batch.set_undo(stream.producers.replay(entry.identity, entry.at_ms, step));
  if (entry.kind != stream::WalEntryKind::append) {
    stream.ended = stream::StreamEnd{entry.end, entry.identity.producer};
    stream.assigned_end = stream.ended;
  }
  stream.assigned = entry.end;
  context_.active.add(stream, std::move(batch));
  return true;
}

void Recovery::damage(ActiveStream& stream, const std::string& reason) {
  stream.damage = reason;
  context_.stats.damaged_streams += 1;
  context_.damaged_streams.insert(stream.id);
  context_.log_line(reason +
                    "; earlier records remain readable, but later reads and appends are refused");
}

}  // namespace drivers
