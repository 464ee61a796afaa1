#include "streams/engine/lifecycle/producer_load.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace drivers {
namespace {

/// The table in the newest object of a stream.
ports::Task<core::Result<stream::ProducerTable>> table_in(EngineContext& context, core::StreamId id,
                                                          core::ObjectId object) {
  CO_TRY(const auto index, co_await context.blocks.index(object));
  const stream::ObjectStream* part = index->find(id);
  if (part == nullptr) {
    co_return core::fail(core::Errc::corrupt, name_of(*context.data_object(object)) +
                                                  ": its index does not list stream ID " +
                                                  std::to_string(raw(id)));
  }
  co_return index->producers(*part);
}

/// The object is damaged or gone: the stream goes on without what it said of producers.
stream::ProducerTable lost_table(EngineContext& context, const stream::StreamRow& row,
                                 const std::string& why) {
  context.log_line("stream " + row.name + ": its producer state is lost: " + why +
                   "; appends continue, but each idempotent producer must start a new epoch with "
                   "Stream-Expected-Offset");
  stream::ProducerLoss loss;
  // What is in an object was appended by the time that its id was reserved, or moments later.
  const stream::ObjectRow* object = context.view()->objects.find(row.extents.back().object);
  const core::WallMs now_ms = context.now().date_ms();
  loss.at_ms = object != nullptr ? std::min(object->reserved_ms, now_ms) : now_ms;
  loss.newest_ms = row.extents.front().newest_ms;
  for (const stream::Extent& extent : row.extents) {
    loss.newest_ms = std::max(loss.newest_ms, extent.newest_ms);
  }
  stream::ProducerTable table;
  table.note_loss(loss);
  return table;
}

bool has_same_extents(const EngineContext& context, core::StreamId id,
                      const stream::StreamRow& before) {
  const stream::StreamRow* now = context.view()->find(id);
  return now != nullptr && now->extents == before.extents;
}

/// The stream's batches were replayed before the `stored` table was read.
void complete_undo(ActiveStream& stream, const stream::ProducerTable& stored) {
  if (!stream.batches) return;
  for (CachedBatch& batch : *stream.batches) {
    if (batch.undo) stored.complete(*batch.undo);
  }
}

}  // namespace

ports::Task<core::Result<stream::ProducerTable>> stored_producers(
    EngineContext& context, core::StreamId id, std::vector<stream::Extent> extents) {
  CO_TRY(stream::ProducerTable table, co_await table_in(context, id, extents.back().object));
  extents.pop_back();
  // Each table has all that the one before had, unless that could not be read when it was made.
  while (table.has_loss() && !extents.empty()) {
    auto earlier = co_await table_in(context, id, extents.back().object);
    if (!earlier) break;
    earlier->take_later(table);
    table = std::move(*earlier);
    extents.pop_back();
  }
  co_return table;
}

ports::Task<core::Result<void>> load_producers(EngineContext& context, core::StreamId id) {
  for (;;) {
    stream::ViewPtr view = context.view();
    const stream::StreamRow* row = view->find(id);
    ActiveStream* stream = context.active.find(id);
    if (row == nullptr || stream == nullptr) {
      co_return core::fail(core::Errc::not_found, "the stream was deleted");
    }
    if (stream->has_producers) co_return core::Result<void>{};
    stream::ProducerTable table;
    if (!row->extents.empty()) {
      const core::ObjectId last = row->extents.back().object;
      auto found = co_await stored_producers(context, id, row->extents);
      const bool is_gone = !found && found.error().code == core::Errc::not_found;
      if (is_gone && !has_same_extents(context, id, *row)) continue;  // Merged meanwhile.
      const bool is_lost = is_gone || (!found && found.error().code == core::Errc::corrupt);
      if (!found && !is_lost) co_return std::unexpected<core::Error>(found.error());
      if (is_gone) found = missing_object(context, last);
      if (is_lost) found = lost_table(context, *row, found.error().context);
      table = std::move(*found);
    }
    // A compaction or a trim may have changed what to look at while this waited: then look again.
    const stream::StreamRow* now = context.view()->find(id);
    stream = context.active.find(id);
    if (now == nullptr || stream == nullptr) {
      co_return core::fail(core::Errc::not_found, "the stream was deleted");
    }
    if (stream->has_producers) co_return core::Result<void>{};  // Somebody else was quicker.
    if (now->extents != row->extents) continue;
    complete_undo(*stream, table);
    table.take_later(stream->producers);  // What recovery found in write-ahead logs.
    stream->producers = std::move(table);
    stream->has_producers = true;
    co_return core::Result<void>{};
  }
}

ports::Task<core::Result<void>> prefetch_producers(EngineContext& context,
                                                   std::vector<core::StreamId> streams) {
  std::set<core::ObjectId> objects;
  for (const core::StreamId id : streams) {
    const ActiveStream* stream = context.active.find(id);
    if (stream == nullptr || stream->has_producers) continue;
    const stream::StreamRow* row = context.view()->find(id);
    if (row != nullptr && !row->extents.empty()) objects.insert(row->extents.back().object);
  }
  std::vector<core::ObjectId> wanted(objects.begin(), objects.end());
  const auto indexes = co_await context.blocks.indexes(std::move(wanted));
  for (const auto& index : indexes) {
    if (!index && index.error().code == core::Errc::unavailable)
      co_return std::unexpected(index.error());
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> reload_lost_producers(EngineContext& context, core::StreamId id) {
  const auto lacks_producers = [&context, id] {
    const ActiveStream* active = context.active.find(id);
    return active != nullptr && active->has_producers && active->producers.has_loss();
  };
  const stream::ViewPtr view = context.view();
  const stream::StreamRow* row = view->find(id);
  if (row == nullptr || row->extents.empty() || !lacks_producers()) co_return core::Result<void>{};
  auto table = co_await stored_producers(context, id, row->extents);
  if (!has_same_extents(context, id, *row)) {
    co_return core::fail(core::Errc::conflict, "the extents have changed");
  }
  if (!table && table.error().code == core::Errc::unavailable) {
    co_return std::unexpected<core::Error>(table.error());
  }
  if (!table || table->has_loss() || !lacks_producers()) co_return core::Result<void>{};
  ActiveStream& active = *context.active.find(id);
  // Rolling back an append would erase a reloaded producer.
  if (active.undo) co_return core::fail(core::Errc::conflict, "an append is under way");
  complete_undo(active, *table);
  table->take_later(active.producers);
  active.producers = std::move(*table);
  co_return core::Result<void>{};
}

void forget_idle_producers(EngineContext& context, core::StreamId id, stream::ProducerTable& table,
                           core::WallMs newest_ms) {
  if (table.empty()) return;
  table.forget_before(context.producers_since(newest_ms));
  table.forget_loss_before(context.losses_since());
  const core::WallMs corrected_ms = context.now().corrected(table.newest_ms());
  if (corrected_ms == table.newest_ms()) return;
  // After such a loss, the dates show which producers have begun a new epoch.
  const stream::StreamRow* row = context.view()->find(id);
  if (row != nullptr && row->loss && !row->loss->has_exact_producers) return;
  table.limit_dates(corrected_ms);
}

}  // namespace drivers
