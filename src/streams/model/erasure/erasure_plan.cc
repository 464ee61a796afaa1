#include "streams/model/erasure/erasure_plan.h"

#include <algorithm>

namespace stream {
namespace {

// A round that is stuck, for example on a corrupt object, must not delay later removals. A round
// that only takes long must not be replaced before it can finish.
constexpr core::WallMs kMinRoundMs = core::WallMs{10} * 60 * 1'000;

/// A time that far ahead comes from a wrong clock, and must not delay the erasure.
bool has_passed(core::WallMs duration, core::WallMs since, core::WallMs now) {
  return since <= now - duration || since >= now + duration;
}

}  // namespace

std::optional<core::WallMs> oldest_removal(const ErasureState& erasure) {
  if (erasure.is_running()) return erasure.oldest_ms;
  return erasure.pending_since_ms != 0 ? std::optional(erasure.pending_since_ms) : std::nullopt;
}

core::WallMs erasure_age_ms(const ErasureState& erasure, core::WallMs now) {
  return now - std::min(oldest_removal(erasure).value_or(now), now);
}

std::optional<Command> plan_erasure(const View& view, core::Life life, core::WallMs within_ms,
                                    core::WallMs now) {
  const ErasureState& erasure = view.erasure;
  if (!erasure.has_removals) return std::nullopt;
  if (erasure.pending_since_ms == 0) return ScheduleErasure{life, now};
  const core::WallMs half = within_ms / 2;
  const bool is_busy =
      erasure.is_running() && !has_passed(std::max(half, kMinRoundMs), erasure.began_ms, now);
  if (is_busy || !has_passed(half, erasure.pending_since_ms, now)) return std::nullopt;
  return BeginErasure{life, now};
}

std::vector<core::NodeId> nodes_with_unerased_wals(const View& view) {
  std::vector<core::NodeId> nodes;
  if (!view.erasure.is_running()) return nodes;
  for (const auto& [id, row] : view.nodes.rows) {
    if (!row.fenced && !std::ranges::binary_search(view.erasure.erased_wals, id)) {
      nodes.push_back(id);
    }
  }
  return nodes;
}

bool is_leftover_wal(const cluster::Nodes& nodes, core::Life life) {
  const cluster::NodeRow* row = nodes.find(life.node);
  return row != nullptr && row->fenced && life.epoch <= row->opened &&
         nodes.find(life) == nullptr && !nodes.is_abandoned(life);
}

}  // namespace stream
