#include "streams/format1/old_state.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/cluster/apply.h"
#include "base/core/encoding/codec.h"
#include "base/log/sealed.h"
#include "streams/model/state/apply_areas.h"
#include "streams/model/state/check_view.h"
#include "streams/model/state/ownership.h"
#include "streams/model/state/retention.h"

namespace format1 {
namespace {

using stream::View;

constexpr std::uint8_t kStateVersion = 1;

// Most current structs only gained fields at their end, so they decode format 1 as well. The
// structs below are those whose layout changed.

struct FenceNode {
  core::Life life;
  core::Beats beats = 0;
};

struct SetSlots {
  core::NodeId node{};
  std::uint32_t slots = 1;
};

using Command =
    std::variant<cluster::RegisterNode, cluster::Heartbeat, FenceNode, cluster::FenceSelf, SetSlots,
                 stream::CreateStream, stream::OpenStream, stream::AdoptLife, stream::ReleaseStream,
                 stream::ReserveObjects, stream::CommitObject, stream::CompactObjects,
                 stream::TrimStream, stream::DeleteStream, stream::ExpireStream,
                 stream::TouchStreams, stream::AbandonObjects, stream::ForgetObjects>;

struct StreamRow {
  std::string name{};
  stream::StreamConfig config{};
  core::Life owner{};
  core::Epoch epoch{};
  core::Epoch opened_in{};
  bool open = false;
  bool deleted = false;
  bool awaits_content = false;
  core::Offset start = 0;
  core::Offset kept = 0;
  core::Offset end = 0;
  core::Rare<stream::StreamEnd> ended{};
  core::WallMs created_ms = 0;
  core::WallMs touched_ms = 0;
  core::Rare<stream::ForkPoint> fork{};
  std::uint32_t forks = 0;
  std::vector<stream::Extent> extents{};
};

struct Nodes {
  std::map<core::NodeId, cluster::NodeRow> rows{};
};

struct Snapshot {
  core::Index applied{};
  core::StreamId next_stream{};
  core::ObjectId next_object{};
  Nodes nodes{};
  std::map<core::StreamId, StreamRow> streams{};
  std::map<core::ObjectId, stream::ObjectRow> objects{};
};

stream::StreamRow current_row(StreamRow old) {
  return stream::StreamRow{.name = std::move(old.name),
                           .config = std::move(old.config),
                           .owner = old.owner,
                           .epoch = old.epoch,
                           .opened_by = {old.owner.node, old.opened_in},
                           .open = old.open,
                           .deleted = old.deleted,
                           .awaits_content = old.awaits_content,
                           .start = old.start,
                           .kept = old.kept,
                           .end = old.end,
                           .ended = std::move(old.ended),
                           .created_ms = old.created_ms,
                           .touched_ms = old.touched_ms,
                           .fork = std::move(old.fork),
                           .forks = old.forks,
                           .extents = std::move(old.extents)};
}

// Commands whose rules differ from the current ones. Only the effect on the state matters here.

void apply_by_live_node(View& state, const stream::OpenStream& command) {
  const stream::StreamRow* row = state.find(command.stream);
  if (row == nullptr || row->deleted || row->owner != command.life) return;
  if (row->open && row->opened_by == command.life) return;
  stream::set_open(state, command.stream, true);
  stream::StreamRow& opened = state.streams.mutate(command.stream);
  opened.opened_by = command.life;
  opened.epoch = next(opened.epoch);
}

void apply_by_live_node(View& state, const stream::ReleaseStream& command) {
  const stream::StreamRow* row = state.find(command.stream);
  if (row == nullptr || row->owner != command.life || row->epoch != command.epoch) return;
  stream::set_open(state, command.stream, false);
}

/// One stream of another owner refused the whole commit.
void apply_by_live_node(View& state, const stream::CommitObject& command) {
  const auto has_other_owner = [&](const stream::StreamCommit& commit) {
    const stream::StreamRow* row = state.find(commit.stream);
    return row != nullptr && row->owner != command.life;
  };
  if (std::any_of(command.streams.begin(), command.streams.end(), has_other_owner)) return;
  (void)stream::apply_one(state, command);
}

void apply_by_live_node(View& state, const stream::TouchStreams& command) {
  if (command.streams.size() != command.at_ms.size()) return;
  for (std::size_t i = 0; i < command.streams.size(); ++i) {
    const stream::StreamRow* row = state.find(command.streams[i]);
    if (row == nullptr || row->touched_ms >= command.at_ms[i]) continue;
    state.streams.mutate(command.streams[i]).touched_ms = command.at_ms[i];
  }
}

template <class Other>
void apply_by_live_node(View& state, Other command) {
  // Any live node could trim, delete or expire a stream; the current rules want its owner.
  if constexpr (requires { command.stream; }) {
    if (const stream::StreamRow* row = state.find(command.stream)) command.life = row->owner;
  }
  (void)stream::apply_one(state, command);
}

void apply_old(View& state, const cluster::RegisterNode& command) {
  cluster::RegisterNode any_level = command;
  any_level.oldest_format = 0;  // Format 1 had no format levels.
  (void)cluster::apply(state.nodes, any_level);
}

void apply_old(View& state, const cluster::Heartbeat& command) {
  (void)cluster::apply(state.nodes, command);
}

void apply_old(View& state, const cluster::FenceSelf& command) {
  (void)cluster::apply(state.nodes, command);
}

void apply_old(View& state, const FenceNode& command) {
  (void)cluster::apply(state.nodes, cluster::FenceNode{command.life, command.life, command.beats});
}

void apply_old(View& /*state*/, const SetSlots& /*command*/) {
  // A node registers its slots again at each start.
}

/// An adoption did not raise the epochs of the streams.
void apply_old(View& state, const stream::AdoptLife& command) {
  const bool is_earlier =
      command.from.node == command.to.node && command.from.epoch < command.to.epoch;
  if (!is_earlier || !state.nodes.is_live(command.to)) return;
  std::vector<std::pair<core::StreamId, core::Epoch>> adopted;
  for (const auto& [id, row] : state.streams) {
    if (row.owner == command.from) adopted.emplace_back(id, row.epoch);
  }
  for (const auto& [id, epoch] : adopted) {
    stream::give_to(state, id, command.to);
    state.streams.mutate(id).epoch = epoch;
  }
}

template <class Other>
void apply_old(View& state, const Other& command) {
  if (state.nodes.is_live(command.life)) apply_by_live_node(state, command);
}

}  // namespace

core::Result<View> decode_old_snapshot(std::string_view bytes) {
  TRY(const std::string_view body, cmdlog::unseal(kStateVersion, kStateVersion, bytes));
  TRY(Snapshot snapshot, core::decoded<Snapshot>(body));
  View state;
  state.applied = snapshot.applied;
  state.next_stream = snapshot.next_stream;
  state.next_object = snapshot.next_object;
  state.nodes.rows = std::move(snapshot.nodes.rows);
  for (const auto& [id, row] : snapshot.objects) state.objects.put(id, row);
  for (auto& [id, old] : snapshot.streams) {
    stream::StreamRow row = current_row(std::move(old));
    state.names.put(row.name, id);
    stream::count_owned(state, id, row);
    if (stream::inherits(row)) state.inheritances.put(stream::inheritance_of(id, row), {});
    for (const stream::Extent& extent : row.extents) {
      if (!state.objects.contains(extent.object)) continue;  // Reported below.
      state.objects.mutate(extent.object).live += extent.bytes;
    }
    state.streams.put(id, std::move(row));
  }
  std::string broken = stream::broken_invariant(state);
  if (!broken.empty()) return core::fail(core::Errc::corrupt, std::move(broken));
  return state;
}

core::Result<void> apply_old_entry(View& state, std::string_view bytes) {
  TRY(const std::string_view body, cmdlog::unseal(kStateVersion, kStateVersion, bytes));
  TRY(const Command command, core::decoded<Command>(body));
  std::visit([&state](const auto& one) { apply_old(state, one); }, command);
  state.applied = next(state.applied);
  return {};
}

}  // namespace format1
