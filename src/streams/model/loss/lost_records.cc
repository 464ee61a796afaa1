#include "streams/model/loss/lost_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "streams/model/plan/time_plan.h"
#include "streams/model/state/participation.h"

namespace stream {
namespace {

std::vector<OffsetRange> merge_ranges(std::vector<OffsetRange> ranges) {
  std::ranges::sort(ranges, {}, &OffsetRange::base);
  std::vector<OffsetRange> result;
  for (const OffsetRange& range : ranges) {
    if (result.empty() || result.back().end < range.base) result.push_back(range);
    result.back().end = std::max(result.back().end, range.end);
  }
  return result;
}

/// The lost ranges that the readers of `id` meet. `extents_of` returns the extents to consider of
/// the stream or of an ancestor, or null.
template <class ExtentsOf>
std::vector<OffsetRange> ranges_met(const View& view, core::StreamId id, ExtentsOf extents_of) {
  const StreamRow* row = view.find(id);
  if (row == nullptr || row->deleted) return {};
  const core::Offset start = row->start;
  core::Offset until = std::numeric_limits<core::Offset>::max();
  std::vector<OffsetRange> ranges;
  for (;;) {
    if (const std::vector<Extent>* extents = extents_of(id, *row)) {
      for (const Extent& extent : *extents) {
        const OffsetRange met{std::max(extent.base, start), std::min(extent.end, until)};
        if (extent.is_lost() && met.base < met.end) ranges.push_back(met);
      }
    }
    if (!row->fork) return merge_ranges(std::move(ranges));
    until = std::min(until, row->fork->offset);
    id = row->fork->parent;
    row = view.find(id);
  }
}

bool abandon_extent(View& view, const ExtentLoss& loss) {
  const StreamRow* found = view.find(loss.stream);
  if (found == nullptr || !is_well_formed(loss)) return false;
  const auto at = std::ranges::find(found->extents, loss.from) - found->extents.begin();
  if (at == std::ssize(found->extents)) return false;

  StreamRow& row = view.streams.mutate(loss.stream);
  // A stream has no extent of only trimmed records, except for its newest one.
  const auto kept = std::find_if(loss.to.begin(), loss.to.end() - 1,
                                 [&row](const Extent& part) { return part.end > row.kept; });
  row.extents.insert(row.extents.erase(row.extents.begin() + at), kept, loss.to.end());
  ObjectRow& object = view.objects.mutate(loss.from.object);
  object.extents += static_cast<std::uint32_t>(loss.to.end() - kept) - 1;
  object.live -= loss.from.bytes;
  for (auto part = kept; part != loss.to.end(); ++part) object.live += part->bytes;
  // Their records in and before the gap would be missing from a commit.
  abort_transactions_in(view, loss.stream);
  return true;
}

}  // namespace

std::map<core::ObjectId, std::vector<StreamExtent>> live_extents(const View& view) {
  std::map<core::ObjectId, std::vector<StreamExtent>> extents;
  for (const auto& [id, row] : view.streams) {
    for (const Extent& extent : row.extents) {
      if (!extent.is_lost()) extents[extent.object].push_back({id, extent});
    }
  }
  return extents;
}

std::vector<ExtentLoss> whole_losses(const std::vector<StreamExtent>& extents) {
  std::vector<ExtentLoss> losses;
  losses.reserve(extents.size());
  for (const auto& [id, extent] : extents) {
    Extent lost = extent;
    lost.bytes = 0;
    losses.push_back({id, extent, {lost}});
  }
  return losses;
}

bool is_well_formed(const ExtentLoss& loss) {
  core::Offset next = loss.from.base;
  std::uint64_t bytes_left = loss.from.bytes;
  for (const Extent& part : loss.to) {
    const bool follows = part.object == loss.from.object && part.base == next && part.end > next;
    if (!follows || part.bytes >= bytes_left) return false;
    next = part.end;
    bytes_left -= part.bytes;
  }
  return next == loss.from.end && std::ranges::any_of(loss.to, &Extent::is_lost);
}

std::size_t abandon_extents(View& view, const std::vector<ExtentLoss>& losses) {
  std::size_t applied = 0;
  for (const ExtentLoss& loss : losses) applied += abandon_extent(view, loss) ? 1 : 0;
  return applied;
}

std::vector<LostRange> affected_ranges(const View& view, const std::vector<ExtentLoss>& losses) {
  if (losses.empty()) return {};
  std::map<core::StreamId, std::vector<Extent>> parts;
  for (const ExtentLoss& loss : losses) {
    std::ranges::copy(loss.to, std::back_inserter(parts[loss.stream]));
  }
  const auto parts_of = [&parts](core::StreamId id, const StreamRow&) {
    const auto found = parts.find(id);
    return found == parts.end() ? nullptr : &found->second;
  };
  std::vector<LostRange> affected;
  for (const auto& [id, row] : view.streams) {
    if (!row.fork && !parts.contains(id)) continue;
    for (const OffsetRange& range : ranges_met(view, id, parts_of)) {
      affected.push_back({row.name, range.base, range.end});
    }
  }
  return affected;
}

std::vector<OffsetRange> lost_ranges(const View& view, core::StreamId id) {
  return ranges_met(view, id, [](core::StreamId, const StreamRow& row) { return &row.extents; });
}

std::optional<core::Offset> lost_until(const View& view, core::StreamId id, core::Offset offset) {
  std::optional<core::Offset> until;
  for (auto run = stored_run_at(view, id, offset); run && run->extent.is_lost();
       run = stored_run_at(view, id, run->end)) {
    until = run->end;
  }
  return until;
}

std::string describe(const LostRange& range) {
  return fmt::format("stream {}: offsets {} to {}", range.stream, range.base, range.end - 1);
}

}  // namespace stream
