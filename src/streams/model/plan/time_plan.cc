#include "streams/model/plan/time_plan.h"

#include <algorithm>
#include <limits>

namespace stream {
namespace {

// An hour for producers whose clock is ahead, and ten minutes for records that an upload takes in
// after it has reserved its object.
constexpr core::WallMs kMaxAheadMs = 70 * 60 * 1'000;

}  // namespace

std::optional<StoredRun> stored_run_at(const View& view, core::StreamId id, core::Offset offset) {
  core::Offset until = std::numeric_limits<core::Offset>::max();
  const StreamRow* row = view.find(id);
  while (row != nullptr && row->fork && offset < row->fork->offset) {
    until = std::min(until, row->fork->offset);
    id = row->fork->parent;
    row = view.find(id);
  }
  if (row == nullptr) return std::nullopt;
  const auto extent =
      std::partition_point(row->extents.begin(), row->extents.end(),
                           [offset](const Extent& one) { return one.end <= offset; });
  if (extent == row->extents.end() || extent->base > offset) return std::nullopt;
  const ObjectRow* object = view.objects.find(extent->object);
  if (object == nullptr) return std::nullopt;
  return StoredRun{id, *extent, std::min(until, extent->end), object->reserved_ms};
}

bool is_long_before(const StoredRun& run, core::WallMs time) {
  // If no header of the run has a timestamp, any record may be in it.
  if (run.extent.newest_ms < 0 || time < kMaxAheadMs) return false;
  return std::max(run.extent.newest_ms, run.stored_ms) < time - kMaxAheadMs;
}

core::WallMs newest_stored(const View& view, core::StreamId id, core::Offset from) {
  core::WallMs newest = 0;
  for (auto run = stored_run_at(view, id, from); run; run = stored_run_at(view, id, run->end)) {
    const bool is_whole = run->extent.base >= from && run->extent.end == run->end;
    if (is_whole) newest = std::max(newest, run->extent.newest_ms);
  }
  return newest;
}

}  // namespace stream
