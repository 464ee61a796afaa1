#include "base/cluster/apply.h"

#include <algorithm>

namespace cluster {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

NodeRow* find(Nodes& nodes, core::NodeId id) {
  const auto found = nodes.rows.find(id);
  return found == nodes.rows.end() ? nullptr : &found->second;
}

void forget(Nodes& nodes, core::Life life) {
  std::erase_if(nodes.lives, [life](const LifeRow& row) { return row.life == life; });
}

/// Whether an earlier life of the same node waits to be recovered.
bool has_older(const Nodes& nodes, core::Life life) {
  return std::any_of(nodes.lives.begin(), nodes.lives.end(), [life](const LifeRow& row) {
    return row.life.node == life.node && row.life.epoch < life.epoch;
  });
}

}  // namespace

Outcome apply(Nodes& nodes, const RegisterNode& command) {
  const bool reads_it = command.oldest_format <= nodes.cluster.format_level &&
                        nodes.cluster.format_level <= command.newest_format;
  if (command.slots == 0 || !reads_it) return {.verdict = Verdict::invalid};
  const NodeRow* row = nodes.find(command.node);
  if (row != nullptr && command.token != 0 && row->token == command.token) {
    return {.verdict = Verdict::redundant, .value = core::raw(row->epoch)};
  }

  // A new life starts with nothing: its beats count from zero and no fence of an earlier one holds.
  const core::Epoch epoch = next(row == nullptr ? core::Epoch{0} : row->epoch);
  const core::Epoch opened = row == nullptr ? core::Epoch{} : row->opened;
  const core::WallMs told_ms = row == nullptr ? 0 : row->told_ms;
  nodes.rows.insert_or_assign(command.node, NodeRow{.epoch = epoch,
                                                    .address = command.address,
                                                    .slots = command.slots,
                                                    .token = command.token,
                                                    .oldest_format = command.oldest_format,
                                                    .newest_format = command.newest_format,
                                                    .build = command.build,
                                                    .opened = opened,
                                                    .told_ms = told_ms,
                                                    .kafka = command.kafka,
                                                    .kafka_external = command.kafka_external});
  return {.verdict = Verdict::applied, .value = core::raw(epoch)};
}

Outcome apply(Nodes& nodes, const Heartbeat& command) {
  if (!nodes.is_live(command.life)) return {.verdict = Verdict::not_live};

  NodeRow& row = *find(nodes, command.life.node);
  row.beats += 1;
  row.used = std::max(row.used, command.used);
  row.stuck_ms = command.stuck_ms;
  const auto wal = std::ranges::find(nodes.lives, command.life, &LifeRow::life);
  if (wal != nodes.lives.end()) wal->wal_length = std::max(wal->wal_length, command.wal_length);
  return {.verdict = Verdict::applied, .value = row.beats};
}

Outcome apply(Nodes& nodes, const FenceNode& command) {
  if (!nodes.is_live(command.by)) return {.verdict = Verdict::not_live};
  NodeRow* row = find(nodes, command.life.node);
  if (row == nullptr) return {.verdict = Verdict::not_found};
  const bool as_seen =
      row->epoch == command.life.epoch && row->beats == command.beats && !row->fenced;
  if (!as_seen) return {.verdict = Verdict::changed_since};

  row->fenced = true;
  return {};
}

Outcome apply(Nodes& nodes, const FenceSelf& command) {
  NodeRow* row = find(nodes, command.life.node);
  if (row == nullptr || row->epoch != command.life.epoch) return {.verdict = Verdict::not_live};
  if (row->fenced) return {.verdict = Verdict::redundant};

  row->fenced = true;
  row->left = nodes.is_recovered(command.life.node);
  return {};
}

Outcome apply(Nodes& nodes, const SetSlots& command) {
  if (!nodes.is_live(command.by)) return {.verdict = Verdict::not_live};
  if (command.slots == 0) return {.verdict = Verdict::invalid};
  NodeRow* row = find(nodes, command.node);
  if (row == nullptr) return {.verdict = Verdict::not_found};
  if (row->slots == command.slots) return {.verdict = Verdict::redundant};

  row->slots = command.slots;
  return {};
}

Outcome apply(Nodes& nodes, const FoundCluster& command) {
  if (!command.identity.is_known() || command.format_level == 0) {
    return {.verdict = Verdict::invalid};
  }
  if (nodes.cluster.identity == command.identity) return {.verdict = Verdict::redundant};
  if (nodes.cluster.identity.is_known()) return {.verdict = Verdict::exists};

  nodes.cluster = Founding{command.identity, command.label, command.format_level};
  return {};
}

Outcome apply(Nodes& nodes, const SetFormatLevel& command) {
  if (!nodes.is_live(command.by)) return {.verdict = Verdict::not_live};
  if (command.level <= nodes.cluster.format_level) return {.verdict = Verdict::redundant};
  const auto cannot_read = [&](const auto& row) { return row.newest_format < command.level; };
  const bool some_cannot = std::any_of(nodes.lives.begin(), nodes.lives.end(), cannot_read) ||
                           std::any_of(nodes.rows.begin(), nodes.rows.end(), [&](const auto& node) {
                             return !node.second.fenced && cannot_read(node.second);
                           });
  if (some_cannot) return {.verdict = Verdict::changed_since};

  nodes.cluster.format_level = command.level;
  return {};
}

Outcome apply(Nodes& nodes, const OpenWal& command) {
  if (!nodes.is_live(command.life)) return {.verdict = Verdict::not_live};
  if (!command.place.store.is_known()) return {.verdict = Verdict::invalid};
  if (const LifeRow* row = nodes.find(command.life); row != nullptr) {
    return {.verdict = row->wal == command.place ? Verdict::redundant : Verdict::exists};
  }
  const auto place =
      std::lower_bound(nodes.lives.begin(), nodes.lives.end(), command.life,
                       [](const LifeRow& row, core::Life wanted) { return row.life < wanted; });
  NodeRow& node = *find(nodes, command.life.node);
  node.opened = command.life.epoch;
  nodes.lives.insert(place, LifeRow{command.life, command.place, node.newest_format});
  return {};
}

Outcome apply(Nodes& nodes, const RecoverLife& command) {
  if (!nodes.is_live(command.by)) return {.verdict = Verdict::not_live};
  if (nodes.find(command.ended) == nullptr) return {.verdict = Verdict::redundant};
  if (command.ended.node != command.by.node) {
    const bool may_speak = command.of.node == command.ended.node && nodes.is_fenced(command.of);
    if (!may_speak || has_older(nodes, command.ended)) return {.verdict = Verdict::changed_since};
  }
  forget(nodes, command.ended);
  return {};
}

Outcome apply(Nodes& nodes, const AbandonWal& command, core::Index applied) {
  if (nodes.find(command.ended) == nullptr) return {.verdict = Verdict::not_found};
  if (nodes.is_live(command.ended)) return {.verdict = Verdict::not_live};
  if (applied != command.seen) return {.verdict = Verdict::changed_since};
  forget(nodes, command.ended);
  nodes.abandoned.push_back(command.ended);
  return {};
}

}  // namespace cluster
