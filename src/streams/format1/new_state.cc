#include "streams/format1/new_state.h"

#include <algorithm>
#include <utility>

#include "streams/model/features.h"
#include "streams/protocol/http/stored_name.h"

namespace format1 {
namespace {

stream::StreamRow new_row(stream::StreamRow row, const Tail* tail, core::Life owner) {
  row.name = durable::stored_name(std::move(row.name));
  row.owner = owner;
  row.opened_by = {};
  row.open = false;
  row.extents.clear();
  if (tail != nullptr) {
    row.awaits_content = false;
    row.end = tail->end;
    row.ended = tail->ended;
  }
  const core::Offset first_own = row.fork ? row.fork->offset : 0;
  if (row.end > first_own) {
    row.epoch = std::max(row.epoch, kConvertedEpoch);
    row.epochs = {{kConvertedEpoch, first_own}};
  }
  return row;
}

}  // namespace

core::Life converting_life(const OldStores& old, const Options& options) {
  const cluster::NodeRow* row = old.state.nodes.find(options.node);
  return {options.node, row != nullptr ? row->epoch : core::Epoch{1}};
}

stream::View new_state(const OldStores& old, const Options& options) {
  const core::Life life = converting_life(old, options);
  stream::View state;
  state.applied = next(old.state.applied);
  state.next_stream = old.state.next_stream;
  state.nodes.cluster = {options.identity, options.label, options.format_level};
  if (options.format_level >= stream::feature::kLogArchive.level) {
    state.archive.begins = state.archive.upto = state.applied;
  }
  cluster::NodeRow& node = state.nodes.rows[life.node];
  node.epoch = life.epoch;
  node.opened = life.epoch;
  node.fenced = true;
  node.oldest_format = cluster::kOldestFormat;
  node.newest_format = options.format_level;
  // Without this flag the start restarts all TTLs, as the first release did after a crash.
  node.left = has_stopped_cleanly(old);
  for (const auto& [id, row] : old.state.streams) {
    const auto tail = old.tails.find(id);
    state.streams.put(id, new_row(row, tail == old.tails.end() ? nullptr : &tail->second, life));
  }
  return state;
}

}  // namespace format1
