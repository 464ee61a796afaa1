#include "streams/model/features.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/model/state/apply_areas.h"
#include "streams/model/state/ownership.h"
#include "streams/model/topic.h"

namespace stream {

using cmdlog::Outcome;
using cmdlog::Verdict;

bool accepts_retention(const View& state, const Retention& retention) {
  return state.nodes.cluster.supports(feature::kStreamRetention) && is_valid(retention);
}

Outcome apply_one(View& state, const SetRetentionDefault& command) {
  if (!accepts_retention(state, command.retention)) return {.verdict = Verdict::invalid};
  RetentionDefaults wanted = state.retention_defaults;
  if (!command.prefix) {
    wanted.topics = command.retention;
  } else if (command.retention.empty()) {
    wanted.prefixes.erase(*command.prefix);
  } else {
    wanted.prefixes[*command.prefix] = command.retention;
  }
  if (wanted.prefixes.size() > kMaxRetentionPrefixes ||
      command.prefix.value_or("").size() > kMaxNameBytes) {
    return {.verdict = Verdict::invalid};
  }
  if (wanted == state.retention_defaults) return {.verdict = Verdict::redundant};
  wanted.revision += 1;
  state.retention_defaults = std::move(wanted);
  return {};
}

Outcome apply_one(View& state, const SetRetention& command) {
  if (!accepts_retention(state, command.retention)) return {.verdict = Verdict::invalid};
  const StreamRow* row = state.find(command.stream);
  if (row == nullptr || row->deleted) return {.verdict = Verdict::not_found};
  if (is_internal_stream(row->name)) return {.verdict = Verdict::invalid};
  const StreamRetention had = retention_of(*row);
  if (had.own == command.retention) return {.verdict = Verdict::redundant};
  set_retention(state, command.stream, {command.retention, had.inherited});
  return {};
}

Outcome apply_one(View& state, const ApplyRetentionDefaults& command) {
  if (!accepts_retention(state, {})) return {.verdict = Verdict::invalid};
  if (command.revision != state.retention_defaults.revision) {
    return {.verdict = Verdict::changed_since};
  }
  bool changes = false;
  for (const core::StreamId id : command.streams) {
    const StreamRow* row = state.find(id);
    if (row == nullptr || row->deleted) continue;
    const StreamRetention had = retention_of(*row);
    const Retention inherited = default_for_existing(state, *row);
    if (inherited == had.inherited) continue;
    set_retention(state, id, {had.own, inherited});
    changes = true;
  }
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

}  // namespace stream
