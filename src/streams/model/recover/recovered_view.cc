#include "streams/model/recover/recovered_view.h"

#include <algorithm>
#include <vector>

#include "base/core/check.h"
#include "streams/model/rewind/client_identities.h"
#include "streams/model/rewind/rewinds.h"

namespace stream {
namespace {

void fence_all_nodes(View& view, const NewGeneration& generation) {
  const std::uint32_t level = view.nodes.cluster.format_level;
  for (const core::NodeId id : generation.nodes) {
    if (view.nodes.rows.contains(id)) continue;
    view.nodes.rows.emplace(
        id, cluster::NodeRow{.address = {}, .oldest_format = level, .newest_format = level});
    view.balance.nodes[id].mode = NodeMode::removed;
  }
  for (auto& [id, row] : view.nodes.rows) {
    row.epoch = std::max(row.epoch, core::Epoch{generation.number * kEpochsPerGeneration});
    row.opened = row.epoch;
    row.fenced = true;
    row.left = false;
    row.token = 0;  // A repeated registration must not be answered with this epoch.
    row.stuck_ms = 0;
  }
}

void replace_wals(cluster::Nodes& nodes, const RecoveryPlan& plan, std::uint64_t generation) {
  std::erase_if(nodes.lives,
                [&plan](const cluster::LifeRow& row) { return plan.abandoned.contains(row.life); });
  nodes.abandoned.insert(nodes.abandoned.end(), plan.abandoned.begin(), plan.abandoned.end());
  for (const auto& [node, salvage] : plan.salvages) {
    if (salvage.sources.empty()) continue;
    nodes.lives.push_back(
        {salvage_life(node, generation), salvage.place, nodes.cluster.format_level});
  }
  std::ranges::sort(nodes.lives, {}, &cluster::LifeRow::life);
}

}  // namespace

View recover_view(View view, const RecoveryPlan& plan, const NewGeneration& generation) {
  CHECK(generation.number > view.archive.generation);
  fence_all_nodes(view, generation);
  replace_wals(view.nodes, plan, generation.number);
  for (const auto& [id, loss] : plan.marks) {
    mark_loss(view, id, Loss{loss.life, loss.offset, generation.now_ms});
  }
  retire_client_identities(view, {.generations = generation.number - view.archive.generation,
                                  .loses_writes = generation.has_losses || !plan.losses.empty(),
                                  .now_ms = generation.now_ms});
  const std::uint64_t floor = generation.number * kIdsPerGeneration;
  view.applied = std::max(view.applied, core::Index{floor});
  view.next_stream = std::max(view.next_stream, core::StreamId{floor + 1});
  view.next_object = std::max(view.next_object, core::ObjectId{floor + 1});
  view.archive = {generation.number, view.applied, view.applied, view.applied};
  view.backups.running.clear();
  return view;
}

}  // namespace stream
