#include "streams/model/repository/restored_view.h"

#include <utility>

#include "base/core/check.h"
#include "streams/model/rewind/client_identities.h"
#include "streams/model/state/ownership.h"

namespace stream {
namespace {

/// Node rows stay, because the names of data objects contain their epochs. Their last reports of
/// the time show a restored node that its own clock may be wrong.
void retire_source_nodes(View& view) {
  view.nodes.lives.clear();
  view.balance.nodes.clear();
  for (auto& [id, row] : view.nodes.rows) {
    const core::WallMs reported_ms = row.told_ms;
    row = cluster::NodeRow{.epoch = row.epoch, .fenced = true, .address = ""};
    row.told_ms = reported_ms;
    view.balance.nodes[id].mode = NodeMode::removed;
  }
}

/// Lists the node as one that has stopped, and returns its last incarnation.
core::Life expect_restored_node(View& view, core::NodeId id) {
  const cluster::NodeRow stopped{.epoch = core::Epoch{1}, .fenced = true, .address = ""};
  view.balance.nodes.erase(id);
  return {id, view.nodes.rows.try_emplace(id, stopped).first->second.epoch};
}

void hand_over_streams(View& view, const std::vector<core::NodeId>& owners) {
  std::vector<core::StreamId> ids;
  ids.reserve(view.streams.size());
  for (const auto& [id, row] : view.streams) ids.push_back(id);
  CHECK(ids.empty() || !owners.empty());
  std::size_t turn = 0;
  for (const core::StreamId id : ids) {
    if (view.find(id)->open) set_open(view, id, false);
    give_to(view, id, expect_restored_node(view, owners[turn++ % owners.size()]));
    view.streams.mutate(id).pinned_to.reset();
  }
}

}  // namespace

std::vector<ManifestObject> objects_to_back_up(const View& view) {
  std::vector<ManifestObject> objects;
  for (const auto& [id, row] : view.objects) {
    if (!row.is_needed()) continue;
    objects.push_back(
        {.id = id, .life = row.life, .reserved_ms = row.reserved_ms, .size = row.bytes});
  }
  return objects;
}

View restored_view(View backup, const RestoredIdentity& identity) {
  View view = std::move(backup);
  view.applied = identity.index;
  view.nodes.cluster.identity = identity.cluster;
  view.nodes.cluster.label = identity.label;
  view.backups = {};
  // The IDs and epochs are in the range of the source's generation, so a recovery must exceed it.
  view.archive = ArchiveState{.generation = view.archive.generation,
                              .begins = identity.index,
                              .upto = identity.index,
                              .snapshot = identity.index};
  std::vector<core::ObjectId> unused;
  for (const auto& [id, row] : view.objects) {
    if (row.state != ObjectState::committed) unused.push_back(id);
  }
  for (const core::ObjectId id : unused) view.objects.erase(id);
  retire_source_nodes(view);
  hand_over_streams(view, identity.owners);
  retire_client_identities(
      view, {.branch = identity.cluster.low, .loses_writes = true, .now_ms = identity.now_ms});
  return view;
}

}  // namespace stream
